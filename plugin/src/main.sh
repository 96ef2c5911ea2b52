# The entry point. A command NAME consists of three functions:
#   NAME_help       prints its --help. The "flags:" section is also the table for the parser and for completion (see arguments.sh)
#   NAME_flag       receives FLAG VALUE for each flag of its own, in the long spelling
#   NAME_command    runs it, with the words that are not flags as its arguments
self='' command=''

usage() {
    cat <<'TEXT'
usage: kubectl usher COMMAND [FLAGS]

Operates etcd clusters that run with etcd-usher, and migrates them between StatefulSets and Kubernetes clusters.

commands:
  status     show all members, also across Kubernetes clusters
  restore    replace the cluster with a snapshot
  rescue     replace the cluster with its newest remaining volume, after the quorum is lost for good
  values     read the source of a migration, and print the values of charts/etcd for the target
  move       migrate etcd while clients keep writing
  names      publish the members of each side in the DNS of the other; `move` does this by itself
  hosts      print the names and addresses that each side needs of the other

`kubectl usher COMMAND --help` lists the flags of a command, with examples.
kubectl's own flags, such as -n, --context, --kubeconfig and --as, may stand anywhere after `usher`.
TEXT
}

commands() { usage | sed -n 's/^  \([a-z][a-z]*\)  .*/\1/p'; }

# Sets `self` to this file, and `invoked_as` to the first of the plugin's names among the symbolic links that lead to it.
resolve_self() {
    local target
    self=$0 invoked_as=''
    while :; do
        case ${self##*/} in kubectl-usher | kubectl-usher-names | kubectl-usher-status | kubectl-usher-values) invoked_as=${invoked_as:-${self##*/}} ;; esac
        target=$(readlink "$self") || return 0
        case $target in /*) self=$target ;; *) self=$(dirname "$self")/$target ;; esac
    done
}

main() {
    set -uo pipefail
    umask 077 # a snapshot contains every secret
    resolve_self
    case $invoked_as in kubectl-usher-*) set -- "${invoked_as#kubectl-usher-}" "$@" ;; esac
    parse_arguments "$@"
    case $command in names | status | values) program="kubectl usher $command" ;; esac
    trap run_exit_handlers EXIT
    trap interrupted INT
    "${command}_command" ${operands[@]+"${operands[@]}"}
}
