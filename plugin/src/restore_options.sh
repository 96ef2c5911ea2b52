# The flags of `restore` and `rescue`.
what='' gone='' action='' allow_older='' again='' join_id='' reset_password=''

restore_common_help() {
    cat <<'TEXT'
  --gone POD,...               do not wait for these pods, and do not use them
  --allow-older                during an outage, accept a source that is not the newest
  --reset-root-password        set root's password in the restored data to that of the Secret
  --again                      restore even if this cluster was restored from the same source
  --join[=CLUSTER_ID]          stop this site, and join the cluster that another site restores,
                               or the cluster with this ID
  --wait                       follow a restore that was requested earlier, and verify it
  --cancel                     cancel a restore while its members are still stopping
  -y, --yes                    do not ask for confirmation
  --dry-run                    run all checks, and change nothing

TEXT
    shared_help 'the only one that runs etcd-usher, or etcd'
}

restore_help() {
    cat <<TEXT
usage: kubectl usher restore --from SNAPSHOT [-n NAMESPACE] [FLAGS]
       kubectl usher restore --join[=CLUSTER_ID] | --wait | --cancel [-n NAMESPACE] [FLAGS]

Replaces the cluster with a new one that is restored from a snapshot. Writes made after the snapshot
are lost. All checks run before any member stops. After an interruption, the same command resumes
the restore or verifies it.

SNAPSHOT is a local file, s3://BUCKET/PREFIX (the newest snapshot there), or file:/PATH in the pods.
With continuous backup, a location is restored up to its newest change.

examples:
  kubectl usher restore --from etcd.db -n prod --dry-run
  kubectl usher restore --from s3://backups/etcd -n prod
  kubectl usher restore --from s3://backups/etcd --to-revision 4710 --decryption-key backup.key

flags:
  --from SNAPSHOT              the snapshot to restore; --context selects the Kubernetes cluster
$(moment_help)
$(from_cluster_help)
$(decryption_key_help)
$(restore_common_help)
TEXT
}

rescue_help() {
    cat <<TEXT
usage: kubectl usher rescue [-n NAMESPACE] [FLAGS]

Recovers from permanent quorum loss: replaces the cluster with a new one that is restored from the
newest remaining volume. Writes that had not reached that volume are lost.

The agent's command \`etcd-usher rescue\` only names that volume. This command also stops all members
and restores from it. To only see which volume is the newest, add --dry-run.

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
        --reset-root-password) reset_password=$1 ;;
        --join)
            # An agent without this feature would read 0 or 1 as false or true.
            [ -z "$has_value" ] || [ "$flag_kind" = . ] || [[ $2 =~ ^[0-9a-fA-F]{2,16}$ ]] ||
                usage_error "--join: \"$2\" is not a cluster ID, which has up to 16 hexadecimal digits."
            action=$action$1 join_id=$2
            ;;
        --wait | --cancel) action=$action$1 ;;
        *) backup_option "$@" ;;
    esac
}

restore_operand_hint() { # WORD
    if [ "$action/$join_id" = --join/ ]; then
        say "To name the cluster, use --join=$(shell_words "$1")."
    elif [[ -z $what$action && (-z $gone || -f $1 || $1 == *[:/.]*) ]]; then
        say "To restore that snapshot, use \`kubectl usher restore --from $(shell_words "$1")\`."
    fi
}
rescue_operand_hint() { restore_operand_hint "$@"; }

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
    [ -z "$reset_password" ] || [ -z "$action" ] || fail "--reset-root-password cannot be combined with $action, which restores no data itself" 2
    [ -z "$(backup_flag_name)" ] || [ -n "$what" ] || fail "$(backup_flag_name) cannot be combined with $action, which reads no backup. Give it to the command with --from" 2
    case $what in '' | s3://* | file:/*) ;; *) [ -f "$what" ] || fail "$what: no such file. Specify a local snapshot file, s3://BUCKET/PREFIX, or file:/PATH in the pods" 2 ;; esac
    read_decryption_key
    to=$(current_context) || exit
}

# Prints a given flag that an older agent does not know, or nothing.
backup_flag_name() {
    local flag=${moment:-${from_cluster:-${key_file:+--decryption-key}}}
    say "${flag%%=*}"
}
