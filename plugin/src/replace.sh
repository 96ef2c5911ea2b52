# `kubectl usher replace POD`. `etcd-usher replace` decides, and removes the member. The pod and its volumes are deleted only on the agent's
# answer that the pod has no member.
new_volume='' only_waits='' claims='' old_member=''

replace_help() {
    cat <<TEXT
usage: kubectl usher replace POD [-n NAMESPACE] [FLAGS]

Removes the pod's member from the cluster, deletes the pod, and waits until it has joined as a new
member. The old data is archived on its volume, unless --new-volume deletes that.
Refuses without a quorum, for the only voter, and for a healthy member while another one is down,
missing or joining. Also refuses if the volume has no space for the new database.

examples:
  kubectl usher replace etcd-1 -n prod --dry-run
  kubectl usher replace etcd-1 -n prod
  kubectl usher replace etcd-2 -n prod --new-volume

flags:
  --new-volume                 also delete the pod's PersistentVolumeClaims and their data
  --wait                       only wait until the pod is a healthy voter, after an interruption
  -y, --yes                    do not ask for confirmation
  --dry-run                    run the checks, and change nothing

$(shared_help)
TEXT
}

replace_operands() { [ $# -gt 0 ] || say POD; }
replace_flag() { # FLAG VALUE
    case $1 in
        --new-volume) new_volume=yes ;;
        --wait) only_waits=yes ;;
        *) target_flag "$@" ;;
    esac
}

# The pod being replaced is queried only as a last resort: it may be the only pod of this site.
# shellcheck disable=SC2046,SC2086 # one word for each pod
enter_for_replace() {
    progress "connecting to a pod of $to_set"
    enter_if knows_command $(grep -vxF "$subject" <<<"$target_pods") || enter_if knows_command $(grep -xF "$subject" <<<"$target_pods") || {
        enter_any $target_pods
        require_capability replace
    }
}

# An older agent has no flag --new-volume, and does not check the free space either.
ask_to_replace() { # FLAG...
    [ -z "$new_volume" ] || agent_lacks --new-volume || set -- "$@" --new-volume
    call_agent replace "$subject" "$@" </dev/null
}

# Sets `claims` to lines of "NAME UID", for those that the StatefulSet creates again.
find_claims() {
    local templates name uid
    templates=$(statefulset_field target '{.spec.volumeClaimTemplates[*].metadata.name}') || fail "cannot read the StatefulSet $to_set. $state"
    for name in $templates; do
        uid=$(object_uid target pvc "$name-$subject") || fail "cannot read the PersistentVolumeClaim $name-$subject. $state"
        [ -z "$uid" ] || claims="$claims${claims:+$'\n'}$name-$subject $uid"
    done
}
claim_names() { cut -d' ' -f1 <<<"$claims" | paste -sd' ' -; }

# shellcheck disable=SC2046 # one word for each claim
delete_subject() { # [FLAG]
    { [ -z "$claims" ] || kubectl_target delete pvc $(claim_names) --ignore-not-found --wait=false "$@" >/dev/null; } &&
        kubectl_target delete pod "$subject" --ignore-not-found --wait=false "$@" >/dev/null
}

# "deleted" once all old claims are gone, and "missing" if one of them has no successor yet.
claims_state() {
    local name old uid found=deleted
    while read -r name old; do
        [ -n "$name" ] || continue
        { uid=$(object_uid target pvc "$name" 2>/dev/null) && [ "$uid" != "$old" ]; } || return 0
        [ -n "$uid" ] || found=missing
    done <<<"$claims"
    say "$found"
}

# Pod readiness only triggers the check. The member list is the proof.
has_rejoined() {
    local member
    call_agent replace "$subject" --dry-run --timeout=5s </dev/null >/dev/null 2>&1
    [ -n "$answer" ] || { target_pods=$(pods_of target); enter_for_replace; return 1; }
    [ "$(answer_word member_state)" = voter ] && member=$(answer_word member) && [ "$member" != "$old_member" ]
}

explain_slow_rejoin() { # STAGE
    case $1 in
        terminating) say "$subject is still terminating. Only if its node is permanently shut down, delete the node: kubectl delete node NODE" ;;
        pending) say "$subject has not started. Check the pod: $(printed_kubectl target describe pod "$subject")"
            [ -n "$new_volume" ] || say "If its volume was lost with its node: $(own_command replace "$subject" --new-volume)" ;;
        *) show_log_of "$subject" ;;
    esac
}

