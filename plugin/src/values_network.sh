# The NetworkPolicies of a migration, for `kubectl usher values`. Each site has to admit the members and agents of the other.
peer_cidrs='' source_peers=''
rules='' # of the source's policy, if it is that of charts/etcd

check_peer_cidrs() {
    local cidr='[0-9a-fA-F.:]+/[0-9]{1,3}'
    [[ -z $peer_cidrs || $peer_cidrs =~ ^$cidr(,$cidr)*$ ]] || usage_error "--peer-cidrs takes address ranges separated by commas, such as 10.0.0.0/16,10.1.0.0/16."
}

# Prints the NetworkPolicy peers that match the other site: its pods within one Kubernetes cluster, otherwise address ranges.
other_site_peers() { # ITS-NAMESPACE
    local cidr list=''
    for cidr in ${peer_cidrs//,/ }; do list="$list${list:+,}{\"ipBlock\":{\"cidr\":\"$cidr\"}}"; done
    [ "$to" != "$from" ] || list="$list${list:+,}$(etcd_pods_in "$1")"
    printf %s "$list"
}
etcd_pods_in() { # NAMESPACE
    printf '{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"%s"}},"podSelector":{"matchLabels":{"app.kubernetes.io/component":"etcd"}}}' "$1"
}

# Policies add up, so a second one opens the source without an upgrade of its release.
open_source_command() { # POD-SELECTOR PORTS
    local port ports='' policy
    for port in $2; do ports="$ports${ports:+,}{\"port\":$port}"; done
    policy=$(printf '{"apiVersion":"networking.k8s.io/v1","kind":"NetworkPolicy","metadata":{"name":"%s"},"spec":{"podSelector":%s,"ingress":[{"from":[%s],"ports":[%s]}]}}' \
        "$set-migration" "$1" "$(other_site_peers "${to_space:-$space}")" "$ports")
    say "echo $(shell_words "$policy") | $(printed_source_kubectl) apply -f -"
}

policy_rule() { sed -n "$1s/.*|from=//p" <<<"$rules"; } # LINE

# Sets `rules` and `source_peers`.
open_network_policies() {
    local found selector
    found=$(kubectl_source get networkpolicy "$set" --ignore-not-found -o 'jsonpath={.spec.podSelector}{"\n"}{range .spec.ingress[*]}{.ports[*].port}|from={.from}{"\n"}{end}' 2>/dev/null) ||
        { lacks "networkPolicy: cannot read the source's NetworkPolicies. If it has one, allow the target's pods on the client, peer and agent ports"; return; }
    [ -n "$found" ] || return 0
    case $is_chart/$(grep -c '|from=' <<<"$found") in
        yes/[34]) selector=$(sed -n 1p <<<"$found") rules=$(sed 1d <<<"$found") ;;
        *) lacks "networkPolicy: the source has the NetworkPolicy $set. Allow the target's pods on the client, peer and agent ports, and set networkPolicy for the target"; return ;;
    esac
    source_peers=$(other_site_peers "$space")
    if [ -n "$source_peers" ]; then
        to_run "before you migrate, let the target's pods through the source's NetworkPolicy" "$(open_source_command "$selector" "$(sed -n '1s/|.*//p' <<<"$rules")")"
        [ -z "$peer_cidrs" ] || say "# With Cilium, ipBlock matches no node by default, which can block load balancers: see docs/plugin.md#networkpolicies-under-cilium"
        say "# After the migration, run: $(printed_source_kubectl) delete networkpolicy $set-migration"
    else
        lacks "networkPolicy: the source and the target must admit each other's pods. Run this again with --peer-cidrs, or with --to $from within one Kubernetes cluster"
    fi
    shares_namespace || [ -z "$(policy_rule 2)" ] || [[ $to == "$from" && ${#values_files[@]} -gt 0 ]] ||
        lacks "networkPolicy.clientFrom: add the clients that stay in the source's namespace or Kubernetes cluster. Otherwise the target refuses them"
}

# The rules of charts/etcd are, in this order: its own pods, clientFrom, peerFrom if that is set, and metricsFrom.
network_policy() {
    local found count
    count=$(grep -c . <<<"$rules") || return 0
    say "networkPolicy:"
    say "  enabled: true"
    found=$(policy_rule 2)
    [ -z "$found" ] || say "  clientFrom: $found"
    [ "$count" -eq 3 ] || say "  peerFrom: $(policy_rule 3)"
    found=$(policy_rule "$count")
    [ -z "$found" ] || say "  metricsFrom: $found"
}
