# All that the plugin does only for agents that list no capabilities (docs/upgrades.md, Older builds). Their text no longer changes,
# so this file may read it.

# --- capabilities ---
# Returns like has_capability. A flag is recognized by a command that came with the same release.
old_agent_has() { # NAME
    local name=$1 text
    case $name in
        --for-plugin | --source-cluster) return 1 ;;
        --list | --from-cluster) name=restore ;; # a later agent without the flag rejects it by name
        --decryption-key | --new-volume | --reset-root-password | --to-revision | --to-time) name=undelete ;;
    esac
    text=$(within_seconds 20 usher "$name" --help 2>&1) && return
    [[ $text == *"etcd-usher: no such command: $name"* ]] || return 2
    return 1
}
is_first_release() { agent_lacks restore; }

# Exits if the agent's age explains why it has rejected these flags of a restore. --join got its value together with --to-revision.
refuse_newer_flags() { # FLAGS...
    local flag
    for flag in "$@"; do
        case $flag in
            --join=* | --reset-root-password) ;;
            --to-* | --decryption-key=*) flag=${flag%%=*} ;;
            *) continue ;;
        esac
        ! agent_lacks --to-revision || fail "etcd-usher in $pod is too old for $flag. Upgrade etcd-usher in all pods of $to_set first. Nothing was changed." 3
    done
}

# --- results, derived from the text ---
released_shrink_result='files are (no larger than they have to be|small)' released_verify_result='all voters hold the same keys'

prints_no_result() { # COMMAND FORMAT-FLAG
    case $1/$2 in
        */--for-plugin | remove-member/*) agent_lacks --for-plugin ;;
        shrink/* | snapshot/* | verify/*) is_first_release ;;
        *) return 1 ;;
    esac
}

# Takes the place of exec_agent: prints the agent's text on standard error, and the result that a current agent would give.
exec_old_agent() { # COMMAND FORMAT-FLAG [FLAGS...]
    set -- "$1" "${@:3}"
    case "$* " in
        archives*) old_archives "$@" ;;
        preflight*) old_preflight "$@" --output=table ;;
        remove-member*) old_removal retire "${@:2}" ;;
        snapshot*' --list '*) old_snapshot_list "$@" ;;
        snapshot*) expect_phrase ' SHA-256 [0-9a-f]{64}| is whole: ' "$@" ;;
        changes*) expect_phrase '^(Read revisions|There is no change)' "$@" ;;
        shrink*) expect_phrase "$released_shrink_result" "$@" ;;
        verify*) expect_phrase "$released_verify_result" "$@" ;;
    esac
}

# Keeps the text in the file `text`, and returns the agent's exit code.
show_old_text() { # COMMAND [FLAGS...]
    local line
    exec_agent "$@" 2>&1 | tee "$scratch/text" | while IFS= read -r line; do
        case $line in
            'Our peer port is open'*--reach=*) say "{\"reach\":$(json_string "${line##*--reach=}")}" ;;
            'Nothing stops the move'* | 'To mend before the move'*) ;;
            *) say "${line/who was to go is out: /}" ;;
        esac
    done >&2
    return "${PIPESTATUS[0]}"
}
text_has() { grep -qE "$1" "$scratch/text"; }
expect_phrase() { show_old_text "${@:2}" && text_has "$1" && say '{"ok":true,"message":null}'; } # PHRASE COMMAND [FLAGS...]

old_preflight() {
    local status ok=true has_ignored=false names
    show_old_text "$@"
    status=$?
    if text_has '^To mend before the move'; then ok=false; else text_has '^Nothing stops the move' || return "$status"; fi
    ! text_has '^ +IGNORED by' || has_ignored=true
    names=$(sed -nE 's/^(stop|warn|note) .*\(([a-z0-9-]+)\)$/\2/p' "$scratch/text")
    say "{\"ok\":$ok,\"findings\":$(json_strings $names),\"has_ignored\":$has_ignored}"
}

old_removal() {
    local ids
    expect_phrase 'who was to go is out' "$@" >/dev/null || return
    ids=$(sed -n 's/^would remove .* (\([0-9a-f][0-9a-f]*\), .*/\1/p' "$scratch/text")
    [ -n "$ids" ] || ! text_has '^would ' || return 1
    say "{\"ok\":true,\"members\":$(json_strings $ids)}"
}

