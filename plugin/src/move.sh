# `kubectl usher move` carries out the steps that `etcd-usher move` decides from the member list and the two StatefulSets. It keeps no state,
# so it may be killed at any time, and the same command resumes.
losing=source gaining=target both_sites_run=''

remember_full_size() { # SITE REPLICAS FULL-SIZE WANTED: prints the number
    local site=$1 replicas=$2 full_size=$3 wanted=$4
    [ -z "$wanted" ] || [ "$wanted" = "$full_size" ] || full_size=0
    [ -n "$wanted" ] || [ "$replicas" -le "$full_size" ] || full_size=0 # it was scaled up since
    if [ "$full_size" -eq 0 ]; then
        full_size=${wanted:-$replicas}
        [ -n "$dry" ] || [ "$full_size" -eq 0 ] ||
            kubectl_at "$site" annotate --overwrite statefulset "$(set_of "$site")" "etcd-usher.io/members=$full_size" >/dev/null ||
            fail "cannot annotate the StatefulSet $(set_of "$site"); see kubectl's error above"
    fi
    printf %s "$full_size"
}

# Prints NAME/ADDRESS,... for the site that loses its members: the ready pods, and those within its replica count. A
# restarting pod will return, so it must not count as dead.
kept_pods() { # REPLICAS
    local found start number
    { start=$(statefulset_field "$losing" '{.spec.ordinals.start}') && found=$(ready_pods "$losing"); } ||
        fail "cannot list the pods of the $losing; see kubectl's error above"
    {
        [ -z "$found" ] || say "$found"
        for ((number = ${start:-0}; number < ${start:-0} + $1; number++)); do say "$(set_of "$losing")-$number/"; done
    } | paste -sd, -
}

of_source_usher() { # FIELD
    of_usher "$1" source || fail "cannot read the StatefulSet $from_set; see kubectl's error above. Nothing was changed."
}

# Prints the names of the ConfigMaps and Secrets in the agent's `envFrom` that set recipients, under any prefix.
imported_recipients() {
    local kind names name data
    for kind in configmap:configMapRef secret:secretRef; do
        names=$(of_source_usher "envFrom[*].${kind#*:}.name") || exit
        for name in $names; do
            data=$(kubectl_at source get "${kind%:*}" "$name" --ignore-not-found -o 'jsonpath={.data}') ||
                fail "cannot read the ${kind%:*} $name, so it is unknown whether the source encrypts its snapshots. Add --snapshot FILE for an unencrypted one on this machine, or take one yourself and add --snapshot none. Nothing was changed." 3
            [[ $data != *RECIPIENTS\":\"[!\"]* ]] || say "$name"
        done
    done
}

# Prints the source's backup location if its backups are encrypted. Its data must then not reach this machine by default.
# A command in the pod gets the container's variables, but not its flags.
encrypted_location() {
    local variable flags location=''
    variable=$(of_source_usher 'env[?(@.name=="USHER_SNAPSHOT_RECIPIENTS")].name') && flags=$(of_source_usher args) || exit
    [ -n "$variable" ] || variable=$(imported_recipients) || exit
    [[ -n $variable || $flags == *--snapshot-recipients* ]] || return 0
    [ -z "$variable" ] || location=$(of_source_usher 'env[?(@.name=="USHER_SNAPSHOT_TO")].value') || exit
    { is_location "$location" && [[ $location != *\$\(* ]]; } ||
        fail "the source encrypts its snapshots, but its \`env\` names no location for one. Add --snapshot FILE for an unencrypted one on this machine, or take one yourself and add --snapshot none. Nothing was changed." 3
    say "$location"
}

# Prints the snapshot's name. Call it in a subshell: the exit handlers must see the real target.
# shellcheck disable=SC2046 # one word for each pod
save_at_source() { # LOCATION
    local to=$from to_set=$from_set to_space=$from_space
    enter $(ready_pods source | cut -d/ -f1) && call_agent snapshot "$1" </dev/null >&2 && json_field "$answer" place
}

prepare() {
    local file=${snapshot:-etcd-before-the-move-$(date +%Y%m%d-%H%M%S).db} location=''
    [ -n "$snapshot" ] || location=$(encrypted_location) || exit
    [ -z "$snapshot" ] || [ "$file" = none ] || check_snapshot_file "$file"
    warn_of_smaller_revision "${members:-$(statefulset_field source '{.spec.replicas}')}"
    say "  checks: etcd-usher preflight${ignored_checks:+ --ignore-checks=$ignored_checks}"
    progress "running the preflight checks"
    [ -n "$dry" ] || check || case $? in
        2) fail "etcd-usher preflight rejected its flags. Nothing was changed." 2 ;;
        3) fail "a preflight check failed; see above. Nothing was changed. Fix the cause, or override the check with --ignore-checks=NAME (not possible for quorum, versions and cluster identity)." 3 ;;
        *) fail "the preflight checks could not run, so quorum, versions and cluster identity are not checked. Nothing was changed." ;;
    esac
    if [ -n "$location" ]; then
        say "  snapshot: $location"
        progress "saving an encrypted snapshot"
        make_scratch
        [ -n "$dry" ] || saved_snapshot=$(save_at_source "$location") ||
            fail "the snapshot failed, so the migration did not start. Nothing was changed. To save an unencrypted one on this machine instead, add --snapshot FILE."
    elif [ "$file" != none ]; then
        say "  snapshot: $file"
        progress "downloading the snapshot"
        [ -n "$dry" ] || take_snapshot "$file" || fail "the snapshot failed, so the migration did not start. Nothing was changed."
        [ -n "$dry" ] || saved_snapshot=$file
    fi
    say "  defragmentation: etcd-usher defrag${keep:+ --keep=$keep}"
    progress "defragmenting one member at a time"
    [ -n "$dry" ] || call_indented shrink ${keep:+--keep="$keep"} || fail "the defragmentation failed. $state"
}

