# Publishes the members of each site in the other site's DNS, with a headless Service without a selector, an EndpointSlice
# for CoreDNS, and Endpoints for kube-dns.
# It changes and removes only objects that carry its label.
label='etcd-usher.io/names-of' # its value is the StatefulSet whose pods are published
owner='' source_service='' target_service=''

# --- selecting the StatefulSets ---
# A target that was installed with `kubectl usher values` names its source in an annotation.
detect_sets() {
    local name follows found='' count=0
    [ -n "$from_named" ] || from_set=''
    if [ -z "$to_named" ]; then
        to_set=''
        while read -r name follows; do
            [ -n "$follows" ] || continue
            [ "${from_set:-$follows}" = "$follows" ] || continue
            count=$((count + 1)) found="$found${found:+, }$name" to_set=$name
        done <<<"$(kubectl_target get statefulsets -o 'jsonpath={range .items[*]}{.metadata.name} {.metadata.annotations.etcd-usher\.io/from-set}{"\n"}{end}' 2>/dev/null)"
        [ "$count" -le 1 ] || fail "several StatefulSets in context $to are migration targets: select one with --to-set ($found)" 3
        to_set=${to_set:-etcd}
    fi
    [ -n "$from_set" ] || from_set=$(kubectl_target get statefulset "$to_set" --ignore-not-found -o 'jsonpath={.metadata.annotations.etcd-usher\.io/from-set}' 2>/dev/null)
    from_set=${from_set:-etcd}
}

read_service() { # SITE SET: prints NAMESPACE/SERVICE
    local found
    found=$(kubectl_at "$1" get statefulset "$2" --ignore-not-found -o 'jsonpath={.metadata.namespace}/{.spec.serviceName}') || fail "cannot read the StatefulSet $2 in context $(context_of "$1"); see kubectl's error above"
    [ -n "$found" ] || fail "there is no StatefulSet $2 in context $(context_of "$1")" 3
    printf %s "$found"
}

# --- publishing the names of one site in the other ---
# Other users read this command, so it has none of this user's kubectl flags.
refresh_line() {
    local kubectl_flags=()
    command_for_sites names
}

name_objects() { # NAMESPACE SERVICE SET ADDRESSES
    local pod address list='' type=IPv4
    case $4 in *:*) type=IPv6 ;; esac
    while read -r pod address _; do
        [ -z "$pod" ] || list="$list${list:+, }{addresses: [\"$address\"], hostname: \"$pod\", conditions: {ready: true}}"
    done <<<"$4"
    cat <<TEXT
apiVersion: v1
kind: Service
metadata:
  name: $2
  namespace: $1
  labels: {$label: $3}
  annotations: {etcd-usher.io/addresses: "$(cut -d' ' -f3 <<<"$4" | sort -r | sed -n 1p)", etcd-usher.io/refresh: $(quoted "$(refresh_line)")}
spec: {clusterIP: None, ports: [{name: client, port: 2379}, {name: peer, port: 2380}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: $2-usher, namespace: $1, labels: {$label: $3, kubernetes.io/service-name: $2, endpointslice.kubernetes.io/managed-by: kubectl-usher}}
addressType: $type
ports: [{name: client, port: 2379, protocol: TCP}, {name: peer, port: 2380, protocol: TCP}]
endpoints: [$list]
TEXT
}

# kube-dns reads only Endpoints. Kubernetes must not mirror them into a second EndpointSlice.
endpoints_object() { # NAMESPACE SERVICE SET ADDRESSES
    local pod address list=''
    while read -r pod address _; do
        [ -z "$pod" ] || list="$list${list:+, }{ip: \"$address\", hostname: \"$pod\"}"
    done <<<"$4"
    [ -z "$list" ] || list="{addresses: [$list], ports: [{name: client, port: 2379}, {name: peer, port: 2380}]}"
    cat <<TEXT
apiVersion: v1
kind: Endpoints
metadata: {name: $2, namespace: $1, labels: {$label: $3, endpointslice.kubernetes.io/skip-mirror: "true"}}
subsets: [$list]
TEXT
}

# CoreDNS does not need the Endpoints, so a failure there is only a warning. kubectl's warning that they are deprecated is dropped.
apply_names() { # SITE NAMESPACE SERVICE SET ADDRESSES
    local site=$1 error
    shift
    name_objects "$@" | kubectl_in_context "$site" apply -f - >/dev/null ||
        { last_error="cannot publish the DNS names in context $(context_of "$site"); see kubectl's error above. \`kubectl usher names --help\` lists the required permissions"; warn "$last_error"; return 1; }
    error=$(endpoints_object "$@" | kubectl_in_context "$site" apply -f - 2>&1 >/dev/null) ||
        warn "the DNS names in context $(context_of "$site") work with CoreDNS, but not with kube-dns, because Endpoints cannot be written: $(tail -n 1 <<<"$error" | plain)"
}

