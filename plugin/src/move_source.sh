# Reads the cluster ID of the StatefulSet that the user has named as the source. The target knows only the cluster of its join.endpoints.
source_cluster='' source_flag='' source_flag_pod=''

# A source without a ready pod is checked too: it looks like one whose members have all been removed.
read_source_cluster() {
    local name
    [ "$(statefulset_field source '{.spec.replicas}' 2>/dev/null)" != 0 ] || return 0
    name=$({ ready_pods source && pods_of source; } | sed -n '1{s|/.*||;p;}') || fail "cannot list the pods of the source; see kubectl's error above. $state"
    source_cluster=$({ cluster_in_record || cluster_in_pod "$name"; } 2>/dev/null </dev/null) || warn_of_unchecked_source "its cluster ID cannot be read"
}

warn_of_unchecked_source() { warn "not checked: whether $from_set runs the cluster in the target's join.endpoints, because $1."; } # CAUSE

# Sets `source_flag` for the selected agent. Fails if that agent does not respond.
choose_source_flag() {
    [[ -n $source_cluster && $source_flag_pod != "$pod" ]] || return 0
    has_capability --source-cluster
    case $? in
        0) source_flag=--source-cluster=$source_cluster ;;
        1) source_flag=''; warn_of_unchecked_source "the agent in $pod is too old" ;;
        *) answer=''; return 1 ;;
    esac
    source_flag_pod=$pod
}

# Each of these prints the ID in hexadecimal, or fails.
cluster_in_record() {
    local record
    record=$(of_usher 'env[?(@.name=="USHER_SET_RECORD")].value' source) && [[ $record == configmap:* ]] &&
        kubectl_source get configmap "${record#configmap:}" -o 'jsonpath={.data.cluster-id}' | grep -xE '[0-9a-f]+'
}

cluster_in_pod() { # POD, or nothing
    [ -n "$1" ] || return 1
    cluster_by_etcdctl "$1" || cluster_in_log "$1"
}

cluster_by_etcdctl() { # POD
    local pattern='"ClusterID" : ([1-9][0-9]*)'
    [[ $(within_seconds 20 kubectl_source exec "$1" -- etcdctl endpoint status --write-out=fields) =~ $pattern ]] && printf %x "${BASH_REMATCH[1]}"
}

cluster_in_log() { # POD
    local pattern='starting local member"[^}]*"cluster-id":"([1-9a-f][0-9a-f]*)"'
    [[ $(within_seconds 20 kubectl_source logs "$1" --limit-bytes=65536) =~ $pattern ]] && say "${BASH_REMATCH[1]}"
}
