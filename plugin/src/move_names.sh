# Keeps the DNS names of both sites current while `move` runs, and warns when it exits in the middle of a migration.
names_keeper='' # the PID of the background process that updates them

keep_names() {
    [ "$from" != "$to" ] && [ -z "$dry" ] || return 0
    { source_service=$(read_service source "$from_set") && target_service=$(read_service target "$to_set"); } 2>/dev/null || return 0 # the next step reports it
    progress "publishing the DNS names of the source and the target"
    renew
    [ $? -ne 4 ] || return 0
    owner=$$
    keep_renewing >/dev/null 2>&1 7>&- 8>&- 9>&- &
    names_keeper=$!
    at_exit leave_names
    progress "asking the agent for the next step"
}

# With peer TLS, etcd accepts a connection only if its address resolves to a name in the certificate. So a new pod is published at once.
refresh_names() { [ -z "$names_keeper" ] || renew >/dev/null 2>&1; }

forget_names() { # [--remove]: stops the updates; --remove also deletes the names
    [ -n "$names_keeper" ] || return 0
    kill "$names_keeper" 2>/dev/null
    wait "$names_keeper" 2>/dev/null
    names_keeper=''
    [ "${1:-}" != --remove ] || { remove_names target "$from_set" && remove_names source "$to_set"; }
}

record_warning_event() { # SITE MESSAGE
    local target now
    target=$(statefulset_field "$1" 'name: "{.metadata.name}", namespace: "{.metadata.namespace}", uid: "{.metadata.uid}"') || return
    now=$(date -u +%Y-%m-%dT%H:%M:%SZ)
    kubectl_at "$1" create -f - >/dev/null <<TEXT
{apiVersion: v1, kind: Event, metadata: {generateName: $(set_of "$1").}, type: Warning, reason: MigrationNamesUnmaintained, source: {component: kubectl-usher},
 involvedObject: {apiVersion: apps/v1, kind: StatefulSet, $target}, firstTimestamp: "$now", lastTimestamp: "$now", count: 1, message: $(quoted "$2")}
TEXT
}

leave_names() {
    local warning site
    [ -n "$names_keeper" ] || return 0
    forget_names
    [ -n "$both_sites_run" ] || return 0
    progress "updating the DNS names before exiting"
    renew >/dev/null 2>&1
    warning=$({ unmaintained_names source; unmaintained_names target; } | sort -r | sed -n 1p)
    [ -n "$warning" ] || return 0
    say "WARNING: $warning" >&2
    say "  To keep them current, run this on a machine that stays on: $(command_for_sites names) --keep" >&2
    say "  To make them permanent, give each pod a load balancer: docs/migrate-between-clusters.md" >&2
    for site in source target; do
        record_warning_event "$site" "$warning" 2>/dev/null || warn "cannot record this warning as an event in context $(context_of "$site")"
    done
}

# Fails, with advice, if the target cannot reach the source's addresses, in which case DNS names cannot help.
addresses_reach() {
    local urls answer
    [ -n "$names_keeper" ] || return 0
    urls=$(addresses source "${source_service#*/}" "$from_set" | awk '!seen[$1]++ { print "http://" ($2 ~ /:/ ? "[" $2 "]" : $2) ":2380" }' | paste -sd, -)
    call_preflight --reach="$urls" >/dev/null 2>&1
    json_items "$answer" findings | grep -x silent >/dev/null || return 0
    say "  The pods in context $to cannot reach the source at $urls."
    say "  Allow that traffic in your routes, firewalls and NetworkPolicies, or give each pod its own Service."
    say "  These commands create internal load balancers on AWS, Azure, Google Cloud and Yandex Cloud."
    say "  WARNING: other providers may give them PUBLIC addresses, which exposes etcd. Read the manifests before you apply them."
    say "    $(command_for_sites names) --services source | $(printed_kubectl source apply -f -)"
    say "    $(command_for_sites names) --services target | $(printed_kubectl target apply -f -)"
    return 1
}
