# The addresses at which one site of a migration reaches the pods of the other.

# Prints the IPv4 addresses of a host name, or else its IPv6 addresses. DNS in Kubernetes serves only addresses for the pods of a Service.
resolve_host() { # HOST
    local found
    case $1 in -* | *[!A-Za-z0-9.-]*) return 1 ;; esac
    found=$({
        getent ahosts "$1" | awk '{ print $1 }'
        dscacheutil -q host -a name "$1" | awk '/^ip(v6)?_address:/ { print $2 }' # macOS
    } 2>/dev/null | sort -u)
    grep -E '^[0-9.]+$' <<<"$found" || grep -E '^[0-9a-f:]+$' <<<"$found"
}

# Prints "POD ADDRESS KIND", sorted. A load balancer with the name of a pod is preferred: KIND is "fixed" for its IP address, and "hostname" for
# each address of its host name. Otherwise KIND is "pod". A terminating pod is listed until its successor has an address.
addresses() { # SITE SERVICE SET
    local found name address kind resolved
    found=$(kubectl_at "$1" get pods,services -o 'jsonpath={range .items[*]}{.kind}|{.metadata.name}|{.spec.subdomain}|{.spec.hostname}|{.status.phase}|{.status.podIP}|{.metadata.deletionTimestamp}|{.status.loadBalancer.ingress[0].ip}|{.status.loadBalancer.ingress[0].hostname}{"\n"}{end}') || return
    awk -F'|' -v service="$2" -v set="$3" '
        $1 == "Service" && $8 $9 != "" && $2 ~ "^" set "-[0-9]+$" { balancer[$2] = $8 != "" ? $8 " fixed" : $9 " hostname" }
        $1 == "Pod" && $3 == service && $6 != "" && $5 != "Succeeded" && $5 != "Failed" && ($7 == "" || !($4 in own)) { own[$4] = $6 }
        END { for (pod in balancer) print pod, balancer[pod]; for (pod in own) if (!(pod in balancer)) print pod, own[pod], "pod" }' <<<"$found" | sort |
        while read -r name address kind; do
            resolved=$address
            [ "$kind" != hostname ] || resolved=$(resolve_host "$address") ||
                fail "the load balancer of $name in $(context_of "$1") has the host name $(plain <<<"$address"), which does not resolve on this machine. A new load balancer can take a few minutes to appear in DNS"
            for address in $resolved; do say "$name $address $kind"; done
        done
}

# Prints a warning if names that this plugin published on SITE can become stale.
unmaintained_names() { # SITE
    local kind refresh
    read -r kind refresh <<<"$(kubectl_at "$1" get services -l "$label" --request-timeout=10s \
        -o 'jsonpath={range .items[*]}{.metadata.annotations.etcd-usher\.io/addresses} {.metadata.annotations.etcd-usher\.io/refresh}{"\n"}{end}' 2>/dev/null </dev/null | sort -r | plain)"
    case $kind in
        pod) say "the DNS names of this migration point to pod addresses, and only a running \`kubectl usher migrate\` or \`names --keep\` updates them." \
            "A pod that restarts becomes unreachable from the other site, and after a few restarts the cluster loses its quorum. After any restart, run: $refresh" ;;
        hostname) say "the DNS names of this migration hold copies of the load balancers' addresses, and only a running \`kubectl usher migrate\` or" \
            "\`names --keep\` updates them. If those addresses change (AWS Network Load Balancers keep theirs), run: $refresh" ;;
    esac
}

# Prints a load balancer for each pod of a site. The target gets as many as the source has, unless it is larger.
pod_services() { # SITE
    local set count number start
    set=$(set_of "$1")
    { count=$({ statefulset_field source '{.spec.replicas}{"\n"}' && statefulset_field "$1" '{.spec.replicas}{"\n"}'; } | sort -n | tail -n 1) && start=$(statefulset_field "$1" '{.spec.ordinals.start}'); } ||
        fail "cannot read the StatefulSets; see kubectl's error above"
    warn "WARNING: these Services expose etcd. They are internal on AWS, Azure, Google Cloud and Yandex Cloud, and may be PUBLIC elsewhere"
    say "# WARNING: with another provider, add its annotation for internal load balancers or spec.loadBalancerSourceRanges."
    say "# After the migration: $(printed_kubectl "$1" delete services -l "etcd-usher.io/exposes=$set")"
    for ((number = ${start:-0}; number < ${start:-0} + count; number++)); do
        cat <<TEXT
---
apiVersion: v1
kind: Service
metadata:
  name: $set-$number
  labels: {etcd-usher.io/exposes: $set}
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
    networking.gke.io/load-balancer-type: Internal
    yandex.cloud/load-balancer-type: internal
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: $set-$number}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}, {name: usher, port: 2383}]
TEXT
    done
}
