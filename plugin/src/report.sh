# `kubectl usher report [FILE]` collects the parts of the archive. Each passes through a filter of report_objects.sh or report_logs.sh.
log_lines=2000 report_limit=20 # the time limit of each call, in seconds
report_dir=''

report_help() {
    cat <<TEXT
usage: kubectl usher report [FILE] [-n NAMESPACE] [FLAGS]

Writes one archive (tar.gz) for a bug report or a colleague: the status and the member list of each
pod, the set record, the StatefulSet, its pods and claims, events, and recent logs. Changes nothing
in the cluster. A part that cannot be read within $report_limit s is noted in problems.txt.

It reads no Secret, and leaves out passwords and etcd's keys and values. The archive does contain
the names of hosts, users, images and buckets, IP addresses, and the key prefixes of roles.

FILE is etcd-usher-report-TIME.tar.gz by default.

examples:
  kubectl usher report -n prod
  kubectl usher report outage.tar.gz --tail 10000 -n prod

flags:
  --tail N                     the number of lines to read from each log (default: 2000)
  -y, --yes                    overwrite FILE without asking

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

report_operands() { [ $# -gt 0 ] || say FILE; }
report_flag() { # FLAG VALUE
    case $1 in
        --tail) [[ $2 =~ ^[1-9][0-9]{0,5}$ ]] || usage_error "--tail takes a number of lines, from 1 to 999999."; log_lines=$2 ;;
        *) target_flag "$@" ;;
    esac
}

note_problem() { say "$1: $2" | plain | without_credentials >>"$scratch/problems"; } # PART CAUSE

# Writes the output of COMMAND, through FILTER, to the file PART of the report. Returns 4 after a timeout, and 1 after another failure.
collect() { # PART FILTER COMMAND...
    local file=$report_dir/$1 errors=$scratch/errors/${1//\//_} codes cause
    within_seconds "$report_limit" "${@:3}" 2>"$errors" | "$2" | without_credentials >"$file"
    codes=${PIPESTATUS[0]}/${PIPESTATUS[1]}
    [ "$codes" != 0/0 ] || return 0
    [ -s "$file" ] || rm -f "$file"
    case $codes in
        143/*) note_problem "$1" "no response within $report_limit s"; return 4 ;;
        0/*) cause='the response was incomplete' ;;
        *) cause=$(grep -v '^command terminated' "$errors" | tail -n 1 | without_credentials | cut -c -500) ;;
    esac
    # A container that has never restarted has no previous log.
    case $cause in *'previous terminated container'*'not found'*) return 0 ;; esac
    note_problem "$1" "${cause:-the call failed with exit code ${codes%/*}}"
    return 1
}

# One timeout ends this, because each further call to a failed node would take as long.
collect_logs() { # POD CONTAINER...
    local name filter previous
    for name in "${@:2}"; do
        case $name in usher | usher-init | usher-install) filter=plain ;; *) filter=allowed_log_text ;; esac
        for previous in '' previous; do
            collect "pods/$1/$name${previous:+.previous}.log" "$filter" kubectl_target logs "$1" -c "$name" ${previous:+--previous} --tail="$log_lines"
            [ $? -ne 4 ] || { note_problem "pods/$1" 'the remaining logs were skipped'; return; }
        done
    done
}

collect_status() { # POD
    local pod=$1 container=usher
    collect "pods/$pod/status.json" complete_json usher status --output=json && collect "pods/$pod/status.txt" plain usher status --output=table
}

collect_pod() { # POD CONTAINER...
    local claim claims=''
    mkdir -p "$report_dir/pods/$1"
    collect "pods/$1/pod.txt" allowed_workload_fields kubectl_target get pod "$1" -o json &&
        claims=$(sed -n 's/^spec\.volumes\.[0-9]*\.persistentVolumeClaim\.claimName: \([a-z0-9.-]*\)$/\1/p' "$report_dir/pods/$1/pod.txt")
    for claim in $claims; do
        collect "pods/$1/claim-$claim.txt" allowed_claim_fields kubectl_target get pvc "$claim" -o json
    done
    collect_status "$1"
    collect_logs "$@"
}

# The chart's name for the set record is the fallback, for a StatefulSet that has been deleted.
collect_set() {
    local record
    collect statefulset.txt allowed_workload_fields kubectl_target get statefulset "$to_set" -o json
    record=$(within_seconds "$report_limit" record_name 2>/dev/null)
    [[ $record =~ ^[a-z0-9][a-z0-9.-]*$ ]] || record=$to_set-usher
    collect set-record.txt allowed_record_fields kubectl_target get configmap "$record" -o json
}

# Sets `to_set`, and `found_pods` to lines of status_pods. Unlike find_target, it accepts terminating pods, no pods, and no API server.
find_report_target() {
    local sets is_listed=yes
    to=$(current_context) || exit
    progress "reading the pods in $to"
    if ! found_pods=$(within_seconds "$report_limit" status_pods 2>"$scratch/errors/pods"); then
        is_listed=''
        note_problem pods "cannot list the pods. $(tail -n 1 "$scratch/errors/pods")"
    fi
    [ -z "$target_named" ] || return 0
    sets=$({ grep ' usher ' <<<"$found_pods" | cut -d/ -f2 | sed -n 's/-[0-9][0-9]*$//p'; within_seconds "$report_limit" usher_sets; } | sort -u | paste -sd, -)
    [ "$is_listed/$sets" != yes/ ] || fail "no StatefulSet in $(namespace_text) runs etcd-usher. Select another namespace with -n, or name a deleted one with --set." 3
    refuse_several_sets "$sets"
    to_set=${sets:-$to_set}
}

# shellcheck disable=SC2086 # one word for each container or process
collect_all() {
    local name containers pids
    progress "collecting the report of $to_set"
    collect_set &
    pids=$!
    collect events.txt allowed_events kubectl_target get events -o json &
    pids="$pids $!"
    while IFS=/ read -r _ name _ _ containers; do
        [[ ${name%-*} == "$to_set" && ${name##*-} =~ ^[0-9]+$ ]] || continue
        collect_pod "$name" $containers &
        pids="$pids $!"
    done <<<"$found_pods"
    wait $pids
    progress ''
}

# The pods can disagree about the members, so the list of each one is shown.
print_member_lists() {
    local file
    for file in "$report_dir"/pods/*/status.json; do
        [ -e "$file" ] || continue
        say "According to $(basename "$(dirname "$file")"):"
        query_json object '
            for (n = 0; n < json["cluster.members.#"] + 0; n++) {
                at = "cluster.members." n "."
                printf "  %-16s  %-7s  %s  %s\n", json[at "id"], json[at "role"], json[at "name"], json[at "peer_url"]
            }
            if (n == 0) print "  unknown"' <"$file"
    done
}

print_report_index() {
    cat <<TEXT
Report of the StatefulSet $to_set in $(namespace_text)
Written by kubectl usher $plugin_version at $(date -u +%Y-%m-%dT%H:%M:%SZ)

problems.txt      the parts that could not be collected, and why
members.txt       the member list of each pod that responded
statefulset.txt   the StatefulSet
set-record.txt    the agent's state ConfigMap
events.txt        the events of the StatefulSet, its pods and its claims
pods/POD/         the pod, its claims, its agent's status, and the last $log_lines lines of each log

Objects, events and the logs of containers other than the agent's are reduced to fields that are
known to hold no password, key or value. "[withheld]" marks where text was removed.
TEXT
}

write_report() { # FILE
    local members
    members=$(print_member_lists)
    [ -z "$members" ] || say "$members" >"$report_dir/members.txt"
    [ -n "$members" ] || note_problem members.txt 'no agent responded; set-record.txt has the last known members'
    sort "$scratch/problems" >"$report_dir/problems.txt"
    print_report_index | without_credentials >"$report_dir/README.txt"
    partial_file=$1.part
    at_exit remove_partial_file
    # COPYFILE_DISABLE keeps the tar of macOS from adding files with extended attributes.
    { COPYFILE_DISABLE=1 tar -C "$scratch" -cf - "${report_dir##*/}" | gzip >"$partial_file" && mv -- "$partial_file" "$1"; } || fail "cannot write $1."
}

report_command() {
    local name file found_pods problems is_empty=''
    [ $# -le 1 ] || usage_error "report takes the name of one file."
    [[ $to_set =~ ^[a-z0-9][a-z0-9.-]*$ ]] || usage_error "--set: \"$to_set\" is not the name of a StatefulSet."
    name=etcd-usher-report-$(date -u +%Y%m%d-%H%M%S)
    file=${1:-$name.tar.gz} state='Nothing was changed, and no report was written.'
    check_snapshot_file "$file"
    [ ! -e "$file" ] || confirm "Overwrite $file?"
    make_scratch
    report_dir=$scratch/$name
    { mkdir "$report_dir" "$scratch/errors" && : >"$scratch/problems"; } || fail "cannot write to $scratch."
    find_report_target
    collect_all
    [ -n "$(find "$report_dir" -type f -size +0)" ] || is_empty=yes
    write_report "$file"
    problems=$(grep -c . "$report_dir/problems.txt")
    [ "$problems" -eq 0 ] || { say "These parts could not be collected:"; sed 's/^/  /' "$report_dir/problems.txt"; }
    [ -z "$is_empty" ] || fail "nothing could be read from $(namespace_text). $file contains only the errors."
    say "Wrote $file. It names your hosts and addresses, so read it before you publish it."
    result="{\"ok\":true,\"file\":$(json_string "$file"),\"problems\":$problems}"
}
