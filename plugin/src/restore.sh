# `kubectl usher restore` and `rescue`.
# `etcd-usher restore` checks, writes one request into the set record, and verifies the result; the agents carry the request out. This part only
# finds a pod to run it in, and acts on the fields of its JSON answer.
answer='' last_printed=''

# Prints a field of the agent's last answer. Quotes inside values are escaped, so no value can be mistaken for a key.
field_of() { sed -n "s/.*\"$1\":\"\{0,1\}\([A-Za-z0-9._-]*\).*/\1/p" <<<"$answer"; }


# Prints the S3 credentials that are in the Secret now. They may differ from those that a running pod got at its start.
current_s3_credentials() {
    local name secret key value where variables=''
    for where in initContainers containers; do
        variables="$variables{range .spec.template.spec.${where}[?(@.name==\"usher\")].env[*]}{.name} {.valueFrom.secretKeyRef.name} {.valueFrom.secretKeyRef.key}{\"\\n\"}{end}"
    done
    variables=$(get new "$variables") || return 1
    while read -r name secret key; do
        case $name/$key in AWS_*/?*) ;; *) continue ;; esac
        value=$(new get secret "$secret" -o "go-template={{with .data}}{{with index . \"$key\"}}{{base64decode .}}{{end}}{{end}}" 2>/dev/null </dev/null) || return 1
        say "$name = $value"
    done <<<"$variables"
}

# A pod that was declared lost may still answer, but must not be the one that bootstraps.
find_restore_pod() {
    local name
    for name in $(pods_of new); do
        case ,$gone, in *,"$name",*) continue ;; esac
        enter "$name" && return
    done
    return 1
}

await_restore_pod() {
    local since=$SECONDS
    progress "waiting for a pod of $to_set to run"
    until find_restore_pod; do
        still_waiting $since "for a pod of $to_set whose container \"usher\" runs: $(line_of new get pods -o wide)
  A pod whose volume was lost with its node stays Pending until its PersistentVolumeClaim and the pod are deleted." && since=$((SECONDS + 100))
        sleep 1
    done
}

# Sets `answer`, and shows the agent's text unless it is unchanged. Fails if the answer is missing or incomplete.
call_restore() { # FLAGS...; standard input is passed on
    answer=$(new exec -i "$pod" -c "$container" -- etcd-usher restore --output=json ${gone:+--gone="$gone"} "$@" 2>"$scratch/stderr")
    local text
    text=$(plain <"$scratch/stderr" | sed '/^command terminated with exit code/d')
    case $answer in '{"step":'*'}') ;; *) answer='' ;; esac
    [ "$(field_of reason)" != restore-old-agent ] || return 0
    [ -z "$text" ] || [ "$text" = "$last_printed" ] || say "$text"
    last_printed=$text
    [ -n "$answer" ]
}

