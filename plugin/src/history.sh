# `kubectl usher changes` and `undelete`. The agent decides; this part passes on the keys, the source and the secrets.
history_flags=() history_source='' has_prefix=''

history_source_help() {
    cat <<'TEXT'
  --from SNAPSHOT              read a backup: a local file, s3://BUCKET/PREFIX, or file:/PATH
TEXT
    from_cluster_help
    decryption_key_help
}

changes_help() {
    cat <<TEXT
usage: kubectl usher changes [KEY | --prefix PREFIX] [-n NAMESPACE] [FLAGS]

Lists the puts and deletes of each revision: of KEY, of the keys under a prefix, or of all keys.
Reads etcd's history, or a backup with --from. Times are known only from continuous backup.

examples:
  kubectl usher changes --prefix /app/ -n prod
  kubectl usher changes --from-revision 4711 --to-revision 4711 --keys -n prod
  kubectl usher changes --prefix /app/ --from s3://backups/etcd -n prod

flags:
  --prefix PREFIX              only the keys that start with PREFIX
  --from-revision N            start the list at revision N
  --from-time TIME             start the list at TIME (default: a continuous backup's last hour)
  --to-revision N              end the list at revision N
  --to-time TIME               end the list before TIME, such as 2026-12-31T23:59:00Z
  --deletes                    list only deletes
  --keys                       list each changed key, instead of one line for each revision
$(history_source_help)

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

undelete_help() {
    cat <<TEXT
usage: kubectl usher undelete KEY | --prefix PREFIX [-n NAMESPACE] [FLAGS]

Recreates deleted keys as they were at a revision, while the cluster runs. Reads etcd's history, or
a backup if that revision is compacted. Keys that exist are not changed, unless you add --overwrite.
No key is deleted. After an interruption, run the same command again.

Put -- before a KEY that starts with a dash.

examples:
  kubectl usher undelete --prefix /app/ --to-revision 4710 -n prod
  kubectl usher undelete /app/config --from etcd.db --overwrite -n prod

flags:
  --prefix PREFIX              the keys that start with PREFIX
$(moment_help)
$(history_source_help)
  --overwrite                  also reset the keys that exist and have another value
  -y, --yes                    do not ask for confirmation
  --dry-run                    print the plan, and change nothing

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

changes_flag() { # FLAG VALUE
    case $1 in
        --prefix) has_prefix=yes; require_text "$2"; history_flags+=("$1=$2") ;;
        --from) history_source=$2; [ -n "$2" ] || usage_error "--from needs a value." ;;
        --from-revision) require_revision "$@"; history_flags+=("$1=$2") ;;
        --from-time) [ -n "$2" ] || usage_error "$1 needs a value."; history_flags+=("$1=$2") ;;
        --keys | --deletes | --overwrite) history_flags+=("$1") ;;
        *) backup_option "$@" ;;
    esac
}
undelete_flag() { changes_flag "$@"; }
changes_operands() { say KEY; }
undelete_operands() { say KEY; }

# Otherwise `kubectl exec` fails with an internal error of the kubelet.
require_text() { # KEY
    ! command -v iconv >/dev/null || printf %s "$1" | iconv -f UTF-8 -t UTF-8 >/dev/null 2>&1 ||
        usage_error "kubectl cannot pass a key that is not valid UTF-8. Use --prefix with the part before those bytes."
}

prepare_history() { # [KEY]
    [ $# -le 1 ] || usage_error "$command takes one key. For several keys, use --prefix."
    [ $# -eq 0 ] || [ -z "$has_prefix" ] || usage_error "KEY and --prefix cannot be combined."
    [ $# -eq 0 ] || require_text "$1"
    [ -z "$history_source" ] || is_location "$history_source" || [ -f "$history_source" ] ||
        usage_error "$history_source: no such file. Specify a local snapshot file, s3://BUCKET/PREFIX, or file:/PATH in the pods."
    read_decryption_key
    find_target
    # shellcheck disable=SC2086 # one word for each pod
    enter_if knows_command $target_pods || enter_any $target_pods
    require_capability "$command"
}

# Runs the agent's command of the same name. Without --from, the agent may read the location of the scheduled backups, which may be in S3.
call_history() { # call_agent|call_for_output FLAGS...
    local input=${history_source:-s3://}
    prepare_backup_input "$input"
    set -- "$@" ${history_flags[@]+"${history_flags[@]}"} ${backup_flags[@]+"${backup_flags[@]}"}
    [ -z "$history_source" ] || set -- "$@" --from="$(agent_source "$input")"
    [ ${#operands[@]} -eq 0 ] || set -- "$@" -- "${operands[0]}"
    "$1" "$command" "${@:2}" < <(print_backup_input "$input")
}

# The agent prints a line of JSON for each item before its result. With -o json they become an array in that result.
set_history_result() { # NAME of the array
    [ "$output" != json ] || result="${answer%\}},\"$1\":[$(paste -sd, - <"$scratch/items")]}"
}

changes_command() {
    prepare_history "$@"
    progress "reading the history in $pod"
    call_history call_for_output || agent_failed "$state"
    set_history_result changes
}

undelete_command() {
    [ $# -gt 0 ] || [ -n "$has_prefix" ] || usage_error "undelete needs a key, or --prefix PREFIX."
    prepare_history "$@"
    if [ -z "$yes" ] || [ -n "$dry" ]; then
        progress "comparing the keys in $pod"
        call_history call_agent --dry-run || agent_failed "$state"
        [[ $output == json || $(wc -l <"$scratch/items") -le 10 ]] || say "Only the first keys of each kind are shown: --dry-run -o json lists all."
        [[ -z $dry && $(json_field "$answer" reason) != undelete-nothing ]] || { set_history_result keys; return; }
        # The newest change in a backup location moves on while the user reads the plan.
        if [ -z "$moment" ] && is_location "$history_source"; then
            moment=--to-revision=$(answer_word revision) || fail_for_missing_field revision
        fi
        confirm "Write these keys to $to_set in $(namespace_text)?"
    fi
    state="Some keys may have been written, and the command may still be running in $pod. To finish it: $(same_command)"
    progress "writing the keys from $pod"
    call_history call_agent --yes || agent_failed "Any keys that were written remain, and it is safe to run the command again."
    set_history_result keys
}