await_rejoin() { # OLD-POD-UID
    local found stage since=$SECONDS asked=$SECONDS polls_without_claim=0
    state="$subject continues to join without this command. To follow it: $(own_command replace "$subject" --wait)"
    while :; do
        found=$(kubectl_target get pod "$subject" --ignore-not-found -o 'jsonpath={.metadata.uid}/{.status.phase}/{.status.conditions[?(@.type=="Ready")].status}' </dev/null) || found=unknown
        case $found in
            unknown) stage=unknown; progress "waiting for the Kubernetes API" ;;
            "${1:-none}"/*) stage=terminating; progress "waiting for the old pod $subject to terminate" ;;
            */True) stage=ready; progress "confirming the new member of $subject" ;;
            */Running/*) stage=joining; progress "waiting for $subject to join" ;;
            *) stage=pending; progress "waiting for $subject to start and join" ;;
        esac
        [ "$stage" != ready ] || [ "$(claims_state)" != deleted ] || ! has_rejoined || return 0
        # Before Kubernetes 1.27, the controller creates a claim only together with a pod.
        if [ "$stage" = pending ] && [ -n "$found" ] && [ "$(claims_state)" = missing ]; then polls_without_claim=$((polls_without_claim + 1)); else polls_without_claim=0; fi
        [ $((polls_without_claim % 11)) -ne 10 ] || kubectl_target delete pod "$subject" --ignore-not-found --wait=false >/dev/null
        if [ "$stage" != terminating ] && [ $((SECONDS - asked)) -ge 10 ]; then
            ! (read_question) 2>/dev/null || fail "$subject needs your approval to join: $(own_command approve "$subject")" 3
            asked=$SECONDS
        fi
        [ $((SECONDS - since)) -lt 30 ] || { explain_slow_rejoin "$stage"; since=$SECONDS; }
        sleep 1
    done
}

confirm_replacement() {
    say "The pod $subject in $(namespace_text) will be deleted, and will rejoin as a new member."
    if [ -n "$claims" ]; then say "These PersistentVolumeClaims will be deleted, with all data on them: $(claim_names)"; else say "No PersistentVolumeClaim will be deleted."; fi
    [ -z "$dry" ] || { result=$answer; say "This was a dry run: nothing was changed."; exit 0; }
    confirm "Replace $subject?"
}

# Sets `pod_uid`. kubectl deletes by name, so the agent's answer is valid only if the pod was not recreated during the
# call.
remove_member() { # PLAN
    local asked_about
    pod_uid=$(object_uid target pod "$subject") || fail "cannot read the pod $subject. $state"
    state="The member of $subject may have been removed, but the pod was not deleted. To continue: $(same_command)"
    while :; do
        progress "removing the member of $subject"
        ask_to_replace --expect-plan="$1" --dry-run=false || agent_failed "The pod was not deleted. To try again: $(same_command)"
        asked_about=$pod_uid
        pod_uid=$(object_uid target pod "$subject") || fail "cannot read the pod $subject. $state"
        [ "$pod_uid" != "$asked_about" ] || return 0
        [ "$pod" != "$subject" ] || enter_for_replace
    done
}

remove_and_delete() {
    local plan pod_uid
    progress "checking whether $subject can be replaced"
    ask_to_replace --dry-run --timeout=15s || agent_failed "$state"
    plan=$(answer_word plan) || fail_for_missing_field plan
    old_member=$(json_field "$answer" member) || fail_for_missing_field member
    [ -z "$new_volume" ] || find_claims
    delete_subject --dry-run=server || fail "a dry run of deleting the pod or its PersistentVolumeClaims failed, so the replacement was not started. $state" 3
    confirm_replacement
    remove_member "$plan"
    state="The member of $subject was removed, but the pod may not be deleted yet. To continue: $(same_command)"
    progress "deleting the pod $subject"
    delete_subject || fail "cannot delete the pod or its PersistentVolumeClaims. $state"
    say "Deleted the pod $subject${claims:+ and $(claim_names)}."
    await_rejoin "$pod_uid"
}

replace_command() {
    [ -z "$only_waits" ] || [ -z "$new_volume$dry" ] || usage_error "--wait cannot be combined with --new-volume or --dry-run."
    find_target_of_pod "$@"
    enter_for_replace
    if [ -n "$only_waits" ]; then
        call_agent replace "$subject" --dry-run --timeout=5s </dev/null >/dev/null 2>&1
        [ "$(json_field "$answer" reason)" != replacement-not-wanted ] || agent_failed "The StatefulSet $to_set has no pod $subject."
        await_rejoin ''
    else
        remove_and_delete
    fi
    result="{\"ok\":true,\"pod\":\"$subject\",\"member\":$(json_string "$(json_field "$answer" member)"),\"old_member\":$(json_string "$old_member")}"
    say "$subject is a healthy voter, with the member ID $(json_field "$answer" member)."
}
