# `kubectl usher defrag` runs `etcd-usher shrink`.
keep_revisions=''

defrag_help() {
    cat <<TEXT
usage: kubectl usher defrag [-n NAMESPACE] [FLAGS]

Defragments the members one at a time, the leader last, and only while all others are healthy.
Skips members whose database has little free space to reclaim.

examples:
  kubectl usher defrag -n prod --dry-run
  kubectl usher defrag -n prod --keep 10000 -y

flags:
  --keep N                     first compact all but the last N revisions (default: no compaction)
  -y, --yes                    do not ask for confirmation
  --dry-run                    print the steps, and change nothing

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

defrag_flag() { # FLAG VALUE
    case $1/$2 in
        --keep/ | --keep/*[!0-9]*) usage_error "--keep takes a number of revisions." ;;
        --keep/*) keep_revisions=$2 ;;
        *) target_flag "$@" ;;
    esac
}

defrag_command() {
    enter_target
    if [ -z "$dry" ]; then
        say "Each member of $to_set in $(namespace_text) serves no requests while it is defragmented."
        [ -z "$keep_revisions" ] || say "All revisions but the last $keep_revisions are compacted first. This cannot be undone."
        confirm "Defragment $to_set?"
        state="The defragmentation may still be running in $pod. To finish it: $(same_command)"
    fi
    progress "defragmenting $to_set from $pod"
    set -- ${keep_revisions:+--keep="$keep_revisions"} ${dry:+--dry-run}
    call_agent shrink "$@" </dev/null || agent_failed "Run the same command again to continue with the remaining members."
    result=$answer
}
