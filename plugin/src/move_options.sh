# The flags of `move` and `hosts`.
members='' clients=ask snapshot='' keep='' back='' ignored_checks=''

move_help() {
    cat <<TEXT
usage: kubectl usher move --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]
       kubectl usher move --from-set NAME --to-set NAME [-n NAMESPACE] [FLAGS]

Migrates etcd to another Kubernetes cluster, or to another StatefulSet in the same one, while clients keep writing. After an interruption, the same command resumes.

flags:
$(sides_help)
  --members N                  the number of members of the target (default: as many as the source has)
  --clients ask|moved          ask whether all clients use the target (default), or continue because they do
  --snapshot FILE              where to save a snapshot first (default: etcd-before-the-move-TIME.db); none: take no snapshot
  --keep N                     compact all revisions but the last N, to make the database smaller (default: keep all)
  --ignore-checks NAMES        continue although these checks fail (comma-separated); not for quorum, versions and cluster identity
  -y, --yes                    accepted for scripts; only --clients=moved answers the question about clients
  --back                       migrate back: the source gets its members again, and the target leaves
  --dry-run                    print the whole plan, and change nothing
$(output_help)

examples:
  kubectl usher move --from west --to east -n prod --dry-run
  kubectl usher move --from west --to east -n prod
  kubectl usher move --from-set db-etcd --to-set etcd -n prod
TEXT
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

check_move_flags() {
    choose_contexts
    case $members$keep in *[!0-9]*) fail "--members and --keep take a number" 2 ;; esac
    case $members in 0*) fail "--members takes a number from 1, without leading zeros" 2 ;; esac
    detect_sets
    [ "$from/$from_space/$from_set" != "$to/$to_space/$to_set" ] || fail "both sides are the same StatefulSet $from_set: give --to-set, or another context" 2
}
