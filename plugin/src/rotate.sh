# `kubectl usher rotate-ca` and `change-password`. `etcd-usher secrets` decides and changes the Secrets, in a copy of the chart's Job.
secrets_job='' secrets_job_limit=300

rotate_ca_help() {
    cat <<TEXT
usage: kubectl usher rotate-ca trust|sign|finish [-n NAMESPACE] [FLAGS]

Replaces the CA that the chart has generated. Each phase restarts the pods one at a time, and
starts only when all of them run with the previous one. Repeat a phase to resume it.

phases:
  trust    create a new CA, and trust both
  sign     issue the members' certificates with the new CA
  finish   stop trusting the old CA

examples:
  kubectl usher rotate-ca trust -n prod
  kubectl usher rotate-ca sign -n prod

flags:
  -y, --yes                    do not ask for confirmation

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

rotate_ca_operands() { [ $# -gt 0 ] || say 'trust|sign|finish'; }
rotate_ca_flag() { target_flag "$@"; }

rotate_ca_command() {
    local effect next
    case $* in
        trust) effect="The members will also trust a new CA." next=sign ;;
        sign) effect="A client that has not loaded the new ca.crt will be unable to connect." next=finish ;;
        finish) effect="A client certificate of the old CA will be refused." next='' ;;
        *) usage_error "rotate-ca takes one phase: trust, sign or finish." ;;
    esac
    find_secrets_cronjob
    confirm_restarts "$effect"
    rotate_and_restart "ca-$1"
    say "All pods run with the phase \"$1\"."
    [ "$1" != trust ] || say "Give every client the new ca.crt, and restart those that read it only once."
    [ -z "$next" ] || say "Next: $(own_set_command rotate-ca "$next")"
    result=$answer
}

