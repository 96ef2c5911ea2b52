# The signal that starts a target with join.waitForMigration. Its pods mount a ConfigMap that only `migrate` creates, so the kubelet starts none of
# their containers before. No rendering of the chart contains that ConfigMap, so neither a rollback nor a sync removes it.

signal_of() { statefulset_field "$1" '{.spec.template.spec.volumes[?(@.name=="migration-signal")].configMap.name}'; } # SITE: nothing if it has none

# Prints "POD/CONTAINER-IDS" for each pod of the site. A pod without an ID has never started.
pods_with_container_ids() { # SITE
    local found
    found=$(kubectl_at "$1" get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.name}/{.status.initContainerStatuses[*].containerID}{"\n"}{end}') || return
    sed -n "s|^$(set_of "$1")/||p" <<<"$found"
}

# Returns 0 if all pods of the site wait for the signal, 1 if they do not, and 2 if that is unknown.
waits_for_signal() { # SITE
    local name found
    name=$(signal_of "$1") || return 2
    [ -n "$name" ] || return 1
    found=$(object_uid "$1" configmap "$name") || return 2
    [ -z "$found" ] || return 1
    found=$(pods_with_container_ids "$1") || return 2
    ! grep -q '/.' <<<"$found"
}

# Like replica_counts, but pods that wait for the signal do not count.
started_counts() { # SITE
    local counts
    counts=$(replica_counts "$1") || exit
    waits_for_signal "$1"
    case $? in
        0) printf '0:%s' "${counts#*:}" ;;
        1) printf %s "$counts" ;;
        *) fail "cannot read whether the pods of $(set_of "$1") in context $(context_of "$1") wait for the migration; see kubectl's error above." ;;
    esac
}

# Kubernetes deletes the signal when both of its owners are gone: the StatefulSet and the set record. So a reinstalled release resumes, and a new
# release of that name waits again.
signal_manifest() { # SITE NAME
    local record uid owners
    owners=$(statefulset_field "$1" 'apiVersion: apps/v1, kind: StatefulSet, name: "{.metadata.name}", uid: "{.metadata.uid}"') || return
    record=$(statefulset_field "$1" '{.spec.template.spec.initContainers[*].env[?(@.name=="USHER_SET_RECORD")].value}') || return
    record=${record##*configmap:}
    if [ -n "$record" ]; then
        uid=$(object_uid "$1" configmap "$record") || return
        [ -z "$uid" ] || owners="$owners}, {apiVersion: v1, kind: ConfigMap, name: \"$record\", uid: \"$uid\""
    fi
    cat <<TEXT
{apiVersion: v1, kind: ConfigMap, metadata: {name: "$2", ownerReferences: [{$owners}]},
 data: {note: "The pods of $(set_of "$1") cannot start without this ConfigMap while their values set join.waitForMigration."}}
TEXT
}

# The waiting pods are replaced first, because they may have an outdated template, and because the kubelet retries their mount only every two minutes.
give_signal() { # SITE
    local name found waiting
    name=$(signal_of "$1") || return
    [ -n "$name" ] || return 0
    found=$(object_uid "$1" configmap "$name") || return
    [ -z "$found" ] || return 0
    say "  $(printed_kubectl "$1" create configmap "$name")"
    [ -z "$dry" ] || return 0
    found=$(pods_with_container_ids "$1") || return
    waiting=$(sed -n 's|/$||p' <<<"$found")
    # shellcheck disable=SC2086 # one word for each pod
    [ -z "$waiting" ] || kubectl_at "$1" delete pod $waiting --ignore-not-found --wait=false >/dev/null || return
    found=$(signal_manifest "$1" "$name") && kubectl_at "$1" create -f - <<<"$found" >/dev/null
}

# For the site that has lost its members. If a sync scales it up again, its pods wait instead of joining.
withdraw_signal() { # SITE
    local name found
    name=$(signal_of "$1") || return
    if [ -z "$name" ]; then
        # A detached site keeps the signal of an earlier migration. Most sources have none, so they need no access to ConfigMaps.
        name=$(set_of "$1")-may-start
        found=$(object_uid "$1" configmap "$name" 2>&1) || { [[ $found == *Forbidden* ]]; return; }
        [ -n "$found" ] || return 0
    fi
    kubectl_at "$1" delete configmap "$name" --ignore-not-found >/dev/null
}

# Warns if the target's release has a revision with fewer replicas than it is about to run.
warn_of_smaller_revision() { # REPLICAS
    local rendered
    rendered=$(statefulset_field target '{.metadata.annotations.etcd-usher\.io/replica-count}') && [[ $rendered =~ ^[0-9]+$ ]] || return 0
    [ -n "$(signal_of target)" ] || rendered=$(statefulset_field target '{.spec.replicas}')
    [ "${rendered:-$1}" -lt "$1" ] || return 0
    warn "WARNING: the release of $to_set was rendered with $rendered replicas. A \`helm rollback\` to that revision, or a sync of those values, would" \
        "scale it back to $rendered. To prevent that, install it with join.waitForMigration=true and replicaCount=$1 (docs/migration-details.md)."
}
