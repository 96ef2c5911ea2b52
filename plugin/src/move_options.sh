# The flags of `move` and `hosts`.
members='' clients=ask snapshot='' keep='' back='' ignored_checks=''

migrate_help() {
    cat <<TEXT
usage: kubectl usher migrate --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]
       kubectl usher migrate --from-set NAME --to-set NAME [-n NAMESPACE] [FLAGS]

Migrates etcd to another Kubernetes cluster, or to another StatefulSet in the same one, while
clients keep writing. Runs the preflight checks, takes a snapshot, defragments, adds the target's
members, transfers the leadership, waits for your clients to switch, and removes the source's
members. After an interruption, the same command resumes. \`move\` is an alias.

The checks of quorum, versions and cluster identity cannot be ignored.

examples:
  kubectl usher migrate --from west --to east -n prod --dry-run
  kubectl usher migrate --from west --to east -n prod
  kubectl usher migrate --from-set db-etcd --to-set etcd -n prod

flags:
  --members N                  the number of target members (default: as many as the source has)
  --clients ask|moved          moved: all clients use the target, so do not ask (default: ask)
  --snapshot FILE              the snapshot file, or none (default: etcd-before-the-move-TIME.db,
                               or the source's backup location if its backups are encrypted)
  --keep N                     first compact all but the last N revisions (default: no compaction)
  --ignore-checks NAMES        continue even if these preflight checks fail (comma-separated)
  --back                       roll back: add the source's members again, and remove the target's
  -y, --yes                    has no effect; use --clients=moved to skip the question
  --dry-run                    print the plan, and change nothing

$(site_flags_help)

$(output_help)
TEXT
}

migrate_flag() { # FLAG VALUE
    case $1 in
        --members) members=$2 ;;
        --clients) clients=$2 ;;
        --snapshot) snapshot=$2 ;;
        --keep) keep=$2 ;;
        --ignore-checks) ignored_checks=$ignored_checks${ignored_checks:+,}$2 ;;
        --back) back=back ;;
        *) site_flag "$@" ;;
    esac
}

check_move_flags() {
    choose_contexts
    case $members$keep in *[!0-9]*) fail "--members and --keep take a number" 2 ;; esac
    case $members in 0*) fail "--members takes a number of at least 1, without leading zeros" 2 ;; esac
    detect_sets
    [ "$from/$from_space/$from_set" != "$to/$to_space/$to_set" ] || fail "the source and the target are the same StatefulSet $from_set: select the target with --to-set or --to" 2
}
