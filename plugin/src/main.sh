# The entry point. A command NAME consists of three functions:
#   NAME_help       prints its --help. The "flags:" section is also the table for the parser and for completion (see arguments.sh)
#   NAME_flag       receives FLAG VALUE for each flag of its own, in the long spelling
#   NAME_command    runs it, with the words that are not flags as its arguments
# A command that takes such words also defines NAME_operands, which receives those typed so far and prints the kind of the next one.
self='' command=''

usage() {
    cat <<'TEXT'
usage: kubectl usher COMMAND [FLAGS]

Operates etcd clusters that run with etcd-usher, and migrates them between StatefulSets and Kubernetes clusters.

commands:
  status     show all members, also across Kubernetes clusters
  verify     compare the data of all members
  snapshot   save, list and verify snapshots
  defrag     defragment the members one at a time
  replace    let a pod join again as a new member, on its volume or a new one
  approve    show the question of a pod that waits for a permit, and give the permit
  restore    replace the cluster with a snapshot
  rescue     replace the cluster with its newest remaining volume, after the quorum is lost for good
  values     read the source of a migration, and print the values of charts/etcd for the target
  move       migrate etcd while clients keep writing
  names      publish the members of each side in the DNS of the other; `move` does this by itself
  hosts      print the names and addresses that each side needs of the other
  version    print the version of the plugin, and of etcd-usher in each pod

`kubectl usher COMMAND --help` lists the flags of a command, with examples.
kubectl's own flags, such as -n, --context, --kubeconfig and --as, may stand anywhere after `usher`.

exit codes:
  0    done
  1    failed, or not confirmed
  2    wrong usage
  3    refused; the message says why
  4    timed out
  130  interrupted; the message says how to resume
TEXT
}

commands() { usage | sed -n 's/^  \([a-z][a-z]*\)  .*/\1/p'; }

# Sets `self` to this file, and `invoked_as` to the first of the plugin's names among the symbolic links that lead to it.
resolve_self() {
    local target
    self=$0 invoked_as=''
    while :; do
        case ${self##*/} in
            kubectl-usher | kubectl-usher-names | kubectl-usher-status | kubectl-usher-values | kubectl_complete-usher*) invoked_as=${invoked_as:-${self##*/}} ;;
        esac
        target=$(readlink "$self") || return 0
        case $target in /*) self=$target ;; *) self=$(dirname "$self")/$target ;; esac
    done
}

main() {
    set -uo pipefail
    umask 077 # a snapshot contains every secret
    resolve_self
    case $invoked_as in *-usher-*) set -- "${invoked_as#*-usher-}" "$@" ;; esac
    case $invoked_as in kubectl_complete-*) complete_words "$@"; exit ;; esac
    parse_arguments "$@"
    case $command in names | status | values) program="kubectl usher $command" ;; esac
    trap run_exit_handlers EXIT
    trap_interrupts
    begin_json_output
    "${command}_command" ${operands[@]+"${operands[@]}"}
}
