# `kubectl usher verify`
verify_help() {
    cat <<TEXT
usage: kubectl usher verify [-n NAMESPACE] [FLAGS]

Compares the keys and the member lists of all voters. It changes nothing, but each voter applies no writes while it reads its keys.
Exit code 3 means that something differs, and 4 that a voter is down or lags behind.

flags:
$(output_help; target_help 'the only one that runs etcd-usher')

examples:
  kubectl usher verify -n prod
  kubectl usher verify -n prod -o json
TEXT
}

verify_flag() { target_flag "$@"; }

verify_command() {
    state='Nothing was changed.'
    enter_target
    progress "comparing the members from $pod"
    is_first_release && { verify_in_old_pod; return; }
    call_agent verify </dev/null || agent_failed "$state"
    result=$answer
}
