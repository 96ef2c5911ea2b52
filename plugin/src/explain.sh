# `kubectl usher explain NAME`
explain_help() {
    cat <<TEXT
usage: kubectl usher explain NAME [-n NAMESPACE] [FLAGS]

Prints what NAME means, and what to do about it. NAME is a reason from a log line, a metric or
\`status\`, or the name of an alert, an event or a preflight check. Changes nothing.
If no agent responds, the plugin explains reasons and alerts from its own copy.

examples:
  kubectl usher explain voter-away -n prod
  kubectl usher explain EtcdNoFaultTolerance -n prod

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

explain_operands() { say NAME; }
explain_flag() { target_flag "$@"; }

knows_name() { run_in_either_container "$1" explain "$subject"; } # POD

# Call it in a subshell, because it exits if no agent responds.
# shellcheck disable=SC2086 # one word for each pod
ask_for_explanation() {
    local text
    find_target
    # During an upgrade, only some of the agents may know the name.
    enter_if knows_name $target_pods || enter_any $target_pods
    text=$(within_seconds 20 usher explain "$subject" 2>&1 | plain)
    case $?/$text in
        0/?*) say "$text" ;;
        2/*) fail "etcd-usher in $pod does not know \"$subject\". Check the spelling. An older agent knows fewer names, and no alerts. $outage_advice" 2 ;;
        *) fail "no response from etcd-usher in $pod${text:+: $text}. $outage_advice" ;;
    esac
}

# plugin/assemble generates print_explanations.
own_explanation() { print_explanations | awk -F'|' -v name="$subject" '$1 == name || $2 == name { print $3; print "  Next: " $4 }' | grep .; }

explain_command() {
    local text status
    [ $# -eq 1 ] || usage_error "explain takes one name, such as voter-away or EtcdNoFaultTolerance."
    # The agent would read any other word as a flag, or as the path of a file.
    [[ $1 =~ ^[A-Za-z0-9][A-Za-z0-9-]*$ ]] || usage_error "\"$1\" is not the name of a reason or an alert."
    subject=$1 outage_advice='docs/reasons.md lists all reasons, and docs/monitoring.md all alerts.'
    make_scratch
    progress "asking an agent"
    text=$(ask_for_explanation 2>"$scratch/stderr") || {
        status=$?
        { [ "$status" -ne 2 ] && text=$(own_explanation); } || { cat "$scratch/stderr" >&2; exit "$status"; }
        warn "no agent responded, so this is the text of version $plugin_version. \`kubectl usher status\` shows the state of the pods."
    }
    result="{\"ok\":true,\"name\":\"$subject\",\"text\":$(json_string "$text")}"
    [ "$output" = json ] || say "$text"
}