change_password_help() {
    cat <<TEXT
usage: kubectl usher change-password USER [-n NAMESPACE] [FLAGS]

Replaces a password that the chart has generated, in its Secret and in etcd. USER is root, or one
of auth.users. For root, the pods restart one at a time. Repeat the command to resume it.

examples:
  kubectl usher change-password root -n prod
  kubectl usher change-password shop -n prod

flags:
  -y, --yes                    do not ask for confirmation

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

change_password_operands() { say USER; }
change_password_flag() { target_flag "$@"; }

change_password_command() {
    local agent_user
    [[ $* =~ ^[A-Za-z0-9][A-Za-z0-9._@-]*$ ]] || usage_error "change-password takes the name of one etcd user, such as root."
    find_secrets_cronjob
    agent_user=$(of_usher 'env[?(@.name=="USHER_USER")].value')
    [ -n "$agent_user" ] || fail "found no etcd user in the StatefulSet $to_set: it cannot be read, or auth.enabled is not set. $state" 3
    if [ "$1" = "$agent_user" ]; then change_agent_password "$1"; else change_application_password "$1"; fi
}

change_agent_password() { # USER
    local secret version
    enter_target
    usher check-auth </dev/null >/dev/null 2>&1
    [ $? -ne 3 ] || fail "authentication is disabled, so etcd cannot confirm a new password. Enable it first (docs/tls.md). $state" 3
    confirm_restarts "Clients that log in as $1 will need the new password."
    rotate_and_restart password
    secret=$(answer_word secret) || fail_for_missing_field secret
    version=$(answer_word version) || fail_for_missing_field version
    enter_target
    # `kubectl exec` can exit with 0 after a lost connection, and without the previous password the agents could not log in.
    call_agent change-password </dev/null || fail "etcd has not confirmed the new password, so the agents keep both. $state"
    kubectl_target patch secret "$secret" --type=merge -p "{\"metadata\":{\"resourceVersion\":\"$version\"},\"data\":{\"password.previous\":null}}" >/dev/null ||
        fail "cannot remove the previous password from the Secret $secret. $state"
    say "The new password is in the Secret $secret."
    result=$answer
}

# shellcheck disable=SC2086 # one word for each pod
change_application_password() { # USER
    say "Clients that log in as $1 will fail until they restart with the new password."
    confirm "Change that password for $to_set in $(namespace_text)?"
    state="The password may have changed. To be sure of it: $(same_command)"
    run_secrets_job "--rotate-user=$1"
    # A changed pod makes the kubelet deliver its Secrets at once.
    kubectl_target annotate pods $target_pods --overwrite "etcd-usher.io/users-changed=$secrets_job" >/dev/null ||
        warn "the agents may get the new password only after a minute or two."
    say "The agents now give etcd the new password. Restart the application."
}

find_secrets_cronjob() {
    local found
    find_target
    found=$(kubectl_target get cronjob "$to_set-secrets" --ignore-not-found -o name) || fail "cannot read the CronJob $to_set-secrets. $state"
    [ -n "$found" ] || fail "$to_set has no Secrets that charts/etcd has generated. Follow docs/rotate-manually.md. $state" 3
}

confirm_restarts() { # EFFECT
    say "$1"
    say "The pods restart one at a time. A cluster of fewer than three members is unavailable meanwhile."
    confirm "Continue with $to_set in $(namespace_text)?"
    state="To resume: $(same_command)"
}

# The Job refuses while a pod is down, as it is in the rollout of an interrupted command.
await_running_rollout() {
    local current updated
    read -r current updated <<<"$(statefulset_field target '{.status.currentRevision} {.status.updateRevision}')"
    [ "$current" != "$updated" ] || return 0
    progress "waiting for the rollout of $to_set"
    kubectl_target rollout status "statefulset/$to_set" --timeout=5m >/dev/null 2>&1
}

# The annotation has the Secret's version, so a repeated command continues the same rollout.
rotate_and_restart() { # STEP
    local version
    await_running_rollout
    run_secrets_job "--rotate=$1" "--statefulset=$to_set"
    [ "$(answer_word outdated_pods)" != 0 ] || return 0
    version=$(answer_word version) || fail_for_missing_field version
    progress "restarting the pods of $to_set"
    kubectl_target patch statefulset "$to_set" -p "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"etcd-usher.io/secret-version\":\"$version\"}}}}}" >/dev/null ||
        fail "cannot restart the pods. $state"
    kubectl_target rollout status "statefulset/$to_set" --timeout=1h >/dev/null ||
        fail "the rollout is not complete. With the update strategy OnDelete, delete the pods one at a time. $state"
    run_secrets_job "--rotate=$1" "--statefulset=$to_set" --log-level=warn
    [ "$(answer_word outdated_pods)" = 0 ] || fail "not all pods have restarted. Remove any partition from the update strategy. $state"
}

# Shows the Job's log, and sets `answer` to its result. Returns only if it has succeeded.
run_secrets_job() { # FLAG...
    local code='' log end=$((SECONDS + secrets_job_limit))
    secrets_job=$to_set-rotate-$RANDOM$RANDOM pod="the Job $secrets_job"
    progress "waiting for $pod"
    print_secrets_job --log-format=text "$@" | kubectl_target create -f - >/dev/null || fail "cannot create $pod. $state"
    until [ -n "$code" ]; do
        [ "$SECONDS" -lt "$end" ] || fail "$pod has not finished. See $(printed_kubectl target describe job "$secrets_job"). $state" 4
        sleep 0.5
        code=$(kubectl_target get pods -l "job-name=$secrets_job" -o 'jsonpath={.items[*].status.containerStatuses[?(@.name=="secrets")].state.terminated.exitCode}')
    done
    log=$(kubectl_target logs "job/$secrets_job" -c secrets | plain) || fail "cannot read the log of $pod. $state"
    answer=$(grep '^{' <<<"$log")
    grep -v '^{' <<<"$log" | grep . >&2
    kubectl_target delete job "$secrets_job" --wait=false >/dev/null
    case $code in
        0) ;;
        2) fail "the agent's image may be too old for this command. Upgrade the chart and the agent (docs/upgrades.md)." 3 ;;
        3) fail "$command was refused." 3 ;;
        *) fail "$pod has failed. $state" ;;
    esac
}

print_secrets_job() { # FLAG...
    local word patch='{"op":"add","path":"/metadata/ownerReferences","value":[]}'
    for word in backoffLimit=0 "activeDeadlineSeconds=$secrets_job_limit" ttlSecondsAfterFinished=600; do
        patch="$patch,{\"op\":\"add\",\"path\":\"/spec/${word%=*}\",\"value\":${word#*=}}"
    done
    for word in "$@"; do
        patch="$patch,{\"op\":\"add\",\"path\":\"/spec/template/spec/containers/0/args/-\",\"value\":$(json_string "$word")}"
    done
    kubectl_target create job "$secrets_job" --from="cronjob/$to_set-secrets" --dry-run=client -o json |
        kubectl_target patch --local -f - --type=json -p "[$patch]" -o json
}