ask_for_clients() {
    local name
    say "  Point your clients at the $gaining. Source and target serve the same data, so clients can switch in any order."
    name=$(ready_pods "$losing" | sed -n '1s|/.*||p')
    case $name/$words in
        ?*/source=*:agent\ *) say "  To see which clients still use the $losing (column CLIENTS): $(printed_kubectl "$losing" exec "$name" -c usher -- etcd-usher status --output=table)" ;;
    esac
    [ "$clients" = moved ] || [ -n "$dry" ] && return
    [ -t 0 ] && ask_yes_no "  Have all clients switched?" && return
    progress ''
    move_status=paused
    say "The migration is paused. When all clients have switched, run: $(same_command) --clients=moved"
    exit 0
}

# A pod must not restart after its member is removed, because the scripts of some charts would add the member again. So this waits until the
# scaled-down pod is terminating or gone. A failed read does not count as either.
wait_for_pod_deletion() { # QUORUM
    local number start found name=''
    while :; do
        if number=$(statefulset_field "$losing" '{.spec.replicas}') && start=$(statefulset_field "$losing" '{.spec.ordinals.start}') && name=$(set_of "$losing")-$((number + ${start:-0})) &&
            found=$(kubectl_at "$losing" get pod "$name" --ignore-not-found -o 'jsonpath={.metadata.name}/{.metadata.deletionTimestamp}'); then
            case $found in ?*/) ;; *) return 0 ;; esac
        fi
        linger pod-deletion "$1" "the StatefulSet has not deleted the pod $name yet"
    done
}

scale_site() { print_and_run_kubectl "$1" scale statefulset "$(set_of "$1")" --replicas="$2"; }

let_pods_start() { give_signal "$gaining" || fail "cannot create the ConfigMap that starts the pods of $(set_of "$gaining"); see kubectl's error above. $state"; }

take_step() { # STEP NUMBER MEMBER QUORUM
    case $1 in
        prepare) prepare && prepared=prepared ;;
        scale-target) [ "$gaining" = source ] || delete_helper_pod; both_sites_run=yes; scale_site "$gaining" "$2" && let_pods_start ;;
        scale-source) scale_site "$losing" "$2" ;;
        handover) say "  etcd-usher transfer-leader ${3/#-/NEW-MEMBER}"; [ -n "$dry" ] || within_seconds 90 usher_indented handover "$3" ;;
        retire) say "  etcd-usher remove-member ${3/#-/OLD-MEMBER}"; [ -n "$dry" ] || { wait_for_pod_deletion "$4"; within_seconds 90 usher_indented retire "$3"; } ;;
        clients) ask_for_clients; moved='clients-moved' ;;
        *) fail "etcd-usher in the pod $pod requested the step \"$1\", which this plugin does not support. Install the plugin version that matches the agent" 3 ;;
    esac
}

next() { # prints the current state of both sites, as arguments for the agent
    local source target source_size target_size ready
    source=$(started_counts "$losing") && target=$(started_counts "$gaining") || exit 3
    source_size=$(cut -d: -f2 <<<"$source")
    [ "${target%%:*}" != 0 ] || [ "${source%%:*}" = 0 ] || source_size=0 # not started yet: the annotation is from an earlier migration
    source_size=$(remember_full_size "$losing" "${source%%:*}" "$source_size" '') || exit 1
    target_size=$(remember_full_size "$gaining" "${target%%:*}" "$(cut -d: -f2 <<<"$target")" "$([ -n "$back" ] || printf %s "${members:-$source_size}")") || exit 1
    ready=$(kept_pods "${source%%:*}") || exit 1
    printf 'source=%s:%s:%s ready=%s target=%s:%s:%s' "${source%%:*}" "$source_size" "${source##*:}" "$ready" \
        "${target%%:*}" "$target_size" "${target##*:}"
}

