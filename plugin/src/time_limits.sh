# `kubectl exec` and `kubectl logs` block for 30 s or more when the node of their pod has failed, and such a pod can still look ready.
# These functions run in subshells, because they need traps: background commands ignore Ctrl-C.
descendants_of() { # PID
    ps -A -o pid= -o ppid= | awk -v root="$1" '
        { parent[$1] = $2 }
        END { for (pid in parent) for (at = pid; (at in parent) && at + 0 > 1; at = parent[at]) if (parent[at] == root) print pid }'
}
# shellcheck disable=SC2046 # one word for each process
kill_with_children() { kill "$1" $(descendants_of "$1") 2>/dev/null; } # PID

within_seconds() ( # LIMIT COMMAND...
    end=$((SECONDS + $1)) is_interrupted=''
    shift
    trap 'is_interrupted=yes' INT # before the command starts, or Ctrl-C could leave it running without a parent
    "$@" </dev/null 9>&- &
    child=$!
    trap 'kill_with_children "$child"; exit 130' INT
    [ -z "$is_interrupted" ] || { kill_with_children "$child"; exit 130; }
    while kill -0 "$child" 2>/dev/null; do
        [ "$SECONDS" -lt "$end" ] || kill_with_children "$child"
        sleep 0.1
    done
    wait "$child"
)

# Runs `FUNCTION CANDIDATE` until one succeeds, and prints what that one printed. The candidates are tried in order, but after a second
# without a result all remaining ones start at once. Fails if all have failed, or after 20 s.
first_to_succeed() ( # FUNCTION CANDIDATE...
    attempt=$1 started=0 children='' job='' end=$((SECONDS + 20))
    shift
    results=$(mktemp -d "${TMPDIR:-/tmp}/kubectl-usher.XXXXXX") || exit
    trap 'for job in $children; do [ -e "$results/${job%:*}.status" ] || kill_with_children "${job#*:}"; done; rm -rf "$results"' EXIT
    trap 'exit 130' INT TERM HUP
    { sleep 1; : >"$results/delay.status"; } </dev/null >/dev/null 2>&1 7>&- 8>&- 9>&- & # SECONDS is too coarse
    disown $!
    while [ "$SECONDS" -lt "$end" ]; do
        failed=0
        for ((number = 1; number <= started; number++)); do
            [ -s "$results/$number.status" ] || continue
            read -r status <"$results/$number.status"
            [ "$status" != 0 ] || { cat "$results/$number"; exit; }
            failed=$((failed + 1))
        done
        [ "$failed" -lt $# ] || break
        while [[ $started -lt $# && ($failed -eq $started || -e $results/delay.status) ]]; do
            started=$((started + 1))
            { "$attempt" "${!started}"; echo $? >"$results/$started.status"; } </dev/null >"$results/$started" 2>/dev/null 7>&- 8>&- 9>&- &
            children="$children $started:$!"
            disown $! # otherwise bash reports that it was terminated
        done
        sleep 0.05
    done
    exit 1
)
