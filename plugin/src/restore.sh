# `kubectl usher restore` and `rescue`.
# `etcd-usher restore` checks, writes one request into the set record, and verifies the result; the agents carry the request out. This part only
# finds a pod to run it in, and acts on the fields of its JSON answer.
answer='' answer_text='' last_printed='' after_refusal='Nothing was changed.'

is_gone() { case ,$gone, in *,"$1",*) return 0 ;; esac; return 1; } # POD

# A pod that was declared lost may still answer, but is not used.
usable_pods() {
    local name names
    names=$(pods_of target) || return
    for name in $names; do is_gone "$name" || say "$name"; done
}

# Selects an agent of the first release only if no other one responds, because it cannot run the checks.
# shellcheck disable=SC2086 # one word for each pod
find_restore_pod() {
    local names
    names=$(usable_pods)
    enter_if knows_command $names || enter $names
}

await_restore_pod() {
    local since=$SECONDS end=$((SECONDS + 600))
    progress "waiting for a pod of $to_set to run"
    until find_restore_pod; do
        [ "$SECONDS" -lt "$end" ] || fail "no pod of $to_set has responded for 10 minutes. $state" 4
        still_waiting $since "for a pod of $to_set whose container \"usher\" runs: $(printed_kubectl target get pods -o wide)
  A pod whose volume was lost with its node stays Pending until its PersistentVolumeClaims and the pod are deleted." && since=$((SECONDS + 100))
        sleep 1
    done
}

# The agent has rejected its command line or its settings, so repeating the call cannot help.
fail_for_usage() { # FLAGS...
    refuse_newer_flags "$@"
    fail "etcd-usher in $pod rejected the command: $answer_text"$'\n'"$state" 2
}

# Runs `etcd-usher restore`, and sets `answer` and `answer_text`. Fails if the answer is missing or incomplete.
call_restore() { # FLAGS...; standard input is passed on
    local status
    # Without flags the agent only reports the progress, within seconds. The checks take as long as the snapshot needs.
    if [ $# -eq 0 ]; then answer=$(within_seconds 30 exec_restore); else answer=$(exec_restore "$@"); fi 2>"$scratch/stderr"
    status=$?
    answer_text=$(plain <"$scratch/stderr" | sed '/^command terminated with exit code/d')
    # The check of the set record's owner precedes the command, and its answer has no step.
    [ "$status" -ne 3 ] || answer_word step >/dev/null || ! answer_word reason >/dev/null || answer=$(with_json_fields '"step":"refuse"' "$answer")
    { answer_word step && answer_word reason; } >/dev/null || answer=''
    case $#/$status/$answer/$answer_text in 0/*) ;; */2//*etcd-usher*) fail_for_usage "$@" ;; esac
    case $(answer_word reason) in restore-old-agent | restore-complete) return 0 ;; esac
    [ -z "$answer_text" ] || [ "$answer_text" = "$last_printed" ] || say "$answer_text"
    last_printed=$answer_text
    [ -n "$answer" ]
}
exec_restore() { exec_agent restore --output=json ${gone:+--gone="$gone"} "$@"; }

ask_with_source() { # FLAGS...
    set -- "$@" ${allow_older:+"$allow_older"} ${again:+"$again"} ${reset_password:+"$reset_password"}
    progress "waiting for the checks of etcd-usher in $pod"
    [ -n "$what" ] || { call_restore "$@" "${action:---from-volume}${join_id:+=$join_id}" </dev/null; return; }
    prepare_backup_input "$what"
    call_restore "$@" ${backup_flags[@]+"${backup_flags[@]}"} "$(agent_source "$what")" < <(print_backup_input "$what")
}

