# `kubectl usher inject --check`: compares the manifests with the running cluster, before it has an agent.
checked_set='' check_status=0

check_before_injection() {
    local namespace=$to_space
    [ -z "$output" ] || usage_error "--check prints no manifests, so it takes no --output."
    if [ -n "$snapshot_file" ]; then
        check_snapshot_file "$snapshot_file"
        [ ! -e "$snapshot_file" ] || usage_error "$snapshot_file exists. Choose another file for --snapshot."
    fi
    evaluate_rules check
    result_field output >"$scratch/sets"
    [ -s "$scratch/sets" ] || fail "$(result_field notes | plain). Use \`kubectl usher status\`." 3
    [ -z "$snapshot_file" ] || [ "$(wc -l <"$scratch/sets")" -eq 1 ] || usage_error "--snapshot is for one StatefulSet: select it with --set."
    to=$(current_context) || exit
    while IFS= read -r checked_set; do
        to_set=$(set_field name) to_space=$(set_field namespace)
        [ -z "$namespace" ] || [ "${to_space:=$namespace}" = "$namespace" ] || usage_error "the manifest of $to_set has the namespace $to_space, not $namespace."
        check_set </dev/null
    done <"$scratch/sets"
    [ "$check_status" -eq 0 ] || fail "do not add the agent yet. $state" "$check_status"
    say "The agent can be added."
}

set_field() { json_field "$checked_set" "$1"; } # NAME

report_check() { # ok|warn|stop WORD...
    printf '  %-4s  %s\n' "$1" "${*:2}" | plain
    [ "$1" != stop ] || check_status=3
}

