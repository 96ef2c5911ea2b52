# Progress during long steps, the message after Ctrl-C, and cleanup.
activity='' has_ticker='' exit_handlers='' scratch=''
state='Nothing was changed.' # what Ctrl-C prints: what has been changed so far, and how to resume (see same_command)

# Names the current activity, such as "waiting for etcd-1 to start". Until the next call, it is printed on standard error every 4 s with its
# duration, even while kubectl blocks, and each minute with the way out of the wait. An empty text stops that.
# Make the first call in the main shell; later ones also work in subshells.
# The ticker is a child process, so `wait` always needs a PID.
progress() { # TEXT
    activity=${1//$'\n'/ }
    if [ -z "$has_ticker" ]; then
        [ -n "$activity" ] || return 0
        has_ticker=yes
        exec 9> >(ticker >&2)
    fi
    printf '=%s\n' "$activity" >&9
}

# Exits with the plugin, even if that is killed, because the pipe then closes. In bash 3.2 only the elapsed time
# distinguishes that from a timeout.
ticker() {
    local line text='' since=$SECONDS printed=$SECONDS reminded=$SECONDS before limit
    trap '' INT TERM HUP
    while :; do
        before=$SECONDS limit=$((printed + 4 - SECONDS))
        if [ "$limit" -le 0 ]; then
            [ -z "$text" ] || printf '  %s (%ss)\n' "$text" $((SECONDS - since))
            printed=$SECONDS
            [ -n "$text" ] || reminded=$SECONDS
            [ $((SECONDS - reminded)) -lt 60 ] || { echo '  Ctrl-C stops waiting, and prints what has been changed and how to continue.'; reminded=$SECONDS; }
        elif IFS= read -r -t "$limit" line; then
            [ "$line" != exit ] || return 0
            [ -n "$text" ] || printed=$SECONDS
            [ "=$text" = "$line" ] || { text=${line#=} since=$SECONDS; }
        elif [ $((SECONDS - before)) -lt "$limit" ]; then
            return 0
        fi
    done
}

still_waiting() { # SINCE TEXT: prints TEXT after 20 s
    [ $((SECONDS - $1)) -ge 20 ] && say "  still waiting $2"
}

# A trap runs with the redirections of the function that it interrupts, so file descriptor 7 keeps the user's standard error.
trap_interrupts() {
    exec 7>&2
    trap interrupted INT
}
# Background jobs may ignore Ctrl-C, and so does a kubectl that they start.
interrupted() {
    exec 2>&7
    # shellcheck disable=SC2046 # one word for each process
    kill $(descendants_of $$) 2>/dev/null
    fail "interrupted.${state:+ $state}" 130
}

# Runs FUNCTION when the plugin exits, for any reason but SIGKILL, with `exit_code` set. The last one added runs first. Call it in the main shell.
at_exit() { # FUNCTION
    case " $exit_handlers " in *" $1 "*) ;; *) exit_handlers="$1 $exit_handlers" ;; esac
}

run_exit_handlers() {
    exit_code=$?
    local handler
    [ "$exit_code" -eq 0 ] || [ -n "$last_error" ] || [ ! -f "$error_file" ] || last_error=$(<"$error_file")
    for handler in $exit_handlers; do "$handler"; done
    [ -z "$has_ticker" ] || echo exit >&9
}

# Sets `scratch` to a private directory that is removed at exit.
make_scratch() {
    [ -z "$scratch" ] || return 0
    scratch=$(mktemp -d "${TMPDIR:-/tmp}/kubectl-usher.XXXXXX") || fail "cannot create a temporary directory"
    at_exit remove_scratch
}
remove_scratch() { rm -rf "$scratch"; }
