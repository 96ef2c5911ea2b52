# `kubectl usher verify`
verify_help() {
    cat <<TEXT
usage: kubectl usher verify [-n NAMESPACE] [FLAGS]

Compares the keys and the member lists of all voters. Changes nothing, but each voter stops applying
writes while it reads its keys.
Exits with 3 if the voters differ, and with 4 if a voter is down or lags behind.

examples:
  kubectl usher verify -n prod
  kubectl usher verify -n prod -o json

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

verify_flag() { target_flag "$@"; }

verify_command() {
    enter_target
    progress "comparing the members from $pod"
    call_agent verify </dev/null || agent_failed "$state"
    result=$answer
}
