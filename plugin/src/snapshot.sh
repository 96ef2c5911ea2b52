# `kubectl usher snapshot save|list|verify`
location=''

snapshot_help() {
    cat <<TEXT
usage: kubectl usher snapshot save [FILE|LOCATION] [-n NAMESPACE] [FLAGS]
       kubectl usher snapshot list [LOCATION] [-n NAMESPACE] [FLAGS]
       kubectl usher snapshot verify [FILE|LOCATION] [-n NAMESPACE] [FLAGS]

Saves, lists and verifies etcd snapshots. FILE is a local file. LOCATION is s3://BUCKET/PREFIX, or
file:DIR in the pods. For list and verify, it defaults to the location of the scheduled backups.

actions:
  save       take a snapshot, and verify it (default: STATEFULSET-TIME.db in the current directory)
  list       list the snapshots in a location, oldest first, and the ranges of a continuous backup
  verify     check a file's checksum, or the checksum and database of the named or newest snapshot

examples:
  kubectl usher snapshot save etcd.db -n prod
  kubectl usher snapshot save s3://backups/etcd -n prod
  kubectl usher snapshot list -n prod
  kubectl usher snapshot verify etcd.db

flags:
  -y, --yes                    overwrite FILE without asking
$(from_cluster_help)
$(decryption_key_help)

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

snapshot_flag() { backup_option "$@"; }
snapshot_actions() { printf '%s\n' save list verify; }
snapshot_operands() { if [ $# -eq 0 ]; then say 'save|list|verify'; elif [ $# -eq 1 ] && [ "$1" != list ]; then say FILE; fi; }

is_location() { case $1 in s3://* | file:*) return 0 ;; esac; return 1; }

snapshot_command() {
    [ $# -gt 0 ] || usage_error "snapshot needs an action: save, list or verify."
    [ "$1" != restore ] || usage_error "snapshot has no action \"restore\". Did you mean \"kubectl usher restore --from ${2:-SNAPSHOT}\"?"
    case $1 in save | list | verify) ;; *) usage_error "unknown action \"$1\": save, list or verify.$(snapshot_actions | suggest "$1")" ;; esac
    [ $# -le 2 ] || usage_error "\"$3\": snapshot $1 takes one file or location."
    state='Nothing was changed.' location=${2:-}
    case $location in s3://*) ;; - | *://*) usage_error "\"$location\" is neither a file, s3://BUCKET/PREFIX nor file:DIR." ;; esac
    [ -z "$key_file" ] || [ "$1" = verify ] || usage_error "snapshot $1 needs no private key: --decryption-key is only for verify."
    [ -z "$from_cluster" ] || { [ "$1" = verify ] && is_location "${location:-file:}"; } || usage_error "--from-cluster is only for verify, with a backup location."
    read_decryption_key
    if is_location "$location"; then
        "${1}_in_location"
        return
    fi
    case $1/$location in
        save/*) save_to_file "$location" ;;
        */) "${1}_in_location" ;;
        list/*) usage_error "\"$location\" is not a backup location: use s3://BUCKET/PREFIX, or file:DIR in the pods." ;;
        *) verify_file "$location" ;;
    esac
}

file_result() { # FILE
    result="{\"ok\":true,\"file\":$(json_string "$1"),\"bytes\":$(($(wc -c <"$1")))}"
}

save_to_file() { # FILE, or nothing
    local file=$1
    check_snapshot_file "$file"
    enter_target
    file=${file:-$to_set-$(date -u +%Y%m%dT%H%M%SZ).db}
    [ ! -e "$file" ] || confirm "Overwrite $file?"
    download_snapshot "$file"
    file_result "$file"
}

# FILE appears only when it is complete; an existing file is kept until then.
download_snapshot() { # FILE
    local file=$1 try
    partial_file=$file.part.$$ state="No snapshot was saved. To start again: $(same_command)"
    at_exit remove_partial_file
    for try in 1 2 3; do
        progress "downloading a snapshot from $pod"
        usher snapshot - 2>&1 >"$partial_file" </dev/null | agent_text
        agent_exit=${PIPESTATUS[0]}
        case $agent_exit in 2 | 3 | 4) fail "no snapshot was saved." "$agent_exit" ;; esac
        [ "$agent_exit" -eq 0 ] && is_intact "$partial_file" && break
        [ "$try" -lt 3 ] || fail "the download failed three times, and no snapshot was saved."
        say "The download is incomplete; trying again."
    done
    mv -- "$partial_file" "$file" || fail "cannot write $file."
    say "Saved $file. Its checksum is correct."
}

verify_file() { # FILE
    { [ -f "$1" ] && [ -r "$1" ]; } || fail "$1: no such file, or it cannot be read." 2
    case ${key_file:+encrypted}$(head -c 4 "$1" | od -An -tx1 | tr -d ' \n') in
        encrypted* | 6167652d | 1f8b*) # age or gzip
            fail "only a pod can check a compressed or encrypted file. Run \`kubectl usher restore --from $(shell_words "$1") --dry-run\`, with --decryption-key if it is encrypted." 3
            ;;
    esac
    progress "reading $1"
    is_intact "$1" || fail "$1 is incomplete, damaged or not a snapshot: its last 32 bytes are not the SHA-256 of the rest." 3
    say "The checksum of $1 is correct. \`kubectl usher restore --from FILE --dry-run\` also checks its database."
    file_result "$1"
}

save_in_location() {
    enter_target
    state="The snapshot may still be in progress. It appears in $location once it is complete."
    progress "saving a snapshot to $location from $pod"
    is_first_release && { save_in_old_pod "$location"; return; }
    call_agent snapshot "$location" </dev/null || agent_failed "The snapshot may not have been saved."
    result=$answer
    say "Saved $(json_field "$answer" place): $(json_field "$answer" bytes) bytes, revision $(json_field "$answer" revision)."
}

enter_for_location() {
    enter_target
    [ -n "$location" ] || location=$(of_usher 'env[?(@.name=="USHER_SNAPSHOT_TO")].value')
    [ -n "$location" ] || usage_error "$to_set has no backup location configured: specify one."
    progress "reading $location from $pod"
}

# Uses the credentials that are in the Secret now, as a restore does: those that the pod started with may be write-only.
read_location() { # FLAGS...
    local keys=''
    case $location in s3://*) keys=$(current_s3_credentials) || keys='' ;; esac
    call_agent snapshot "$location" "$@" ${keys:+--s3-credentials=-} ${key_file:+--decryption-key=-} < <(print_decryption_key; say "$keys") || agent_failed "$state"
    result=$answer
}

list_in_location() {
    enter_for_location
    ! is_first_release || needs_newer_agent "snapshot list"
    read_location --list
    [ "$output" != json ] || return 0
    json_field "$answer" 'snapshots.#' >/dev/null || fail_for_missing_field snapshots
    query_json object '
        format = "%-20s  %12s  %10s  %-16s  %s\n"
        if (json["snapshots.#"] == "0") print "There are no snapshots."; else printf format, "TIME", "REVISION", "SIZE", "CLUSTER", "LOCATION"
        split("time revision cluster place first_revision last_revision first_time last_time", columns, " ")
        for (n = 0; n < json["snapshots.#"] + 0; n++) {
            for (i in columns) if ((row[i] = json["snapshots." n "." columns[i]]) == "") row[i] = "-"
            bytes = json["snapshots." n ".bytes"] + 0
            printf format, row[1], row[2], (bytes < 1e6 ? sprintf("%.1f kB", bytes / 1e3) : sprintf("%.1f MB", bytes / 1e6)), row[3], row[4]
            if (json["snapshots." n ".is_copy"] == "true") copies[row[3]] = 1
        }
        for (i in copies) print "Cluster " i " is a copy: the cluster that it was restored from went on running."
        if (json["truncated"] == "true") print "The list is truncated: older snapshots may be missing."
        format = "%-10s  %12s  %12s  %-16s  %-24s  %s\n"
        ranges = json["changes.ranges.#"] + 0; gaps = json["changes.gaps.#"] + 0
        if (ranges + gaps > 0) printf "\n" format, "CHANGES", "FIRST", "LAST", "CLUSTER", "FROM", "TO"
        for (n = 0; n < ranges + gaps; n++) {
            span = n < ranges ? "changes.ranges." n : "changes.gaps." (n - ranges)
            for (i in columns) if ((row[i] = json[span "." columns[i]]) == "") row[i] = "-"
            printf format, (n < ranges ? "restorable" : "gap"), row[5], row[6], row[3], row[7], row[8]
        }
        if (gaps > 0) print "warning: the continuous backup has a gap. A revision in it can be restored only if the next snapshot is not compacted past it."' <<<"$answer"
}

verify_in_location() {
    local warning
    enter_for_location
    [ -z "$key_file" ] || has_command undelete || needs_newer_agent --decryption-key # both came with the same release
    [ -z "$from_cluster" ] || ! is_first_release || needs_newer_agent --from-cluster
    is_first_release && { check_in_old_pod "$location"; return; }
    read_location --check ${from_cluster:+"$from_cluster"}
    say "$(json_field "$answer" place): $(json_field "$answer" bytes) bytes, SHA-256 $(json_field "$answer" sha256)"
    case $(json_field "$answer" reason) in
        snapshot-verified) say "The snapshot is intact." ;;
        *) say "warning: the snapshot was read completely, but its database could not be verified ($(json_field "$answer" reason))." ;;
    esac
    [ "$(json_field "$answer" bare_database)" != true ] || say "warning: this is a copy of a database file, not a snapshot. It has no checksum, and lacks writes that were only in the WAL."
    warning=$(json_field "$answer" space_warning)
    [ -z "$warning" ] || say "warning: $warning"
}
