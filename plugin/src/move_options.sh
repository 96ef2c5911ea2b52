# The flags of `move` and `hosts`.
from_named='' to_named='' members='' clients=ask snapshot='' keep='' back='' ignored_checks=''

move_help() {
    cat <<'TEXT'
usage: kubectl usher move --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]
       kubectl usher move --from-set NAME --to-set NAME [-n NAMESPACE] [FLAGS]

Migrates etcd to another Kubernetes cluster, or to another StatefulSet in the same one, while clients keep writing. After an interruption, the same command resumes.

flags:
  --from CONTEXT               the kubectl context of the source
  --to CONTEXT                 the kubectl context of the target
  -n, --namespace NAMESPACE    the namespace on both sides (default: that of each context)
  --from-namespace NAMESPACE   the namespace of the source, if they differ
  --to-namespace NAMESPACE     the namespace of the target, if they differ
  --from-set STATEFULSET       the source (default: the one that the target names, else etcd)
  --to-set STATEFULSET         the target (default: the one installed with `kubectl usher values`, else etcd)
  --context CONTEXT            instead of --from and --to, within one Kubernetes cluster (default: the current context)
  --members N                  the number of members of the target (default: as many as the source has)
  --clients ask|moved          ask whether all clients use the target (default), or continue because they do
  --snapshot FILE              where to save a snapshot first (default: etcd-before-the-move-TIME.db); none: take no snapshot
  --keep N                     compact all revisions but the last N, to make the database smaller (default: keep all)
  --ignore-checks NAMES        continue although these checks fail (comma-separated); not for quorum, versions and cluster identity
  -y, --yes                    accepted for scripts; only --clients=moved answers the question about clients
  --back                       migrate back: the source gets its members again, and the target leaves
  --dry-run                    print the whole plan, and change nothing

examples:
  kubectl usher move --from west --to east -n prod --dry-run
  kubectl usher move --from west --to east -n prod
  kubectl usher move --from-set db-etcd --to-set etcd -n prod
TEXT
}

side_flag() { # FLAG VALUE: the flags that name the source and the target
    case $1 in
        --from) from=$2 ;;
        --to) to=$2 ;;
        --namespace) from_space=$2 to_space=$2 ;;
        --from-namespace) from_space=$2 ;;
        --to-namespace) to_space=$2 ;;
        --from-set) from_set=$2 from_named=yes ;;
        --to-set) to_set=$2 to_named=yes ;;
    esac
}

move_flag() { # FLAG VALUE
    case $1 in
        --members) members=$2 ;;
        --clients) clients=$2 ;;
        --snapshot) snapshot=$2 ;;
        --keep) keep=$2 ;;
        --ignore-checks) ignored_checks=$ignored_checks${ignored_checks:+,}$2 ;;
        --back) back=back ;;
        *) side_flag "$@" ;;
    esac
}

require_contexts() {
    { [ -n "$from" ] && [ -n "$to" ]; } || fail "--from and --to are needed: contexts of kubectl, as \`kubectl config get-contexts\` lists them" 2
    [ "$from" = "$to" ] || refuse_single_cluster_flags
}

check_move_flags() {
    [ -z "$context" ] || [ -z "$from$to" ] || fail "--context cannot be combined with --from and --to" 2
    [ -n "$from$to" ] || [ "$from_set$from_space" = "$to_set$to_space" ] || { from=$(current_context) || exit; to=$from; } # inside one cluster
    require_contexts
    case $members$keep in *[!0-9]*) fail "--members and --keep take a number" 2 ;; esac
    detect_sets
    [ "$from/$from_space/$from_set" != "$to/$to_space/$to_set" ] || fail "both sides are the same StatefulSet $from_set: give --to-set, or another context" 2
}