# The table takes a second call, which a deletion must not make.
old_archives() {
    local json status ok=false
    json=$(exec_agent "$@" --output=json) && ok=true
    status=$?
    case $ok/$* in
        true/archives | true/*--dry-run) expect_phrase '[0-9] archives? \(' "$@" >/dev/null || return ;;
        true/*) json_field "$json" message ;;
    esac
    with_json_fields "\"ok\":$ok" "$json"
    return "$status"
}

# The table has no closing line, so the JSON output has to confirm the number of its rows.
old_snapshot_list() {
    local rows
    rows=$(exec_agent "$@" --output=json | query_json object 'print json["snapshots.#"] + json["changes.ranges.#"] + json["changes.gaps.#"]') || return
    show_old_text "$@" < <(print_backup_input "$2") || return
    [ "$(grep -cE '^([0-9TZ:-]+|restorable|gap)  ' "$scratch/text")" -ge "$rows" ] && say '{"ok":true}'
}

# --- permits of the first release ---
# Prints a question as `etcd-usher question` does, from a message that ends with the command that writes a permit.
question_in_prose() { # TEXT
    local found
    found=$(sed -n "s/.* patch configmap \([^ ]*\) --type=merge -p 'data: {permit: \([^}]*\)}'.*/\1 \2/p" <<<"$1")
    say "{\"message\":$(json_string "$1"),\"permit\":$(json_string "${found#* }"),\"config_map\":$(json_string "${found%% *}")}"
}

# A sidecar knows its current decision. An init container that waits logs it every 10 s.
question_of_old_pod() {
    local text
    if [ "$container" = usher ]; then
        text=$(usher status 2>/dev/null </dev/null) && is_json "$text" && question_in_prose "$(json_field "$text" last_decision.text)"
    else
        text=$(kubectl_target logs "$pod" -c "$container" --tail=1 2>/dev/null) && question_in_prose "$text"
    fi
}

# `retire` ends with the advice to stop the member's pod, which `move` has done. Only the display depends on this released phrase.
without_retire_advice() { sed '/^who was to go is out/d'; }

# The first release's `move` prints lines of STEP NUMBER MEMBER REASON TEXT, and calls the site that loses its members
# "old" even in a rollback.
steps_from_released_pod() { # WORD...
    local lines
    lines=$(within_seconds 30 usher move "$@" 2>/dev/null) && ! grep -vqE '^[a-z-]+ [0-9]+ [0-9a-f-]+ [a-z0-9-]+ .' <<<"$lines" || return 1
    [ -z "$back" ] || lines=$(sed 's/new side/NEW/g; s/old side/new side/g; s/NEW/old side/g' <<<"$lines")
    sed -E 's/^([^ ]+ ){4}/&unknown /' <<<"$lines"
}

# --- the old restore method ---
# Agents of the first release restore only with the permit restore= and --restore-from, so the plugin has to stop the StatefulSet and
# edit its template.
first_pod() {
    local start
    start=$(statefulset_field target '{.spec.ordinals.start}')
    printf %s "$to_set-${start:-0}"
}

# Copies the snapshot to the volume of the bootstrap pod, and prints the location that the agent reports. If `kubectl
# exec` truncates the input, the agent stores nothing.
send() { # FILE
    local try name claim response cause=''
    name=$(first_pod)
    for try in 1 2 3 4 5; do
        for container in usher usher-init; do
            response=$(kubectl_target exec -i "$name" -c "$container" -- etcd-usher receive <"$1" 2>&1 | plain)
            case $'\n'$response in *$'\n'file:/*) sed -n '/^file:/p' <<<"$response"; return ;; esac
            case $response in *'etcd-usher receive: '*) cause=$response ;; esac
        done
        case $cause in '' | *'is no whole snapshot'*) sleep "$try" ;; *) break ;; esac
    done
    [ -z "$cause" ] || fail "cannot copy $1 to the volume of $name. The cluster was not changed. The agent reported:
$cause"
    fail "cannot copy $1 to the volume of $name: its container \"usher\" must be running. The cluster was not changed.
  Only if that volume is permanently lost with its node, give the pod a new one: $(for claim in $(statefulset_field target '{.spec.volumeClaimTemplates[*].metadata.name}'); do printf '%s --wait=false; ' "$(printed_kubectl target delete pvc "$claim-$name")"; done)$(printed_kubectl target delete pod "$name")
  Then run: kubectl usher restore --from $1"
}

# Verifies that the pods can read the snapshot and that it is intact, before any pod is stopped. The restore then uses
# exactly that snapshot, because a newer one may appear later.
try_to_read() {
    local keys response found='' try status hint=''
    say "Checking that $pod can read $what."
    keys=$(current_s3_credentials) || keys='' hint="The check used the credentials that the pod started with. If the Secret has changed since, run this as a user who can read the Secret."
    for try in 1 2 3; do
        response=$(say "$keys" | kubectl_target exec -i "$pod" -c "$container" -- etcd-usher snapshot "$what" --check ${keys:+--s3-credentials=-} 2>&1)
        status=$?
        response=$(plain <<<"$response")
        found=$(sed -n 's/ is whole: [0-9.]* [kM]B, .*//p' <<<"$response")
        [ "$status/$found" = 0/ ] || break # no result and no error: the connection was lost
    done
    case $response in *'warning: there is no room to restore it here'*) found='' ;; esac
    case $response in *AWS_* | *' keys '* | *credentials*) ;; *) hint='' ;; esac
    [ "${what#file:}" = "$what" ] || [ ! -f "${what#file:}" ] || hint="To restore the local file of that name, omit \"file:\"."
    [ -n "$found" ] || fail "$pod cannot restore $what. Nothing was changed. The agent reported:
$response${hint:+
$hint}" 3
    what=$found
}

# Counts all pods except those in --gone. A failed read does not prove that none is left.
has_pods() {
    local found name
    found=$(kubectl_target get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.name}{"\n"}{end}') || return 0
    for name in $found; do
        [ "${name%/*}" != "$to_set" ] || is_gone "${name#*/}" || return 0
    done
    return 1
}

# A pod on a failed node never finishes terminating, and one on a partitioned node may still be running.
until_all_ended() {
    local since=$SECONDS has_warned=''
    progress "waiting for all pods of $to_set to terminate"
    while has_pods; do
        [ -n "$has_warned" ] || [ $((SECONDS - since)) -lt 60 ] || {
            has_warned=yes
            say "  still waiting for all pods of $to_set to terminate: $(printed_kubectl target get pods -o wide)"
            say "  If a pod's node is permanently shut down, delete the node: kubectl delete node NODE"
        }
        sleep 1
    done
}

record_field() { kubectl_target get configmap "$record" -o "jsonpath={.data.$1}"; }

# Ready pods do not prove success: they may have restarted the old cluster.
await_new_cluster() { # OLD-ID REPLICAS
    local ready id since=$SECONDS awaited
    awaited=$(($2 - $(tr , '\n' <<<"$gone" | sort -u | grep -c "^$to_set-[0-9]*$")))
    progress "waiting for the new cluster"
    until ready=$(statefulset_field target '{.status.readyReplicas}') && [ "${ready:-0}" -ge $((awaited > 1 ? awaited : 1)) ] && id=$(record_field cluster-id) && [ -n "$id" ]; do
        [ $((SECONDS - since)) -lt 30 ] || { show_log_of "$(first_pod)"; since=$((SECONDS + 30)); }
        sleep 1
    done
    kubectl_target annotate statefulset "$to_set" etcd-usher.io/restoring- >/dev/null
    [ "$id" != "$1" ] || fail "the old cluster $id has started again, and nothing was restored. Run the same command again"
    progress ''
    say "Done. Cluster $id has replaced $1. Remove the snapshot from the pod template, so that a later restore cannot reuse it (this restarts the pods one at a time):"
    say "  $(printed_kubectl target "set env statefulset $to_set -c 'usher*' USHER_RESTORE_FROM-")"
    say "Restart all clients that watch keys or log in with a password: their revisions and tokens belong to the old cluster."
}

