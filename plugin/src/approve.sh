# `kubectl usher approve POD`. The pod's agent names the permit; this file shows its question, and adds that permit to the set record.
question='' permit='' config_map='' init_has_exited=''

approve_help() {
    cat <<TEXT
usage: kubectl usher approve POD [-n NAMESPACE] [FLAGS]

Grants a permit: a one-time approval for a step that the agent does not take on its own.
Shows what the pod asks for, writes the permit to the set record (the state ConfigMap), and waits
until the pod has used it. A permit that the pod does not use in time is withdrawn.

examples:
  kubectl usher approve etcd-1 -n prod --dry-run
  kubectl usher approve etcd-1 -n prod

flags:
  -y, --yes                    do not ask for confirmation
  --dry-run                    only show what the pod asks for

$(shared_help)
TEXT
}

approve_operands() { [ $# -gt 0 ] || say POD; }
approve_flag() { target_flag "$@"; }

# An init container exits when it refuses, so the question is in the log of its last run.
question_of_exited_init() {
    local log line
    log=$(kubectl_target logs "$subject" -c usher-init --tail=10 2>/dev/null) || return 1
    while IFS= read -r line; do
        [ -z "$(json_field "$line" permit)" ] || question=$line
    done <<<"$log"
    [ -n "$question" ] || question=$(question_in_prose "$(tail -n 1 <<<"$log")")
}

# Sets `question`, `permit` and `config_map`. Returns 0 if the pod asks for a permit, 1 if it does not, and 2 if that is unknown.
read_question() {
    question='' permit='' init_has_exited=''
    if enter "$subject" </dev/null; then
        if ! agent_lacks question; then question=$(usher question 2>/dev/null </dev/null); else question=$(question_of_old_pod); fi
    else
        init_has_exited=yes
        question_of_exited_init
    fi
    permit=$(json_field "$question" permit) || return 2
    config_map=$(json_field "$question" config_map)
    [ -n "$permit" ]
}

# Like read_question, but waits up to 25 s for a pod that is not ready. After a restart or a missed response, the agent
# checks for 10 s before it asks again.
await_question() {
    local status since=$SECONDS
    progress "reading the permit request of $subject"
    until read_question; do
        status=$?
        [ $((SECONDS - since)) -lt 25 ] || return "$status"
        [ "$(kubectl_target get pod "$subject" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}' </dev/null)" != True ] || return "$status"
        sleep 1
    done
}

show_question() {
    local part text
    say "$subject is waiting for approval: $(json_field "$question" message)"
    for part in time:Logged seen:Seen next:Next; do
        text=$(json_field "$question" "${part%:*}")
        [ -z "$text" ] || say "  ${part#*:}: $text"
    done
    say "Permit: $permit"
}

# Prints "RESOURCE-VERSION/PERMITS".
read_permits() { kubectl_target get configmap "$config_map" -o 'jsonpath={.metadata.resourceVersion}/{.data.permit}' </dev/null; }
permit_lines() { tr -d ' \t\r' <<<"${1#*/}" | tr , '\n' | grep .; }

# A compare-and-swap that keeps the permits of other pods.
edit_permits() { # add|remove
    local try found list
    for try in 1 2 3; do
        found=$(read_permits) || return
        list=$({ permit_lines "$found" | grep -vxF "$permit"; [ "$1" = remove ] || say "$permit"; } | paste -sd, -)
        kubectl_target patch configmap "$config_map" --type=merge \
            -p "{\"metadata\":{\"resourceVersion\":\"${found%%/*}\"},\"data\":{\"permit\":$(json_string "$list")}}" >/dev/null </dev/null && return
    done
    return 1
}

# The pod removes a permit when it uses it. If its step leads to a second question, the first permit has to stay for that.
await_permit_use() {
    local given=$permit record=$config_map found asks limit=60 since=$SECONDS
    if [ -n "$init_has_exited" ]; then
        limit=360
        say "The pod reads the permit when Kubernetes restarts its init container, within 5 minutes. To restart it now: $(printed_kubectl target delete pod "$subject")"
    fi
    while [ $((SECONDS - since)) -lt "$limit" ]; do
        progress "waiting for $subject to use the permit"
        read_question
        asks=$?
        if [ "$asks" -eq 0 ] && [ "$permit" != "$given" ]; then
            show_question
            fail "$subject needs another permit. To review it, run: $(own_command approve "$subject")" 3
        fi
        permit=$given config_map=$record
        if found=$(read_permits) && ! permit_lines "$found" | grep -xF "$permit" >/dev/null && [ "$asks" -eq 1 ]; then return 0; fi
        sleep 1
    done
    [ -z "$found" ] || permit_lines "$found" | grep -xF "$permit" >/dev/null ||
        fail "the permit is no longer in the set record, but $subject has not confirmed that it used it. Check the cluster: $(own_set_command status)" 4
    # A permit that remains proves nothing: the pod may have taken the step, and then failed to write the set record.
    edit_permits remove || fail "$subject has not confirmed that it used the permit, and it could not be withdrawn. $state"
    fail "$subject has not confirmed within $limit s that it used the permit, so it was withdrawn. Its log shows whether it took the step: $(printed_kubectl target logs "$subject" --all-containers --tail=30)" 4
}

approve_command() {
    local shown
    find_target_of_pod "$@"
    grep -qxF "$subject" <<<"$target_pods" || fail "there is no pod $subject in $(namespace_text), or it is terminating. $state" 3
    await_question || case $? in
        1) fail "$subject is not waiting for a permit. If it is not ready, see its log: $(printed_kubectl target logs "$subject" --all-containers --tail=3)" 3 ;;
        *) fail "cannot read the permit request of $subject. Check the pod: $(printed_kubectl target describe pod "$subject")" ;;
    esac
    show_question
    [ -n "$config_map" ] || fail "the set record of $subject is not a ConfigMap, so the permit has to be written to the file usher-permit. $state" 3
    shown="$config_map $permit"
    [[ $shown =~ ^[a-z0-9][a-z0-9.-]*\ [a-z]+=[A-Za-z0-9._-]+$ ]] || fail "$subject reported an invalid permit or ConfigMap name. $state"
    [ -z "$dry" ] || { result="{\"ok\":true,\"dry_run\":true,\"pod\":\"$subject\",\"question\":$question}"; say "This was a dry run: nothing was changed."; return; }
    confirm "Grant this permit to $subject in $(namespace_text)?"
    { await_question && [ "$config_map $permit" = "$shown" ]; } || fail "the permit request of $subject has changed in the meantime. $state" 3
    state="The permit $permit may be in the ConfigMap $config_map, where it stays until the pod uses it. To check, run: $(same_command)"
    edit_permits add || fail "cannot write the permit. $state"
    await_permit_use
    result="{\"ok\":true,\"dry_run\":false,\"pod\":\"$subject\",\"permit\":\"$permit\"}"
    say "$subject has used the permit. To see it join: $(own_set_command status --watch)"
}
