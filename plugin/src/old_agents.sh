# Fallback for pods of the first release, whose agents print no JSON and do not support restore requests. They restore
# only with the permit restore= and --restore-from, so the plugin has to stop the StatefulSet and edit its template. The conditions
# under which it refuses to are in fallback_checks.sh.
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

record_name() {
    local setting
    setting=$(of_usher 'env[?(@.name=="USHER_SET_RECORD")].value')
    say "${setting#configmap:}"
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

# False only if the agent itself says that it does not know the command. A failed or lost connection proves nothing.
has_command() { # COMMAND
    case $(within_seconds 20 usher "$1" --help 2>&1) in *"etcd-usher: no such command: $1"*) return 1 ;; esac
}
is_first_release() { ! has_command restore; }
needs_newer_agent() { fail "$1 needs a newer etcd-usher in the pods of $to_set. Nothing was changed." 3; }

# Exits unless the command succeeds and its text contains PHRASE, an extended regular expression.
expect_phrase() { # PHRASE COMMAND [FLAGS...]
    local phrase=$1
    shift
    make_scratch
    usher "$@" 2>&1 </dev/null | tee "$scratch/text" | agent_text
    agent_exit=${PIPESTATUS[0]}
    [ "$agent_exit" -ne 0 ] || ! grep -qE "$phrase" "$scratch/text" || return 0
    case $agent_exit in 2 | 3 | 4) ;; *) agent_exit=1 ;; esac
    fail "etcd-usher in $pod did not confirm that $command succeeded." "$agent_exit"
}
verify_in_old_pod() { expect_phrase 'all voters hold the same keys' verify; }
defrag_in_old_pod() { expect_phrase 'files are (no larger than they have to be|small)' shrink "$@"; }
save_in_old_pod() { expect_phrase ' SHA-256 [0-9a-f]{64}' snapshot "$1"; }
check_in_old_pod() { expect_phrase ' is whole: ' snapshot "$1" --check; }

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

# --- migration with pods of the first release ---
released_shrink_result='files are (no larger than they have to be|small)' released_verify_result='all voters hold the same keys'

rejects_output_flag() { case $1 in *'--output: no such flag'* | *'--output: not a flag'*) return 0 ;; esac; return 1; } # LINE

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

released_reach_url() { # LINE of preflight: prints the URL if the line announces the open peer port
    case $1 in 'Our peer port is open'*--reach=*) say "${1##*--reach=}" ;; *) return 1 ;; esac
}
