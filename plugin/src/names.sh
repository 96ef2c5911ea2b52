# `kubectl usher names`. names_publish.sh does the work.
names_action=''

names_help() {
    cat <<TEXT
usage: kubectl usher names --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]

Publishes the source's members in the target's DNS, and the target's members in the source's.
\`kubectl usher migrate\` does this automatically while it runs.
In both namespaces, you need permission to list pods, and to get, list, create, patch and delete
Services, EndpointSlices and (for kube-dns) Endpoints.

examples:
  kubectl usher names --from west --to east -n prod --keep
  kubectl usher names --from west --to east -n prod --remove

flags:
  --keep                       keep running, and update the names when pods restart
  --while PID                  with --keep: stop when that process exits
  --remove                     delete the names: all, or only those of --from-set and --to-set
  --addresses                  only print the source's pods and their addresses
  --services source|target     only print manifests for an internal load balancer per pod
  --sets                       only print the names of the two StatefulSets

$(site_flags_help)

$(output_help)
TEXT
}

choose_names_action() { # ACTION
    [ "${names_action:-$1}" = "$1" ] || usage_error "use only one of --keep, --remove, --addresses, --services and --sets."
    names_action=$1
}

names_flag() { # FLAG VALUE
    case $1 in
        --keep | --remove | --sets | --addresses) choose_names_action "${1#--}" ;;
        --services) choose_names_action "$2-services" ;;
        --while) owner=$2 ;;
        *) site_flag "$@" ;;
    esac
}

check_names_flags() {
    case $owner in *[!0-9]*) usage_error "--while takes a process ID." ;; esac
    case $output/$names_action in
        json/keep) usage_error "--keep has no JSON output: it runs until it is stopped." ;;
        json/*-services) usage_error "--services has no JSON output: it prints YAML for kubectl apply, with warnings in its comments." ;;
    esac
    choose_contexts
}

print_source_addresses() {
    local found name address list=''
    found=$(addresses source "${source_service#*/}" "$from_set") || exit
    while read -r name address _; do
        [ -n "$name" ] || continue
        [ "$output" = json ] || say "$name $address"
        list="$list${list:+,}{\"name\":\"$name\",\"address\":\"$address\"}"
    done <<<"$found"
    result="{\"ok\":true,\"pods\":[$list]}"
}

say_names_are_left() { say "Stopped: the DNS names are no longer updated. To resume: $(same_command)" >&2; }

keep_names_until_stopped() {
    renew
    [ $? -ne 4 ] || exit 4
    progress ''
    say "Keeping the names current until you stop this. It prints a line whenever they change."
    at_exit say_names_are_left
    keep_renewing
}

names_command() {
    check_names_flags
    state="The DNS names may be incomplete. To finish: $(same_command)"
    case $names_action in sets | addresses | *-services) state='Nothing was changed.' ;; esac
    progress "reading the names and addresses of the source and the target"
    if [ "$names_action" = remove ]; then
        progress "deleting the DNS names"
        { remove_names target "${from_named:+$from_set}" && remove_names source "${to_named:+$to_set}"; } || fail "cannot delete the DNS names. $state"
        say "Deleted the DNS names in contexts $from and $to."
        return
    fi
    detect_sets
    if [ "$names_action" = sets ]; then
        result="{\"ok\":true,\"from_set\":$(json_string "$from_set"),\"to_set\":$(json_string "$to_set")}"
        [ "$output" = json ] || say "$from_set $to_set"
        return
    fi
    source_service=$(read_service source "$from_set") || exit
    [ "$names_action" != addresses ] || { print_source_addresses; return; }
    target_service=$(read_service target "$to_set") || exit
    case $names_action in
        source-services) pod_services source ;;
        target-services) pod_services target ;;
        keep) keep_names_until_stopped ;;
        *) progress "updating the DNS names"; renew ;;
    esac
}
