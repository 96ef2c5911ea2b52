# `kubectl usher hosts` prints host entries for clusters whose DNS cannot be extended by `kubectl usher names`.
hosts_help() {
    cat <<TEXT
usage: kubectl usher hosts --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]

Prints the names and addresses that the source and the target of a migration need to reach each
other, as hostAliases and as CoreDNS entries. Changes nothing.

examples:
  kubectl usher hosts --from west --to east -n prod

flags:
  --members N                  how many pods to list for a StatefulSet with 0 replicas (default: 3)

$(site_flags_help)

$(output_help)
TEXT
}
# It accepts all flags of `move`, so that only the command has to be changed in a command line.
hosts_unlisted_flags() { migrate_help; }
hosts_flag() { migrate_flag "$@"; }

# Prints the host names that members use for this pod: those its agent advertises, else those in its headless Service.
names_of() { # SITE POD
    local site=$1 pod=$2 url service space
    url=$(of_usher 'env[?(@.name=="USHER_PEER_URL")].value' "$site")
    if [ -n "$url" ]; then
        url=${url#*://} url=${url%%:*}
        space=$(statefulset_field "$site" '{.metadata.namespace}')
        url=${url//\$(POD_NAMESPACE)/$space}
        say "${url//\$(POD_NAME)/$pod}"
        return
    fi
    service=$(statefulset_field "$site" '{.spec.serviceName}') space=$(statefulset_field "$site" '{.metadata.namespace}')
    say "$pod.$service $pod.$service.$space $pod.$service.$space.svc $pod.$service.$space.svc.cluster.local"
}

host_entries() { # SITE REPLICAS ADDRESSES: prints "ADDRESS NAME..."
    local number name names address start
    start=$(statefulset_field "$1" '{.spec.ordinals.start}')
    for ((number = ${start:-0}; number < ${start:-0} + $2; number++)); do
        name="$(set_of "$1")-$number"
        names=$(names_of "$1" "$name") address=$(awk -v pod="$name" '$1 == pod { print $2 }' <<<"$3")
        for address in ${address:-ADDRESS}; do say "$address $names"; done
    done
}

# The address is null for a pod that has none yet.
aliases_json() {
    local address names list=''
    while read -r address names; do
        list="$list${list:+,}{\"ip\":$(json_string "${address#ADDRESS}"),\"hostnames\":$(json_strings $names)}"
    done
    printf '[%s]' "$list"
}

# With -o json, it sets `aliases` instead: an array, or null if the site is not installed.
print_hosts() { # SITE OTHER-SITE
    local replicas found entries address names
    aliases=null
    replicas=$(statefulset_field "$1" '{.spec.replicas}') || fail "cannot read the $1 StatefulSet $(set_of "$1"); see kubectl's error above"
    [ -n "$replicas" ] || { say "# The $1 StatefulSet $(set_of "$1") does not exist yet. Run this again after you install it."; return; }
    [ "$replicas" -gt 0 ] || replicas=${members:-3}
    found=$(addresses "$1" "$(statefulset_field "$1" '{.spec.serviceName}')" "$(set_of "$1")") || exit
    entries=$(host_entries "$1" "$replicas" "$found")
    [ "$output" != json ] || { aliases=$(aliases_json <<<"$entries"); return; }
    say "# The addresses of the $1, for the pod template of the $2:"
    say "hostAliases:"
    while read -r address names; do say "  - {ip: $address, hostnames: [${names// /, }]}"; done <<<"$entries"
    case $found in
        '' | *' pod'*) say "# These are the pods' own addresses, which change when a pod restarts. For stable addresses, give each pod a load balancer: kubectl usher names --services" ;;
        *' hostname'*) say "# These are the current addresses of the load balancers' host names. Run this command again if they change." ;;
    esac
    say "# The same entries, for CoreDNS in the cluster of the $2:"
    say "# hosts {"
    say "$entries" | sed 's/^/#     /'
    say "#     fallthrough"
    say "# }"
}

hosts_command() {
    local aliases source
    progress "reading the addresses of the source and the target"
    check_move_flags
    print_hosts source target
    source=$aliases
    print_hosts target source
    result="{\"ok\":true,\"source\":$source,\"target\":$aliases}"
}
