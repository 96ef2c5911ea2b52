# The flags of `restore` and `rescue`.
what='' gone='' action='' allow_older='' again=''

restore_common_help() {
    cat <<'TEXT'
  --gone POD,...               do not wait for these pods: they and their volumes are lost
  --allow-older                during an outage, accept a source that is not the newest
  --again                      restore even if this cluster was restored from the same source
  --join                       stop this site, and join the cluster that another site restores
  --wait                       follow a restore that was requested earlier, and verify it
  --cancel                     cancel a restore while its members are still stopping
  -y, --yes                    do not ask for confirmation
  --dry-run                    run all checks, and change nothing

TEXT
    shared_help etcd
}

restore_help() {
    cat <<TEXT
usage: kubectl usher restore --from SNAPSHOT [-n NAMESPACE] [FLAGS]
       kubectl usher restore --join | --wait | --cancel [-n NAMESPACE] [FLAGS]

Replaces the cluster with a new one that is restored from a snapshot. Writes made after the snapshot
are lost. All checks run before any member stops. After an interruption, the same command resumes
the restore or verifies it.

SNAPSHOT is a local file, s3://BUCKET/PREFIX (the newest snapshot there), or file:/PATH in the pods.

examples:
  kubectl usher restore --from etcd.db -n prod --dry-run
  kubectl usher restore --from s3://backups/etcd -n prod

flags:
  --from SNAPSHOT              the snapshot to restore
$(restore_common_help)
TEXT
}

rescue_help() {
    cat <<TEXT
usage: kubectl usher rescue [-n NAMESPACE] [FLAGS]

Recovers from permanent quorum loss: replaces the cluster with a new one that is restored from the
newest remaining volume. Writes that had not reached that volume are lost.

examples:
  kubectl usher rescue -n prod --dry-run
  kubectl usher rescue -n prod --gone etcd-1,etcd-2

flags:
$(restore_common_help)
TEXT
}

restore_flag() { # FLAG VALUE
    case $1 in
        --from) what=$2 ;;
        --gone) gone=$gone${gone:+,}$2 ;;
        --allow-older) allow_older=$1 ;;
        --again) again=$1 ;;
        --join | --wait | --cancel) action=$action$1 ;;
        *) target_flag "$@" ;;
    esac
}

rescue_unlisted_flags() { say '  --from SNAPSHOT   (only for restore)'; }
rescue_flag() {
    [ "$1" != --from ] || fail "rescue selects the newest volume automatically. To restore a snapshot, use \`kubectl usher restore --from\`" 2
    restore_flag "$@"
}

check_restore_flags() {
    case $command/${what:+from}/$action in
        restore//) fail "--from is required: a local file, s3://BUCKET/PREFIX, or file:/PATH in the pods" 2 ;;
        restore/from/ | rescue// | *//--join | *//--wait | *//--cancel) ;;
        *) fail "use only one of --from, --join, --wait and --cancel" 2 ;;
    esac
    case $what in '' | s3://* | file:/*) ;; *) [ -f "$what" ] || fail "$what: no such file. Specify a local snapshot file, s3://BUCKET/PREFIX, or file:/PATH in the pods" 2 ;; esac
    to=$(current_context) || exit
}
