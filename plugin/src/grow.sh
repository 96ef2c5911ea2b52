# `kubectl usher grow SIZE`. Kubernetes decides whether a claim can grow.
grown_volume=''

grow_help() {
    cat <<TEXT
usage: kubectl usher grow SIZE [-n NAMESPACE] [FLAGS]

Expands the claims of all pods, and recreates the StatefulSet with that size. No pod restarts.
Afterwards, upgrade the release with the same size. Repeat the command to resume it.

examples:
  kubectl usher grow 16Gi -n prod
  kubectl usher grow 16Gi --volume wal -n prod

flags:
  --volume NAME                the volume claim template (default: the first one)
  -y, --yes                    do not ask for confirmation

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

grow_operands() { say SIZE; }
grow_flag() { if [ "$1" = --volume ]; then grown_volume=$2; else target_flag "$@"; fi; } # FLAG VALUE

# shellcheck disable=SC2086 # one word for each claim
grow_command() {
    local size=${1:-} position template_size claims
    local patch="{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"$size\"}}}}"
    [[ $* =~ ^[0-9]+(\.[0-9]+)?[MGT]i?$ ]] || usage_error "grow takes one size with a unit of Kubernetes, such as 16Gi."
    outage_advice='If this command was interrupted, and the StatefulSet is missing, upgrade the release with the new size.'
    find_target
    find_claim_template
    kubectl_target patch pvc $claims -p "$patch" --dry-run=server >/dev/null ||
        fail "Kubernetes refuses that change. If the volumes must shrink or cannot expand, see docs/storage.md, \"Change the storage class\". $state" 3
    confirm "Grow$claims in $(namespace_text) to $size? They cannot shrink again."
    state="To resume: $(same_command)"
    kubectl_target patch pvc $claims -p "$patch" >/dev/null || fail "cannot change all claims. $state"
    await_capacity "$size" $claims
    [ "$template_size" = "$size" ] || recreate_with_size "$position" "$size"
    say "The volumes have at least $size. Now upgrade the release with that size in your values."
}

# Sets the caller's `position`, `template_size` and `claims`.
find_claim_template() {
    local found name start replicas ordinal
    found=$(statefulset_field target '{.spec.replicas} {.spec.ordinals.start}{"\n"}{range .spec.volumeClaimTemplates[*]}{.metadata.name} {.spec.resources.requests.storage}{"\n"}{end}') ||
        fail "cannot read the StatefulSet $to_set. $state"
    read -r replicas start <<<"$found"
    read -r position name template_size <<<"$(wanted=$grown_volume awk 'NR > 1 && (ENVIRON["wanted"] == "" || ENVIRON["wanted"] == $1) { print NR - 2, $0 }' <<<"$found")"
    [ -n "$name" ] || fail "the StatefulSet $to_set has no volume claim template${grown_volume:+ named $grown_volume}. $state" 3
    claims=''
    for ((ordinal = ${start:-0}; ordinal < ${start:-0} + replicas; ordinal++)); do claims="$claims $name-$to_set-$ordinal"; done
}

await_capacity() { # SIZE CLAIM...
    local claim end=$((SECONDS + 600))
    for claim in "${@:2}"; do
        progress "waiting until $claim has $1"
        until is_at_least "$(kubectl_target get pvc "$claim" -o 'jsonpath={.status.capacity.storage}')" "$1"; do
            [ "$SECONDS" -lt "$end" ] ||
                fail "$claim has not grown. If it shows FileSystemResizePending, run: $(printed_kubectl target rollout restart "statefulset/$to_set"). $state" 4
            sleep 1
        done
    done
}

# A driver may round a size up, and the API server may change its unit.
is_at_least() { # QUANTITY QUANTITY
    LC_ALL=C awk -v first="$1" -v second="$2" '
        function bytes(quantity, power) {
            power = match(quantity, /[kKMGTP]/) ? index("KMGTP", toupper(substr(quantity, RSTART, 1))) : 0
            return quantity * (quantity ~ /i$/ ? 1024 : 1000) ^ power
        }
        BEGIN { exit bytes(first) < bytes(second) }'
}

# Kubernetes cannot change a claim template. --cascade=orphan keeps the pods and their claims.
recreate_with_size() { # POSITION SIZE
    local manifest owners patch="[{\"op\":\"add\",\"path\":\"/spec/volumeClaimTemplates/$1/spec/resources/requests/storage\",\"value\":\"$2\"}]"
    progress "recreating the StatefulSet $to_set"
    kubectl_target auth can-i create statefulsets --quiet || fail "you may not create StatefulSets, so $to_set keeps its template. $state" 3
    manifest=$(kubectl_target patch statefulset "$to_set" --dry-run=client -o json --type=json -p "$patch") || fail "cannot read the StatefulSet $to_set. $state"
    owners=$(statefulset_field target '{.metadata.managedFields}') || fail "cannot read the StatefulSet $to_set. $state"
    state="If the StatefulSet is missing, no pod is recreated: upgrade the release with the new size at once. Otherwise run: $(same_command)"
    replace_statefulset "$manifest" "$owners" || case $? in
        1) fail "cannot recreate the StatefulSet $to_set. $state" ;;
        *) fail "the volumes have grown, but Helm 4 no longer owns the fields of $to_set. See docs/storage.md#conflicts" ;;
    esac
}

# The creator of an object owns all its fields, so a server-side apply could neither change nor remove them. Returns 2 if the former
# owners could not be put back. A repeated command would not know them, so Ctrl-C does not end this step.
replace_statefulset() ( # MANIFEST MANAGED-FIELDS
    trap '' INT TERM HUP
    kubectl_target replace --force --cascade=orphan --timeout=2m -f - <<<"$1" >/dev/null || return 1
    kubectl_target patch statefulset "$to_set" --request-timeout=1m --type=merge -p "{\"metadata\":{\"managedFields\":${2:-[]}}}" >/dev/null || return 2
)