check_set() {
    local live replicas
    progress "reading the StatefulSet $to_set"
    live=$(kubectl_target get statefulset "$to_set" -o 'jsonpath={.metadata.namespace} {.spec.replicas}') ||
        fail "cannot read the StatefulSet $to_set in $(namespace_text). --check is for a cluster that runs; a new one needs no check."
    to_space=${live% *} replicas=${live#* }
    say "statefulset/$to_set in $(namespace_text):"
    report_manifest_warnings
    [ "$(set_field losesData)" != true ] || report_check stop "the rollout replaces every member. To accept that, pass --checked=ephemeral-data"
    check_kubernetes_version
    check_running_hooks
    check_data_directory "$(set_field start)" "$replicas"
    if [ "$(set_field hasReplicas)" = true ] && [ "$(set_field replicas)" != "$replicas" ]; then
        report_check stop "the manifests have $(set_field replicas) replicas, but the StatefulSet has $replicas. Set the same number in your values"
    fi
    check_claims
    start_check_pod
    check_settings
    check_location "$(set_field start)"
    check_members "$(set_field start)" "$replicas"
    [ -z "$snapshot_file" ] || [ "$check_status" -ne 0 ] || save_checked_snapshot
    delete_helper_pod
}

save_checked_snapshot() {
    progress "downloading a snapshot from $pod"
    take_snapshot "$snapshot_file" || fail "no snapshot was saved. $state" $?
    say "Saved $snapshot_file. Its checksum is correct."
}

report_manifest_warnings() {
    local index=0 text
    while text=$(set_field "warnings.$index"); do
        report_check warn "$text"
        index=$((index + 1))
    done
}

check_kubernetes_version() {
    local minor
    minor=$(json_field "$(kubectl_target get --raw /version)" minor | tr -cd 0-9)
    if [ -z "$minor" ]; then
        report_check warn "not checked: whether Kubernetes is 1.29 or later"
    elif [ "$minor" -lt 29 ]; then
        report_check stop "Kubernetes 1.$minor has no native sidecars. Upgrade it to 1.29 or later, or use the chart charts/etcd"
    fi
}

# The manifests may have lost a hook that the running pods still have.
check_running_hooks() {
    local hooks patch
    patch=$(printf '{"spec":{"template":{"spec":{"containers":[{"name":%s,"lifecycle":{"preStop":null}}]}}}}' "$(json_string "$(set_field container)")")
    hooks=$(kubectl_target get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name} {.metadata.name} {.spec.containers[*].lifecycle.preStop}{"\n"}{end}') ||
        fail "cannot list the pods in $(namespace_text). $state"
    hooks=$(awk -v set="$to_set" '$1 == set && /prestop\.sh|member[ ",]+remove/ { print $2 }' <<<"$hooks" | paste -sd' ' -)
    [ -z "$hooks" ] || report_check stop "a preStop hook may remove the member of: $hooks. Delete the hook in a separate upgrade, and wait for the rollout." \
        "The hook runs once more in that rollout, as in any other, so save a snapshot first." \
        "If the chart has no value for that, run: $(printed_kubectl target patch statefulset "$to_set" -p "$(shell_words "$patch")")"
}

# A static bootstrap gives the same IDs every time, so the agent would apply an earlier installation's record to this cluster.
# Call it only if the members of these pods respond. Otherwise the record may be all that prevents an empty bootstrap.
check_old_record() {
    local found
    found=$(kubectl_target get configmap "$to_set-usher" --ignore-not-found -o 'jsonpath={.data}') || fail "cannot read the ConfigMap $to_set-usher. $state"
    [ -n "$found" ] || return 0
    # A terminating agent counts too.
    found=$(kubectl_target get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name} {.spec.initContainers[*].name} {.spec.containers[*].name} {"\n"}{end}') ||
        fail "cannot list the pods in $(namespace_text). $state"
    grep -qE "^$to_set( .*)? usher " <<<"$found" ||
        report_check stop "an earlier agent has left its set record, which may list this cluster as replaced." \
            "Delete it: $(printed_kubectl target delete configmap "$to_set-usher")"
}

# Prints the node of a ready member that has a required anti-affinity, if there is one.
exclusive_node() {
    local fields='{.metadata.ownerReferences[0].name} {.status.conditions[?(@.type=="Ready")].status} {.spec.nodeName}'
    local rule='{.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution}'
    kubectl_target get pods -o "jsonpath={range .items[*]}$fields $rule{\"\\n\"}{end}" |
        awk -v set="$to_set" '$1 == set && $2 == "True" && NF > 3 { node = $3 } END { print node }'
}

print_check_pod() {
    local parts
    parts=$(set_field parts | decode_base64)
    print_helper_pod "$(helper_part labels)" "$(helper_part usher.volumeMounts)" "$(exclusive_node)"
}

# A pod from an interrupted run may have other settings.
start_check_pod() {
    kubectl_target delete pod "$to_set-errand" --ignore-not-found >/dev/null || fail "cannot delete the temporary pod $to_set-errand. $state"
    start_helper_pod print_check_pod
    pod=$helper_pod container=usher
}

# shellcheck disable=SC2016 # references of Kubernetes, not of the shell
for_pod() { # FIELD ORDINAL
    local text
    text=$(set_field "$1")
    text=${text//'$(POD_NAME)'/$to_set-$2} text=${text//'$(POD_INDEX)'/$2}
    say "${text//'$(POD_NAMESPACE)'/$to_space}"
}

# Sets `findings` to a line "NAME SEVERITY MEMBER,... TEXT" for each finding of a pod that joins with this ordinal.
preflight_as() { # ORDINAL
    local name value flags=()
    progress "checking the settings of $to_set-$1"
    for name in member:name peerUrl:peer-url clientUrl:client-url etcdFlags:etcd-flags; do
        value=$(for_pod "${name%:*}" "$1")
        [ -z "$value" ] || flags+=("--${name#*:}=$value")
    done
    usher preflight --output=json ${flags[@]+"${flags[@]}"} >"$scratch/findings" 2>"$scratch/preflight"
    findings=$(query_json array '
        for (n = 0; n < json["#"] + 0; n++) {
            members = "-"
            for (i = 0; i < json[n ".members.#"] + 0; i++) members = members "," json[n ".members." i]
            print json[n ".name"], json[n ".severity"], members, json[n ".sentence"] ". Seen: " json[n ".seen"] ". Next: " json[n ".fix"] " " json[n ".paste"]
        }' <"$scratch/findings") || fail "preflight returned no complete result: $(plain <"$scratch/preflight" | tail -n 5). $state"
}

# These findings are about a member that joins from another site, on this pod's volume, or check_members interprets them.
is_about_migration() { # NAME
    case $1 in
        peer-url-taken | client-url-taken | own-url-* | peer-port-silent | would-replace | other-chart | init-waits | certificate-lacks-host | way-back-not-checked) ;;
        disk-slow | fsync-* | volume-* | quota-* | timing-* | flags-differ | cluster-unproven | version-one-way | log-may-be-too-old) ;;
        *) return 1 ;;
    esac
}