stop_and_permit() { # OLD-ID REPLICAS LOCATION
    state="$to_set may be scaled to 0. To resume the restore: $(same_command)"
    print_and_run_kubectl target annotate --overwrite statefulset "$to_set" "etcd-usher.io/members=$2" "etcd-usher.io/restoring=$1" "etcd-usher.io/restored=$1/$source_digest" || fail "cannot annotate the StatefulSet $to_set; see kubectl's error above"
    print_and_run_kubectl target scale statefulset "$to_set" --replicas=0 || fail "cannot scale $to_set to 0. $state"
    until_all_ended
    # Set this before the permit, or the pods could restore the snapshot that an earlier restore left in this variable.
    print_and_run_kubectl target set env statefulset "$to_set" -c 'usher*' "USHER_RESTORE_FROM=$3" || fail "cannot set USHER_RESTORE_FROM. $state"
    print_and_run_kubectl target patch configmap "$record" --type=merge -p "data: {permit: restore=$1}" || fail "cannot write the permit to the ConfigMap $record. $state"
    print_and_run_kubectl target scale statefulset "$to_set" --replicas="$2" || fail "cannot scale $to_set to $2. $state"
}

# The selected pod has said that it does not know `etcd-usher restore`.
restore_old_pods() {
    local record id begun replicas backup_url shown source_digest=volume old_pod=$pod
    state='Nothing was changed.' answer=''
    progress "preparing the restore of $to_set"
    [ -z "$action$reset_password" ] || needs_newer_agent "$action$reset_password"
    [ -z "$(backup_flag_name)" ] || needs_newer_agent "$(backup_flag_name)"
    say "$old_pod runs the first release of etcd-usher, so the old restore method is used. It scales $to_set to 0 and changes its pod template."
    say "It has fewer checks, and does not bring the old cluster back if the restore fails. To avoid it, upgrade etcd-usher in all pods first."
    { replicas=$(statefulset_field target '{.spec.replicas}') && begun=$(statefulset_field target '{.metadata.annotations.etcd-usher\.io/restoring}'); } ||
        fail "cannot read the StatefulSet $to_set; see kubectl's error above"
    record=$(record_name)
    [ -n "$record" ] || fail "$to_set has no set record (the state ConfigMap), which this command needs. See docs/restore.md" 3
    id=$(record_field cluster-id) || fail "cannot read the set record $record; see kubectl's error above"
    [ -z "$begun" ] || [ "${id:-$begun}" = "$begun" ] || [ -n "$dry" ] || { await_new_cluster "$begun" "$replicas"; return; }
    [ -n "$id$(record_field replaced)" ] || fail "$to_set has not bootstrapped a cluster yet. To bootstrap it from the snapshot, set restore.from (USHER_RESTORE_FROM)" 3
    refuse_unsafe_settings
    refuse_temporary_volumes
    [ "$command" = rescue ] || refuse_repetition "$id"
    check_old_cluster
    shown=$situation
    [ "$command" = restore ] || download_newest_volume
    enter "$(first_pod)" || fail "cannot run a command in $(first_pod), which has to bootstrap the new cluster. $state" 3
    case $what in
        s3://* | file:/*) try_to_read ;;
        *) is_intact "$what" || fail "$what is incomplete, damaged or not a snapshot: its last 32 bytes are not the SHA-256 of the rest" 3 ;;
    esac
    say "$to_set will be scaled to 0 and restored from $what. All writes made after the snapshot will be lost. etcd is unavailable until the new cluster is up."
    say "The old data stays on its volumes, in usher-archive-..., until the next restore."
    [ -z "$(record_field replaced)" ] || say "warning: this restore may delete the archives that the previous restore left."
    [ -z "$dry" ] || { say "This was a dry run: nothing was changed."; return; }
    [ -n "$yes" ] || confirm_restore
    backup_url=$what
    [ ! -f "$what" ] || backup_url=$(send "$what") || exit
    check_old_cluster
    [ "$situation" = "$shown" ] || fail "the cluster or its quorum has changed since the checks. Nothing was changed. Run the command again." 3
    stop_and_permit "${id:-${begun:-0}}" "$replicas" "$backup_url"
    await_new_cluster "${id:-${begun:-0}}" "$replicas"
}

