# The entry point. A command NAME consists of three functions, in whose names "_" stands for "-":
#   NAME_help       prints its --help. The "flags:" section is also the table for the parser and for completion (see arguments.sh)
#   NAME_flag       receives FLAG VALUE for each flag of its own, in the long spelling
#   NAME_command    runs it, with the words that are not flags as its arguments
# A command that takes such words also defines NAME_operands, which receives those typed so far and prints the kind of the next one.
# One that takes none may define NAME_operand_hint, which receives such a word and prints what the user may have meant.
self='' command=''

usage() {
    cat <<'TEXT'
usage: kubectl usher COMMAND [FLAGS]

Operates etcd clusters that run with etcd-usher, and migrates them between StatefulSets and
Kubernetes clusters.

inspection commands:
  status           show all members and their health, also across Kubernetes clusters
  explain          explain a reason or an alert, and what to do about it
  report           write one archive with status, events and logs, for a bug report
  verify           check that all members hold the same data
  version          print the version of the plugin, and of etcd-usher in each pod

membership commands:
  replace          replace a pod's member with a new one, on the same volume or a new one
  remove-member    remove members that are dead or have no agent
  approve          show why a pod waits for a permit (a one-time approval), and grant it

setup and maintenance commands:
  inject           add etcd-usher to the manifests of any etcd chart
  defrag           defragment the members one at a time
  grow             expand the volumes
  rotate-ca        replace the generated CA, in three phases
  change-password  replace the generated password of root or of an application

backup and recovery commands:
  snapshot         save, list and verify snapshots
  changes          list the puts and deletes of each revision, to find a mistake
  undelete         bring back deleted keys, while the cluster runs
  restore          replace the cluster with a snapshot
  rescue           replace the cluster with its newest remaining volume, after permanent quorum loss
  archives         list or delete the old data that the agent has moved aside on the volumes

migration commands:
  values           print Helm values for the target of a migration
  migrate          migrate etcd to another StatefulSet while clients keep writing (alias: move)
  names            publish DNS names for a migration; `migrate` does this automatically
  hosts            print hostAliases and CoreDNS entries for a migration

examples:
  kubectl usher status -n prod
  kubectl usher snapshot save etcd.db -n prod
  kubectl usher migrate --from west --to east -n prod --dry-run

`kubectl usher COMMAND --help` lists the flags of a command, with examples.
kubectl's global flags, such as -n, --context and --kubeconfig, are accepted anywhere after `usher`.

--from names a snapshot in restore, changes and undelete. In values, migrate, names and hosts, it
names the kubectl context of the source.

exit codes:
  0    success
  1    failed, or not confirmed
  2    invalid usage
  3    refused; the message gives the cause
  4    timed out
  130  interrupted; the message says how to resume
TEXT
}

commands() { usage | sed -n 's/^  \([a-z][a-z-]*\)  .*/\1/p'; }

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
    "${command//-/_}_command" ${operands[@]+"${operands[@]}"}
}