# The agent names the pod that is to bootstrap. That pod stays selected, so a confirmed snapshot is uploaded only to it.
continue_elsewhere() { # PODS that have already named another one
    local next
    next=$(answer_word pod) || fail_for_missing_field pod
    case " $1 " in *" $next "*) fail "the pods disagree about which of them bootstraps: $pod names $next again. Nothing was changed. Run the command again. If $next has lost its volume, add --gone=$next" 3 ;; esac
    ! is_gone "$next" || fail "etcd-usher in $pod would use $next, which --gone excludes. Stop that pod, or remove it from --gone. Nothing was changed." 3
    progress "connecting to $next"
    enter "$next" || fail "cannot run a command in $next. Nothing was changed. To continue without that pod and its data, add --gone=$next" 3
    ! is_first_release || { answer="{\"step\":\"refuse\",\"reason\":\"restore-old-agent\",\"pod\":\"$next\"}"; return 1; }
    say "continuing in $pod"
    case $what in file:/*) say "$pod has to be able to read $what. If it cannot, copy the file to this machine, and restore it from here." ;; esac
}

# Repeating a request is harmless, except with --again. PLAN is what the user has confirmed, if anything.
ask_agent() { # PLAN FLAGS...
    local plan=$1 failures=0 asked='' offered
    shift
    while :; do
        if ! ask_with_source "$@" ${plan:+--expect-plan="$plan"}; then
            failures=$((failures + 1)) asked=''
            [[ -z $again && $failures -lt 4 ]] || fail "no response from etcd-usher in $pod. $state"
            enter "$pod" || await_restore_pod
            continue
        fi
        offered=$(answer_word plan) asked="$asked $pod"
        # A plan is CLUSTER-CHECKSUM-QUORUM. The next pod must find the same situation, but only that pod reads the snapshot.
        case $(answer_word reason)/$plan in
            restore-other-member/) plan=$offered ;;
            "restore-changed/${offered/-*-/--}") # an agent that accepts only complete plans
                [ "$plan" = "$offered" ] || { plan=$offered; continue; } ;;
        esac
        { [ "$(answer_word step)" = elsewhere ] && continue_elsewhere "$asked"; } || return 0
    done
}

# Exits unless the agent's answer lets the restore go on.
handle_answer() {
    case $(answer_word step) in
        confirm | wait | pause | done) ;;
        fail) exit 1 ;;
        *)
            [ "${what#file:}" = "$what" ] || [ ! -f "${what#file:}" ] || say "To restore the local file of that name, omit \"file:\"."
            fail "the $command was refused ($(answer_word reason)). $after_refusal" 3
            ;;
    esac
}

confirm_restore() { confirm "Restore $to_set in $(namespace_text) now?"; }

# Prints each JSON line of the agent's log as its message, with the evidence and the next step on lines of their own.
readable_log() {
    local line
    while IFS= read -r line; do
        query_json object '
            if (!("message" in json)) exit 1
            print json["message"]
            if ("seen" in json) print "  Seen: " json["seen"]
            if ("next" in json) print "  Next: " json["next"]' <<<"$line" || say "$line"
    done
}

show_log_of() { # POD
    [ -n "$1" ] || return 0
    say "  still waiting. The last log lines of $1:"
    { within_seconds 5 kubectl_target logs "$1" -c usher --tail=1; within_seconds 5 kubectl_target logs "$1" -c etcd --tail=1; } 2>&1 | plain | readable_log | cut -c -1000 | sed 's/^/    /'
}

# An init container exits when its member starts, which kills the command. It is then repeated in another pod.
follow() {
    local request failures since=$SECONDS
    request=$(answer_word request)
    state="The restore continues without this command. To follow and verify it: $(own_set_command restore --wait)"
    while [ "$(answer_word step)" = wait ] && [ -z "$dry" ]; do
        if [ $((SECONDS - since)) -ge 30 ]; then
            show_log_of "$(answer_word pod)"
            since=$((SECONDS + 90))
        fi
        progress "waiting for the restore to complete"
        failures=0
        until call_restore </dev/null; do
            failures=$((failures + 1))
            [ "$failures" -lt 20 ] || fail "no response from etcd-usher in $pod. $state"
            sleep 1
            await_restore_pod
        done
        request=${request:-$(answer_word request)}
        case $(answer_word request) in '' | "$request") ;; *) fail "another restore request has replaced this one. To follow it: $(own_set_command restore --wait)" ;; esac
    done
    handle_answer
    [ "$(answer_word reason)" = restore-complete ] || return 0
    progress ''
    say "$answer_text"
    [ -n "$dry" ] || say Done.
}

# The pods of a migration's source would rejoin a target that still runs, so they are not started before this check.
check_target_is_lost() {
    local has_migrated mode=--from-volume
    has_migrated=$(kubectl_target get configmap "$(record_name)" --ignore-not-found -o 'jsonpath={.data.moved-away}') ||
        fail "cannot read the set record of $to_set; see kubectl's error above. $state"
    [ "$has_migrated" = true ] || return 0
    [ "$action" != --join ] || mode=--join
    start_helper_pod helper_pod_manifest
    container=usher pod=$helper_pod
    if ! is_first_release; then
        call_restore --dry-run "$mode" </dev/null >/dev/null || fail "no response from etcd-usher in $pod: $answer_text"
        # The temporary pod has no volume, so this is its answer once the other checks have passed.
        [ "$(answer_word reason)" = rescue-nothing-left ] || { say "$answer_text"; handle_answer; }
    fi
    delete_helper_pod
}

# Only pods can read and write the volumes.
wake() {
    local counts full_size
    counts=$(replica_counts target) || exit
    full_size=$(cut -d: -f2 <<<"$counts")
    [ "${counts%%:*}" -eq 0 ] || return 0
    { [ "$full_size" -gt 0 ] && [ -z "$dry" ]; } ||
        fail "$to_set has no pods, and the $command needs them to access the volumes. Scale it up first: $(printed_kubectl target scale statefulset "$to_set" --replicas=N)" 3
    [ -n "$what" ] || check_target_is_lost
    print_and_run_kubectl target scale statefulset "$to_set" --replicas="$full_size" || fail "cannot scale $to_set; see kubectl's error above"
    state="$to_set was scaled up to $full_size; nothing else was changed."
    after_refusal=$state
}

# If no pod is running, a temporary pod with the same settings verifies the snapshot before anything is scaled or
# deleted.
check_in_helper_pod() {
    say "No pod of $to_set is running: checking the snapshot in a temporary pod."
    start_helper_pod helper_pod_manifest
    container=usher pod=$helper_pod
    if ! is_first_release; then
        ask_with_source --dry-run >/dev/null || fail "no response from etcd-usher in $pod: $answer_text"
        [ "$(answer_word snapshot_ok)" = true ] || { say "$answer_text"; fail "the $command was refused ($(answer_word reason)). Nothing was changed." 3; }
        say "The snapshot is intact, and this etcd version can restore it. The members will be checked once their pods run."
    elif [ -n "$(backup_flag_name)" ]; then
        needs_newer_agent "$(backup_flag_name)"
    fi
    delete_helper_pod
    [ -z "$dry" ] || { say "This was a dry run: nothing was changed."; exit 0; }
}

# With -o json: the agent's last answer, with "ok" for the command as a whole.
set_restore_result() {
    local ok=false
    [ "$exit_code" -ne 0 ] || ok=true
    [ -z "$answer" ] || result=$(with_json_fields "\"ok\":$ok,\"error\":$(json_string "$last_error")" "$answer")
}

has_migrated_away() { [ "$(kubectl_target get configmap "$(record_name)" -o 'jsonpath={.data.moved-away}' 2>/dev/null)" = true ]; }

# Without pods, only the templates show which StatefulSets run the agent.
usher_sets() {
    kubectl_target get statefulsets -o 'jsonpath={range .items[*]}{.metadata.name} {.spec.template.spec.initContainers[*].name} {.spec.template.spec.containers[*].name} {"\n"}{end}' 2>/dev/null |
        awk '/ usher / { print $1 }'
}

# Sets `to_set` if --set is missing. A StatefulSet "etcd" that runs the agent is the default. It may have no pods during an outage, so it is
# passed over only if its members have migrated away.
choose_set() {
    local default others
    default=$(statefulset_field target '{.spec.replicas} {.spec.template.spec.initContainers[*].name} {.spec.template.spec.containers[*].name}') ||
        fail "cannot read the StatefulSet $to_set in $(namespace_text). $state"
    case "$default " in
        0' '*' usher '* | '0 usher '*) has_migrated_away || return 0 ;;
        *' usher '*) return 0 ;;
    esac
    others=$(usher_pods) || fail "cannot list the pods in $(namespace_text). $state"
    others=$({ cut -d' ' -f1 <<<"$others"; usher_sets; } | grep -vx -e '' -e "$to_set" | sort -u | paste -sd, -)
    refuse_several_sets "$others"
    to_set=${others:-$to_set}
    [ -n "$others" ] || require_set
    [ -z "$others" ] || say "Using the StatefulSet $to_set."
}

require_set() {
    local found
    found=$(statefulset_field target '{.spec.replicas}') || fail "cannot read the StatefulSet $to_set in $(namespace_text). $state"
    [ -n "$found" ] || fail "there is no StatefulSet $to_set in $(namespace_text). Select it with --set and -n. $state" 3
}

restore_command() {
    local plan=''
    check_restore_flags
    trap interrupted TERM
    at_exit set_restore_result
    progress "reading the StatefulSet"
    if [ -n "$target_named" ]; then require_set; else choose_set; fi
    progress "looking for a pod of $to_set"
    make_scratch
    if ! find_restore_pod; then
        [[ -z $gone || -z $(pods_of target) || -n $(usable_pods) ]] ||
            fail "--gone excludes all pods of $to_set, but the $command needs one. Start a pod, with a new volume if its own is lost, and remove it from --gone. $state" 3
        [ -z "$what" ] || check_in_helper_pod
        wake
        await_restore_pod
    fi
    ! is_first_release || { restore_old_pods; return; }
    case $action in
        --wait) answer='{"step":"wait"}' dry=''; follow; return ;;
        --cancel) [ -n "$dry" ] || state="The restore may have been cancelled. To make sure, run: $(same_command)"; ask_agent '' ${dry:+--dry-run}; handle_answer; return ;;
    esac
    if [ -z "$yes" ] || [ -n "$dry" ]; then
        ask_agent '' ${dry:+--dry-run}
        ! names_old_agent || { restore_old_pods; return; }
        handle_answer
        [ "$(answer_word step)" = confirm ] || { follow; return; }
        [ -z "$dry" ] || return 0
        plan=$(answer_word plan) || fail_for_missing_field plan
        confirm_restore
    fi
    state="The restore may have been requested already. The same command requests it only once: $(same_command)"
    [ -z "$again" ] || state="The restore may have been requested already, and --again could repeat it. To find out: $(own_set_command restore --wait)"
    ask_agent "$plan" --yes
    ! names_old_agent || { restore_old_pods; return; }
    handle_answer
    follow
}

rescue_command() { restore_command; }