# Rescue: a restore from the newest surviving volume after quorum loss. The agent decides which volume that is, and
# whether it may be used.
newest_in() { sed -n 's/^\([^ ]*\) (\([0-9a-f]*\), .*: its volume has the newest data that is left\. .*/\1 \2/p' <<<"$1"; } # POD MEMBER-ID
ask_for_newest() { usher rescue ${gone:+--gone="$gone"} 2>&1 </dev/null | plain; }

# In a network partition each side considers the other lost, so all reachable agents must name the same volume.
all_agree() { # QUERIED-POD ITS-ANSWER
    local name response
    for name in $(usable_pods); do
        [ "$name" != "$1" ] || continue
        enter "$name" || fail "cannot run a command in $name. $state" 3
        response=$(ask_for_newest)
        [ "$(newest_in "$response")" = "$(newest_in "$2")" ] && continue
        say "But the agent in $name reports:"
        say "$response"
        fail "the pods disagree about the newest volume, so the network between them may be partitioned. Nothing was changed" 3
    done
}

download_newest_volume() {
    local response newest
    response=$(ask_for_newest)
    say "$response"
    newest=$(newest_in "$response")
    [ -n "$newest" ] || exit 3
    all_agree "$pod" "$response"
    ! is_gone "${newest% *}" || fail "the newest data is on ${newest% *}, which --gone excludes. Stop that pod, or remove it from --gone. $state" 3
    enter "${newest% *}" || fail "the newest data is on ${newest% *}, which is not a running pod of $to_set. Run the same command with that pod's --context, --namespace and --set" 3
    [ -z "$dry" ] || { say "This was a dry run: nothing was changed."; exit 0; }
    what=$to_set-rescued-$(date +%Y%m%d-%H%M%S).db
    say "  downloading the database on the volume of $pod to $what"
    take_snapshot "$what" "${newest#* }" --from-volume || fail "the download is incomplete. Nothing was changed"
}

# Agents up to commit cf6b3d6 also take a silent sidecar for an old one, so only the named pod's own answer counts. Selects that pod.
names_old_agent() {
    local name reporter=$pod
    [ "$(answer_word reason)" = restore-old-agent ] || return 1
    name=$(answer_word pod) state='Nothing was changed.'
    progress "asking $name which commands it supports"
    enter "$name" && is_first_release && was_referred=yes && return
    fail "etcd-usher in $reporter gets no usable response from the agent of $name, so that member cannot be stopped for the $command. Nothing was changed.
  Check the container \"usher\" and port 2383 of that pod, and run the command again: $(printed_kubectl target describe pod "$name")" 3
}

# --- when the old restore method refuses ---
# Agents of the first release check almost nothing themselves, and whatever the plugin cannot observe counts as unsafe.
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
    each_of_usher volumeMounts '{.name} {.mountPath}' | directory=$1/ awk '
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