# A refusal counts only the third time in a row: the agent also refuses while it cannot log in, as happens when members join or restart.
not_taken() { # EXIT-CODE of the step
    case $1 in 3) refusals=$((refusals + 1)) ;; *) refusals=0 ;; esac
    case $1/$refusals in 2/* | 3/3) fail "the agent refused this step; see its message above. $state" 3 ;; esac
    say "  the step is not complete yet; retrying"
    sleep 1
}

# Prints a command of this plugin with the flags that name both sites.
command_for_sites() { # COMMAND
    printf 'kubectl usher %s%s %s' "$1" "$(printed_kubectl_flags)" "$(shell_words --from "$from" --to "$to")"
    [ -z "$from_space" ] || printf ' --from-namespace %s' "$from_space"
    [ -z "$to_space" ] || printf ' --to-namespace %s' "$to_space"
    [ "$from_set" = etcd ] || printf ' --from-set %s' "$from_set"
    [ "$to_set" = etcd ] || printf ' --to-set %s' "$to_set"
}

set_move_state() { # STEP TEXT QUORUM
    local quorum
    quorum=$(quorum_text "$3")
    if [ -n "$dry" ]; then
        state='Nothing was changed.'
    elif [ "$1" = prepare ]; then
        state="No member was added or removed. To start again: $(same_command)"
    else
        state="The migration is paused at: ${2%%. Next: *}${quorum:+ ($quorum)}. To resume: $(same_command)"
    fi
}

# The last step of a dry run has not happened, so it must not read as a result.
step_heading() { # STEP TEXT
    if [ -n "$dry" ] && [ "$1" = 'done' ]; then say "expected result: ${2#the migration is complete: }"; else say "$2"; fi
}

end_migration() {
    move_status=planned
    [ -z "$dry" ] || { say "This was a dry run: nothing was changed."; return; }
    finish
    move_status=complete
}

# Carries out the steps in `answer`: one, or in a dry run all. Exits at the end of the migration.
follow_answer() {
    local step number member reason quorum text
    while read -r step number member reason quorum text <&3; do
        if [ "$reason$text" != "$last_step" ]; then
            say "$(date +%H:%M:%S)  $(step_heading "$step" "$text")"
            record_step "$step" "$number" "$member" "$reason" "$quorum" "$text"
        fi
        last_step=$reason$text
        set_move_state "$step" "$text" "$quorum"
        [ "$step" = wait ] || progress "$text"
        case $step in
            done) end_migration; exit 0 ;;
            refuse) last_error=$text; exit 3 ;;
            wait) [ -n "$dry" ] || linger "$reason" "$quorum" "$text" ;;
            *) if take_step "$step" "$number" "$member" "$quorum"; then refusals=0; else not_taken $?; fi ;;
        esac
    done 3<<<"$(plain <<<"$answer")"
}

migrate_command() {
    local words='' prepared='' moved='' last_step='' refusals=0
    state="This run has changed nothing. To start or resume the migration: $(same_command)"
    [ "$output" != json ] || at_exit set_move_result
    progress "reading both StatefulSets"
    check_move_flags
    [ -z "$back" ] || { prepared=prepared losing=target gaining=source; }
    [ -z "$dry" ] || say "Migration plan (dry run; nothing is changed):"
    [ -n "$back" ] || read_source_cluster
    keep_names
    while :; do
        words=$(next) || exit
        case " $words" in *' source=0:'* | *' target=0:'*) both_sites_run='' ;; *) both_sites_run=yes ;; esac
        # Pods that run already may have lost their signal, and could not restart.
        [[ -n $last_step || " $words" == *' target=0:'* ]] || let_pods_start
        # shellcheck disable=SC2086 # each of these expands to zero or more words
        ask_for_step $words $prepared $moved $back ${dry:+--dry-run}
        follow_answer
        [ -z "$dry" ] || { move_status=partly-planned; say "The plan is incomplete: the agent in $pod cannot plan beyond this step."; return 0; }
    done
}

# Fails if no pod of the source runs the agent. Call it in a subshell: the exit handlers must see the real target.
# shellcheck disable=SC2046 # one word for each pod
compare_at_source() {
    local to=$from to_set=$from_set to_space=$from_space
    enter $(ready_pods source | cut -d/ -f1) && call_indented verify
}

compare_members() {
    # After a rollback, the target has no member. If it was detached, it also has no address of the cluster.
    [ -z "$back" ] || ! (compare_at_source) || return 0
    # At the end of a rollback, the pod that was queried so far may be the last one to terminate.
    until call_indented verify; do
        ! enter "$pod" || fail "the migration finished, but the members' data differs or could not be compared. For details, run: $(printed_kubectl target exec "$pod" -c "$container" -- etcd-usher verify)"
        find_pod
    done
}

finish() {
    withdraw_signal "$losing" || warn "cannot delete the ConfigMap that lets the pods of $(set_of "$losing") start. If that StatefulSet is scaled up, they join again."
    progress "comparing the data of all members"
    compare_members
    progress "removing the DNS names"
    forget_names --remove
    progress ''
    say "The volumes of the $losing still hold the data of its removed members. The cluster no longer uses them."
    [ -n "$back" ] || say "If $to_set is a release of charts/etcd: remove \`join\` from its values file, confirm \`replicaCount: $(statefulset_field target '{.spec.replicas}')\`, and upgrade it."
}
