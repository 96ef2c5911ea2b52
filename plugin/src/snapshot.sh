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
    location=${2:-}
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
    state="No snapshot was saved. To start again: $(same_command)"
    progress "downloading a snapshot from $pod"
    take_snapshot "$file" || fail "no snapshot was saved." $?
    say "Saved $file. Its checksum is correct."
    file_result "$file"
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
    call_for_output snapshot "$location" </dev/null || agent_failed "The snapshot may not have been saved."
    result=$answer
}

enter_for_location() {
    enter_target
    [ -n "$location" ] || location=$(of_usher 'env[?(@.name=="USHER_SNAPSHOT_TO")].value')
    [ -n "$location" ] || usage_error "$to_set has no backup location configured: specify one."
    is_location "$location" || location=file:$location # a value from the cluster must never name a file on this machine
    progress "reading $location from $pod"
}

read_location() { # --list|--check
    prepare_backup_input "$location"
    call_for_output snapshot "$location" "$1" ${backup_flags[@]+"${backup_flags[@]}"} < <(print_backup_input "$location") || agent_failed "$state"
    result=$answer
}

list_in_location() {
    enter_for_location
    require_capability --list "snapshot list"
    read_location --list
}

verify_in_location() {
    enter_for_location
    [ -z "$key_file" ] || require_capability --decryption-key
    [ -z "$from_cluster" ] || require_capability --from-cluster
    read_location --check
}
