# Explains a long wait of a migration: which pod, node, name or port it is about, and how many more members may fail.
waits_for='' explain_at=0 explanation=''

quorum_text() { # QUORUM of a step
    local healthy voters tolerance
    IFS=/ read -r healthy voters tolerance <<<"$1"
    case $1 in
        unknown) ;;
        none) printf 'the agent in %s cannot reach a quorum' "$pod" ;;
        *) printf '%s of %s voters are healthy, %s more may fail' "$healthy" "$voters" "${tolerance/#0/no}" ;;
    esac
}

# Deleting a volume is only advised while a quorum holds the data, and for a pod that can join again.
explain_failed_node() { # SITE POD NODE QUORUM
    local claim
    say "The pod $2 in $(context_of "$1") is on the node $3, which is not ready. The migration continues when the node is back."
    case $4 in */*) ;; *) return ;; esac
    say "Only if the node is permanently shut down, run:"
    if [ "$1" = "$gaining" ] && [[ $(replica_counts "$1") == *:agent ]]; then
        for claim in $(statefulset_field "$1" '{.spec.volumeClaimTemplates[*].metadata.name}'); do say "  $(printed_kubectl "$1" delete pvc "$claim-$2" --wait=false)"; done
    fi
    say "  $(printed_kubectl "$1" delete node "$3")"
}

# Prints the status of the node's Ready condition, "deleted", or nothing if the node cannot be read.
node_status() { # SITE NODE
    local found
    found=$(kubectl_at "$1" get node "$2" --ignore-not-found -o 'jsonpath={.metadata.name}/{.status.conditions[?(@.type=="Ready")].status}' 2>/dev/null </dev/null) || return 0
    found=${found:-/deleted}
    say "${found#*/}"
}

# Prints a line for each pod that is not ready. Fails if one does not run at all, which explains why its member is unreachable.
explain_pods() { # SITE QUORUM
    local owner name node ready ending cause status=0
    while IFS='|' read -r owner name node ready ending cause; do
        [[ $owner == "$(set_of "$1")" && $ready/$ending != True/ ]] || continue
        case $([ -z "$node" ] || node_status "$1" "$node") in
            deleted) say "The pod $name in $(context_of "$1") was on the deleted node $node. Kubernetes replaces the pod in about a minute."; status=1; continue ;;
            False | Unknown) explain_failed_node "$1" "$name" "$node" "$2" </dev/null; status=1; continue ;;
        esac
        [ -z "$ending" ] || cause='it is terminating'
        [[ -n $node && -z $cause ]] || status=1
        say "The pod $name in $(context_of "$1")${node:+, on the node $node,} is not ready${cause:+: $cause}"
        if [ -n "$node" ] && [ -z "$cause" ]; then say "  $(printed_kubectl "$1" logs "$name" --all-containers --tail=10)"; else say "  $(printed_kubectl "$1" describe pod "$name")"; fi
    done <<<"$(kubectl_at "$1" get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}|{.metadata.name}|{.spec.nodeName}|{.status.conditions[?(@.type=="Ready")].status}|{.metadata.deletionTimestamp}|{.status.conditions[?(@.type=="PodScheduled")].message}{.status.initContainerStatuses[*].state.waiting.reason}{.status.containerStatuses[*].state.waiting.message}{"\n"}{end}')"
    return "$status"
}

explain_wait() { # REASON QUORUM
    local network is_explained=''
    explain_pods target "$2" || is_explained=yes
    explain_pods source "$2" || is_explained=yes
    if [ "$1" = order-no-quorum ]; then
        network=$(agent_limit=30 call_preflight 2>/dev/null)
    else
        network=$(within_seconds 30 usher move network 2>/dev/null)
    fi
    [ -n "$network" ] || return 0
    say "As seen from $pod:"
    say "$network" | sed 's/^/  /'
    [ -n "$is_explained" ] || say "Check that these names resolve and that their ports are open. To list the required names and addresses: $(command_for_sites hosts)"
}

# One iteration of a wait. Every 20 s it looks for the cause, and prints it if it has changed.
linger() { # REASON QUORUM TEXT
    local now quorum
    quorum=$(quorum_text "$2")
    progress "waiting: ${3%%. Next: *}${quorum:+; $quorum}"
    [ "$1" = "$waits_for" ] || waits_for=$1 explain_at=$((SECONDS + 20)) explanation=''
    if [ "$SECONDS" -ge "$explain_at" ]; then
        now=$(explain_wait "$1" "$2" | plain | sed 's/^/    /')
        [ "$now" = "$explanation" ] || [ -z "$now" ] || say "$now"
        explain_at=$((SECONDS + 20)) explanation=$now
    fi
    sleep 1
}