# The pods may hold older credentials than their Secret.
ask_with_source() { # FLAGS...
    local keys
    set -- "$@" ${allow_older:+"$allow_older"} ${again:+"$again"}
    progress "waiting for the checks of etcd-usher in $pod"
    case $what in
        '') call_restore "$@" "${action:---from-volume}" </dev/null ;;
        s3://*) keys=$(current_s3_credentials) || keys=''; call_restore "$@" ${keys:+--s3-credentials=-} "$what" < <(say "$keys") ;;
        file:/*) call_restore "$@" "$what" </dev/null ;;
        *) say "uploading $what to $pod"; call_restore "$@" - <"$what" ;;
    esac
}

# Repeating a request is harmless, except with --again. The agent may name another pod to ask: the one with the newest volume.
ask_agent() { # FLAGS...
    local try next redirected=''
    for try in 1 2 3 4; do
        if ! ask_with_source "$@"; then
            [ -z "$again" ] || break
            await_restore_pod
            continue
        fi
        next=$(field_of pod)
        { [ "$(field_of step)" = elsewhere ] && [ -z "$redirected" ]; } || return 0
        enter "$next" || fail "cannot run a command in $next. Only if its volume is permanently lost, add --gone=$next" 3
        redirected=yes
        say "continuing in $pod"
    done
    fail "no response from etcd-usher in $pod. $state"
}

# Exits unless the agent's answer lets the restore go on.
handle_answer() {
    case $(field_of step) in
        confirm | wait | pause | done) ;;
        fail) exit 1 ;;
        *)
            [ "${what#file:}" = "$what" ] || [ ! -f "${what#file:}" ] || say "To restore the local file of that name, omit \"file:\"."
            fail "the $command was refused ($(field_of reason)). Nothing was changed." 3
            ;;
    esac
}

confirm_restore() { confirm "Restore $to_set in $(namespace_text) now?"; }

show_log_of() { # POD
    [ -n "$1" ] || return 0
    say "  still waiting. The last log lines of $1:"
    { new logs "$1" -c usher --tail=1; new logs "$1" -c etcd --tail=1; } 2>&1 | plain | cut -c -1000 | sed 's/^/    /'
}

# An init container exits when its member starts, which kills the command. It is then repeated in another pod.
follow() {
    local request since=$SECONDS
    request=$(field_of request)
    state="The restore continues without this command. To follow and verify it: $(own_set_command restore --wait)"
    while [ "$(field_of step)" = wait ] && [ -z "$dry" ]; do
        if [ $((SECONDS - since)) -ge 30 ]; then
            show_log_of "$(field_of pod)"
            since=$((SECONDS + 90))
        fi
        progress "waiting for the restore to complete"
        until call_restore </dev/null; do sleep 1; await_restore_pod; done
        request=${request:-$(field_of request)}
        case $(field_of request) in '' | "$request") ;; *) fail "another restore request has replaced this one. To follow it: $(own_set_command restore --wait)" ;; esac
    done
    handle_answer
    [ "$(field_of step)" != "done" ] || [ -n "$dry" ] || say "Done."
}

# Only pods can read and write the volumes.
wake() {
    local counts full_size
    counts=$(replica_counts new) || exit
    full_size=$(cut -d: -f2 <<<"$counts")
    [ "${counts%%:*}" -eq 0 ] || return 0
    { [ "$full_size" -gt 0 ] && [ -z "$dry" ]; } ||
        fail "$to_set has no pods, and the $command needs them to access the volumes. Scale it up first: $(line_of new scale statefulset "$to_set" --replicas=N)" 3
    run_kubectl new scale statefulset "$to_set" --replicas="$full_size" || fail "cannot scale $to_set; see kubectl's error above"
    state="$to_set was scaled up to $full_size; nothing else was changed."
}

# If no pod is running, a temporary pod with the same settings verifies the snapshot before anything is scaled or
# deleted.
check_in_helper_pod() {
    say "No pod of $to_set is running: checking the snapshot in a temporary pod."
    start_helper_pod
    container=usher pod=$helper_pod
    if ! is_first_release; then
        ask_with_source --dry-run >/dev/null || fail "no response from etcd-usher in $pod: $last_printed"
        [ "$(field_of snapshot_ok)" = true ] || { say "$last_printed"; fail "the $command was refused ($(field_of reason)). Nothing was changed." 3; }
        say "The snapshot is intact, and this etcd version can restore it. The members will be checked once their pods run."
    fi
    delete_helper_pod
    [ -z "$dry" ] || { say "This was a dry run: nothing was changed."; exit 0; }
}

# With -o json: the agent's last answer, with "ok" for the command as a whole.
set_restore_result() {
    local ok=false
    [ "$exit_code" -ne 0 ] || ok=true
    [ -z "$answer" ] || result="{\"ok\":$ok,\"error\":$(json_string "$last_error"),${answer#\{}"
}

require_set() {
    local found
    found=$(get new '{.spec.replicas}') || fail "cannot read the StatefulSet $to_set in $(namespace_text). $state"
    [ -n "$found" ] || fail "there is no StatefulSet $to_set in $(namespace_text). Select it with --set and -n. $state" 3
}

restore_command() {
    local plan=''
    check_restore_flags
    trap interrupted TERM
    state='Nothing was changed.'
    at_exit set_restore_result
    progress "looking for a pod of $to_set"
    require_set
    make_scratch
    if ! find_restore_pod; then
        [ -z "$what" ] || check_in_helper_pod
        wake
        await_restore_pod
    fi
    ! is_first_release || { restore_old_pods; return; }
    case $action in
        --wait) answer='{"step":"wait"}' dry=''; follow; return ;;
        --cancel) [ -n "$dry" ] || state="The restore may have been cancelled. To make sure, run: $(same_command)"; ask_agent ${dry:+--dry-run}; handle_answer; return ;;
    esac
    if [ -z "$yes" ] || [ -n "$dry" ]; then
        ask_agent ${dry:+--dry-run}
        [ "$(field_of reason)" != restore-old-agent ] || { restore_old_pods; return; }
        handle_answer
        [ "$(field_of step)" = confirm ] || { follow; return; }
        [ -z "$dry" ] || return 0
        plan=$(field_of plan)
        confirm_restore
    fi
    state="The restore may have been requested already. The same command requests it only once: $(same_command)"
    [ -z "$again" ] || state="The restore may have been requested already, and --again could repeat it. To find out: $(own_set_command restore --wait)"
    ask_agent --yes ${plan:+--expect-plan="$plan"}
    [ "$(field_of reason)" != restore-old-agent ] || { restore_old_pods; return; }
    handle_answer
    follow
}

rescue_command() { restore_command; }
