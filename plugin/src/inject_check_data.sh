# The part of `kubectl usher inject --check` for the data directory. With a wrong one, a single member starts an empty cluster.
check_data_directory() { # ORDINAL REPLICAS
    local pod=$to_set-$1 container path severity=warn
    container=$(set_field container) path=$(for_pod dataDir "$1")
    [[ -n $inject_words ]] || ! has_same_data_setting || return 0
    [[ $2 -gt 1 || "$checked_items " == *" data-dir "* ]] || severity=stop
    case $(find_data_by_shell "$path" || find_data_by_log "$path") in
        found) report_check ok "$pod has etcd's data in $path" ;;
        missing) report_check stop "$pod has no data of etcd in $path. Give the manifests or --command the data directory that etcd uses now" ;;
        *) report_check "$severity" "not checked: whether etcd's data is in $path. With another path, a single member starts an empty cluster." \
            "Compare it with data-dir in etcd's log, and pass --checked=data-dir" ;;
    esac
}

has_same_data_setting() {
    local words own=".spec.containers[?(@.name==\"$container\")]"
    words=$(kubectl_target get pod "$pod" -o "jsonpath={$own.command[*]} {$own.args[*]} --data-dir={$own.env[?(@.name==\"ETCD_DATA_DIR\")].value}") || return
    [[ "$words " == *-data-dir[=\ ]"$(set_field dataDir) "* ]]
}

# These two print "found" or "missing", or nothing if they cannot tell.
# shellcheck disable=SC2016 # $0 is for the container's shell
find_data_by_shell() { # PATH
    local script='if [ -f "$0/member/snap/db" ]; then echo found; else echo missing; fi'
    within_seconds 30 kubectl_target exec "$pod" -c "$container" -- sh -c "$script" "$1" 2>/dev/null | grep -xE 'found|missing'
}

find_data_by_log() { # PATH
    local logged directory
    logged=$(within_seconds 30 kubectl_target logs "$pod" -c "$container" --limit-bytes=65536 2>/dev/null | sed -n 's|.*"member-dir":"\([^"]*\)/member".*|\1|p' | tail -n 1)
    [ -n "$logged" ] || return 0
    if [[ $logged != /* ]]; then
        directory=$(kubectl_target get pod "$pod" -o "jsonpath={.spec.containers[?(@.name==\"$container\")].workingDir}")
        [ -n "$directory" ] || return 0
        logged=${directory%/}/$logged
    fi
    if [ "$logged" = "${1%/}" ]; then say found; else say missing; fi
}