seen_in() { local rest=${1#*. Seen: }; say "${rest%. Next: *}"; } # TEXT of a finding
has_preflight_finding() { grep -qE "^$1 " <<<"$findings"; } # PATTERN
members_in() { awk -v name="$1" 'name == "" || $1 == name { print $3 }' <<<"$findings" | tr , '\n' | grep -vx -- - | sort -u; } # [FINDING]
has_member() ( preflight_as "$1" && has_preflight_finding peer-url-taken ) # ORDINAL

# Preflight takes the part of the next pod, and then of each existing one. An existing pod's peer URL must be in use.
check_members() { # FIRST-ORDINAL REPLICAS
    local next=$(($1 + $2)) ordinal name severity text unmatched id
    preflight_as "$next"
    while read -r name severity _ text; do
        [ "$name" != version-lacks-learners ] || severity=stop # only a migration supports such members
        # Preflight's remedy for these is a removal, but the member may only be slow.
        case $name in voter-spared | voter-away) severity=stop text="a voter is unhealthy or slow, and the rollout restarts the others. Seen: $(seen_in "$text"). Check again when all are healthy" ;; esac
        [ "$severity" = note ] || [ -z "$name" ] || is_about_migration "$name" || report_check "$severity" "$text ($name)"
    done <<<"$findings"
    unmatched=$(members_in '')
    # The next pod's findings omit the members that already have an agent.
    if [ -z "$unmatched" ] && ! has_member "$1"; then
        report_check stop "the agent cannot read the member list. For credentials, pass --password-secret or --client-secret"
        return
    fi
    report_check ok "the agent can read the member list"
    ! has_preflight_finding 'voter-(spared|away)' || return 0
    check_authentication "$1"
    check_certificate_role
    if has_preflight_finding certificate-lacks-host; then
        report_check warn "a certificate lacks the name of the next pod, $to_set-$next. Issue one with more names before you scale up"
    elif has_preflight_finding certificate-unreadable; then
        report_check warn "not checked: whether the certificates include the name of the next pod, $to_set-$next. The temporary pod cannot read one of them"
    fi
    text=''
    for ((ordinal = $1; ordinal < next; ordinal++)); do
        preflight_as "$ordinal"
        id=$(members_in peer-url-taken)
        [ -n "$id" ] || report_check stop "found no member with the peer URL of $to_set-$ordinal, $(for_pod peerUrl "$ordinal"). Compare it with \`etcdctl member list\`"
        unmatched=$(grep -vxF "$id" <<<"$unmatched") text="$text${text:+, }$to_set-$ordinal is ${id:-missing}"
    done
    [ -z "$unmatched" ] || report_check stop "these members belong to no pod: $(paste -sd' ' - <<<"$unmatched")." \
        "They may be running under other peer URLs. Make the manifests' peer URL and replica count match \`etcdctl member list\`." \
        "Run that in $to_set-$1: if it shows other IDs, the Service's name leads to another cluster." \
        "If it lists a member at localhost or at its pod's IP address, run \`etcdctl member update ID --peer-urls=URL\` there, with that pod's URL above"
    [[ -z $unmatched && $text != *missing* ]] || return 0
    report_check ok "each pod has a member: $text"
    check_old_record
}

# Preflight reads the roles only of a user with a password. etcd sends a snapshot only to the role root.
check_certificate_role() {
    local bytes
    [ "$(set_field hasOnlyCertificate)" = true ] || return 0
    progress "checking the permissions of the agent's certificate"
    bytes=$(within_seconds 30 usher snapshot - 2>"$scratch/role" | head -c 1 | wc -c)
    if grep -q 'permission denied' "$scratch/role"; then
        report_check stop "the user of the agent's certificate lacks the role root, so scaling and backups would fail. Pass --client-secret or --password-secret"
    elif [ "$bytes" -eq 0 ]; then
        report_check warn "not checked: whether the user of the agent's certificate has the role root"
    fi
}

# The headless Service may also list the temporary pod, so one member is asked by its own URL.
check_authentication() { # ORDINAL
    local url
    [ "$(set_field enablesAuth)" = true ] || return 0
    url=$(for_pod clientUrl "$1")
    usher check-auth ${url:+"--endpoints=$url"} >/dev/null 2>&1
    case $? in
        0) ;;
        3) report_check stop "authentication is disabled, but the chart asks for it. The agent would enable it, and clients without a password would fail. To leave it disabled, pass --env=USHER_ENABLE_AUTH=false" ;;
        *) report_check warn "not checked: whether authentication is enabled. If it is disabled, the agent enables it" ;;
    esac
}
