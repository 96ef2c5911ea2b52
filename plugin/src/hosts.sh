# `kubectl usher hosts` prints host entries for clusters whose DNS cannot be extended by `kubectl usher names`.
hosts_help() {
    cat <<'TEXT'
usage: kubectl usher hosts --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]

Prints the names and addresses that each side of a migration needs of the other, as hostAliases and for CoreDNS. It changes nothing.

flags:
  --from CONTEXT               the kubectl context of the source
  --to CONTEXT                 the kubectl context of the target
  -n, --namespace NAMESPACE    the namespace on both sides (default: that of each context)
  --from-namespace NAMESPACE   the namespace of the source, if they differ
  --to-namespace NAMESPACE     the namespace of the target, if they differ
  --from-set STATEFULSET       the source (default: the one that the target names, else etcd)
  --to-set STATEFULSET         the target (default: the one installed with `kubectl usher values`, else etcd)
  --context CONTEXT            instead of --from and --to, within one Kubernetes cluster (default: the current context)
  --members N                  the number of pods to list for a StatefulSet that is scaled to 0 (default: 3)

examples:
  kubectl usher hosts --from west --to east -n prod
TEXT
}
# It accepts all flags of `move`, so that only the command has to be changed in a command line.
hosts_unlisted_flags() { move_help; }
hosts_flag() { move_flag "$@"; }

# Under which names the members of a side look for this pod: what its agent advertises, else those of its headless Service.
names_of() { # SIDE POD
    local side=$1 pod=$2 url service space
    for where in initContainers containers; do
        url=$(get "$side" "{.spec.template.spec.${where}[?(@.name==\"usher\")].env[?(@.name==\"USHER_PEER_URL\")].value}")
        [ -z "$url" ] || break
    done
    if [ -n "$url" ]; then
        url=${url#*://} url=${url%%:*}
        space=$(get "$side" '{.metadata.namespace}')
        url=${url//\$(POD_NAMESPACE)/$space}
        say "${url//\$(POD_NAME)/$pod}"
        return
    fi
    service=$(get "$side" '{.spec.serviceName}') space=$(get "$side" '{.metadata.namespace}')
    say "$pod.$service $pod.$service.$space $pod.$service.$space.svc $pod.$service.$space.svc.cluster.local"
}

# What leads there from outside: the Service of its own that the pod has, else the pod itself, whose address goes with it.
service_address_of() { # SIDE POD
    "$1" get service "$2" --ignore-not-found -o 'jsonpath={.status.loadBalancer.ingress[0].ip}' 2>/dev/null
}
address_of() { # SIDE POD
    local address
    address=$(service_address_of "$1" "$2")
    [ -n "$address" ] || address=$("$1" get pod "$2" --ignore-not-found -o 'jsonpath={.status.podIP}')
    printf %s "$address"
}

hosts_command() {
    local side other number name address names replicas
    check_move_flags
    for side in old new; do
        other=new
        [ "$side" = old ] || other=old
        replicas=$(get "$side" '{.spec.replicas}') || fail "the $side side cannot be read: kubectl says why"
        [ -n "$replicas" ] || {
            say "# The $side side has no StatefulSet $(set_of "$side") yet: ask again when it is installed."
            continue
        }
        [ "$replicas" -gt 0 ] || replicas=${members:-3}
        say "# The $side side's pods, for those of the $other side:"
        say "hostAliases:"
        for ((number = 0; number < replicas; number++)); do
            name="$(set_of "$side")-$number"
            address=$(address_of "$side" "$name") names=$(names_of "$side" "$name")
            say "  - {ip: ${address:-ADDRESS}, hostnames: [${names// /, }]}"
        done
        [ -n "$(service_address_of "$side" "$name")" ] ||
            say "# These are the pods' own addresses: a pod that is restarted gets another. A Service for each keeps them (charts/etcd: service.perPod)."
        say "# The same for CoreDNS of the $other side:"
        say "# hosts {"
        for ((number = 0; number < replicas; number++)); do
            name="$(set_of "$side")-$number"
            say "#     $(address_of "$side" "$name") $(names_of "$side" "$name")"
        done
        say "#     fallthrough"
        say "# }"
    done
}
