# When the old restore method (fallback.sh) refuses. Agents of the first release check almost nothing themselves, and whatever the plugin
# cannot observe counts as unsafe.
situation='' # "CLUSTER-ID/quorum" or "CLUSTER-ID/outage", as check_old_cluster found it
was_referred='' # a newer agent was asked first, and its only objection was the old agent

refuse_old_method() { fail "the old restore method is refused: $1. Nothing was changed." 3; } # CAUSE

# Each of these conditions would lose volumes, restore the wrong snapshot, or keep the pods from starting again.
refuse_unsafe_settings() {
    local policy partition bootstrap cause=''
    { policy=$(statefulset_field target '{.spec.persistentVolumeClaimRetentionPolicy.whenScaled}') && partition=$(statefulset_field target '{.spec.updateStrategy.rollingUpdate.partition}') &&
        bootstrap=$(of_usher 'env[?(@.name=="USHER_BOOTSTRAP")].value'); } || fail "cannot read the StatefulSet $to_set; see kubectl's error above"
    [ "$policy" != Delete ] || cause='scaling to 0 would delete all volumes. Set persistentVolumeClaimRetentionPolicy.whenScaled to Retain'
    [ "${partition:-0}" -eq 0 ] || cause='the first pod would keep its old settings. Set updateStrategy.rollingUpdate.partition to 0'
    [ "$bootstrap" != never ] || cause='no pod may bootstrap a cluster. Set USHER_BOOTSTRAP to record'
    [ -z "$(of_usher 'env[?(@.name=="USHER_EXPECT_CLUSTER_ID")].value')" ] || cause='the new cluster would be refused. Remove USHER_EXPECT_CLUSTER_ID'
    [ -z "$cause" ] || refuse_old_method "$cause, or upgrade etcd-usher"
    ! has_migrated_away || refuse_old_method "the members of $to_set have migrated away, so it would create a second cluster. Run the command at the target"
    ! is_gone "$(first_pod)" || refuse_old_method "it bootstraps in $(first_pod), which --gone excludes. Start that pod, with a new volume if its own is lost, and remove it from --gone"
}

# Prints the volume whose mount contains DIRECTORY; nothing if there is none.
volume_at() { # DIRECTORY
    local where paths=''
    for where in initContainers containers; do
        paths="$paths{range .spec.template.spec.${where}[?(@.name==\"usher\")].volumeMounts[*]}{.name} {.mountPath}{\"\\n\"}{end}"
    done
    statefulset_field target "$paths" | directory=$1/ awk '
        { sub(/\/*$/, "/", $2) }
        index(ENVIRON["directory"], $2) == 1 && length($2) > longest { longest = length($2); name = $1 }
        END { print name }'
}

# An emptyDir, a generic ephemeral volume and an inline CSI volume are deleted with their pod.
refuse_temporary_volumes() {
    local lasting temporary data wal directory volume volumes=.spec.template.spec.volumes
    { lasting=$(statefulset_field target "{.spec.volumeClaimTemplates[*].metadata.name} {${volumes}[?(@.persistentVolumeClaim)].name} {${volumes}[?(@.hostPath)].name}") &&
        temporary=$(statefulset_field target "{${volumes}[?(@.emptyDir)].name}{${volumes}[?(@.ephemeral)].name}{${volumes}[?(@.csi)].name}"); } ||
        fail "cannot read the StatefulSet $to_set; see kubectl's error above"
    [[ -z ${lasting// /} || -n $temporary ]] || return 0
    data=$(of_usher 'env[?(@.name=="USHER_DATA_DIR")].value') wal=$(of_usher 'env[?(@.name=="USHER_WAL_DIR")].value')
    data=${data:-$(of_usher 'env[?(@.name=="ETCD_DATA_DIR")].value')} wal=${wal:-$(of_usher 'env[?(@.name=="ETCD_WAL_DIR")].value')}
    for directory in "${data:-/var/lib/etcd}" ${wal:+"$wal"}; do
        volume=$(volume_at "$directory")
        [[ -n $volume && " $lasting " == *" $volume "* ]] ||
            refuse_old_method "scaling to 0 would delete the data, because $directory is not on a persistent volume${volume:+ (the volume \"$volume\" ends with its pod)}. Upgrade etcd-usher one pod at a time, which needs a quorum, or restore into a new StatefulSet with restore.from"
    done
}

# Sets `source_digest`. A second run would discard the writes since the first, and replace the archives of the original data.
refuse_repetition() { # CLUSTER-ID
    local last
    source_digest=$(if [ -f "$what" ]; then tail -c 32 "$what"; else say "$what"; fi | sha256 | cut -c-16)
    last=$(statefulset_field target '{.metadata.annotations.etcd-usher\.io/restored}') || fail "cannot read the StatefulSet $to_set; see kubectl's error above"
    [[ -n $again || -z $1 || $last != */$source_digest || $last == $1/* ]] ||
        refuse_old_method "$to_set was already restored from $what. To discard the writes since then and restore it a second time, add --again"
}

# Reads the agent's status. Prints "quorum" if a linearizable read succeeds, and the ID of each member whose etcd runs.
signs_of_life() {
    query_json object '
        if (!("ready_checks.#" in json)) exit 1
        for (n = 0; n < json["ready_checks.#"] + 0; n++)
            if (json["ready_checks." n ".name"] == "quorum-read" && json["ready_checks." n ".ok"] == "true") print "quorum"
        for (n = 0; n < json["cluster.members.#"] + 0; n++) {
            at = "cluster.members." n "."
            if (json[at "is_healthy"] != "true" && json[at "has_no_quorum"] != "true") continue
            if (json[at "id"] == "") exit 1
            print json[at "id"]
        }'
}

# Asks every pod, and sets `situation`. Leaves `old_pod` selected.
check_old_cluster() {
    local name names status sign signs='' recorded found=outage
    progress "checking the members of $to_set"
    names=$(usable_pods) || fail "cannot list the pods in $(namespace_text). $state"
    for name in $names; do
        enter "$name" || refuse_old_method "$name does not respond, and may hold newer data or keep running. Start it. To continue without that pod and its data, add --gone=${gone:+$gone,}$name"
        [ -n "$was_referred" ] || is_first_release || refuse_old_method "$name may run a newer etcd-usher, which has not checked this $command. Run the command again"
        # An init container has no status, and its etcd does not run. The agent's exit code only repeats what the status says.
        status=$(within_seconds 20 usher status --output=json 2>/dev/null)
        signs="$signs $(signs_of_life <<<"$status")" || [ "$container" = usher-init ] ||
            refuse_old_method "the status of $name cannot be read, so it is unknown which members still run. Run the command again. To continue without that pod and its data, add --gone=${gone:+$gone,}$name"
    done
    recorded=$(kubectl_target get configmap "$record" -o 'jsonpath={.data}') || fail "cannot read the set record $record; see kubectl's error above"
    for sign in $signs; do
        [ "$sign" != quorum ] || { found=quorum; continue; }
        [[ $recorded == *"$sign"* ]] ||
            refuse_old_method "the member $sign is running and is not recorded as a pod of $to_set, so the old cluster could continue beside the new one. Stop the members at the other sites first"
    done
    situation=$(record_field cluster-id)/$found
    enter "$old_pod" || fail "cannot run a command in $old_pod. $state" 3
    [[ $command == rescue || $found == quorum || -n $allow_older || $(ask_for_newest) == *'no volume with data was heard of'* ]] ||
        refuse_old_method "the cluster has no quorum, and a volume may hold newer data than the snapshot. To restore the newest volume, run \`$(own_set_command rescue)\`. To restore the snapshot anyway, add --allow-older"
}