# Prints the owner of a Service: "ours" if it is absent or this plugin created it; "same" if it is the pods' own
# Service, because both contexts refer to one cluster; otherwise "foreign".
service_owner() { # SITE NAMESPACE SERVICE OTHER-SITE OTHER-NAMESPACE
    local found
    found=$(kubectl_in_context "$1" -n "$2" get service "$3" --ignore-not-found -o 'jsonpath={.metadata.labels.etcd-usher\.io/names-of}/{.metadata.uid}') || return
    case $found in
        '' | ?*/*) say ours ;;
        "/$(kubectl_in_context "$4" -n "$5" get service "$3" --ignore-not-found -o 'jsonpath={.metadata.uid}')") say same ;;
        *) say foreign ;;
    esac
}

# Publishes the pods of OTHER on SITE: in the namespace of their fully qualified names, and, for short names, in the
# namespace of the pods that resolve them.
publish_names() { # SITE ITS-NAMESPACE OTHER SET NAMESPACE/SERVICE ADDRESSES
    local site=$1 here=$2 other=$3 set=$4 far=${5%%/*} service=${5#*/} space
    for space in "$far" $([ "$here" = "$far" ] || say "$here"); do
        case $(service_owner "$site" "$space" "$service" "$other" "$far") in
            ours)
                apply_names "$site" "$space" "$service" "$set" "$6" || return
                [ "$command" != names ] || say "Published $(grep -c . <<<"$6") addresses of $set in $(context_of "$site"), as the Service $space/$service."
                ;;
            same) return 0 ;;
            foreign)
                [ "$space" = "$far" ] || continue
                last_error="context $(context_of "$site") already has a Service $space/$service, so the DNS names of the members in $(context_of "$other") were not published there"
                say "$last_error. This is harmless if their URLs resolve by other means; otherwise see docs/migrate-between-clusters.md"
                return 4
                ;;
            *) return 1 ;;
        esac
    done
}

# Updates both directions, and skips a site whose pod addresses have not changed.
published_source=none published_target=none
renew() {
    local found
    found=$(addresses source "${source_service#*/}" "$from_set") || return 1
    [ "$found" = "$published_source" ] || publish_names target "${target_service%%/*}" source "$from_set" "$source_service" "$found" || return
    published_source=$found
    found=$(addresses target "${target_service#*/}" "$to_set") || return 1
    [ "$found" = "$published_target" ] || publish_names source "${source_service%%/*}" target "$to_set" "$target_service" "$found" || return
    published_target=$found
}

# kill -0 also succeeds for a zombie, so the process state is checked too.
owner_is_there() { [ -z "$owner" ] || { kill -0 "$owner" && [[ $(ps -o stat= -p "$owner") != Z* ]]; } 2>/dev/null; }

keep_renewing() {
    local status last=0
    trap 'exit 0' TERM INT # runs between commands, so no update can follow a --remove
    while owner_is_there; do
        renew 2>/dev/null
        status=$?
        case $last/$status in
            */4) exit 4 ;;
            0/[!0]*) warn "cannot update the DNS names; retrying. To see the cause, run: $(command_for_sites names)" ;;
            [!0]*/0) say "The DNS names are current again." ;;
        esac
        last=$status
        sleep 2 &
        wait $!
    done
}

space_of() { # SITE: prints its namespace, even if its StatefulSet was deleted
    local space=$from_space
    [ "$1" = source ] || space=$to_space
    space=${space:-$(kubectl config view --minify --context "$(context_of "$1")" -o 'jsonpath={..namespace}')}
    say "${space:-default}"
}
remove_names() { # SITE [SET]: deletes the names published for SET, or for all StatefulSets
    local space
    for space in $(printf '%s\n' "$(space_of source)" "$(space_of target)" | sort -u); do
        kubectl_in_context "$1" -n "$space" delete endpointslices,services -l "$label${2:+=$2}" --ignore-not-found >/dev/null || return
        kubectl_in_context "$1" -n "$space" delete endpoints -l "$label${2:+=$2}" --ignore-not-found >/dev/null 2>&1 || : # Kubernetes also deletes them with their Service
    done
}
