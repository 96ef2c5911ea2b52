# `kubectl usher move` carries out the steps that `etcd-usher move` decides from the member list and the two StatefulSets. It keeps no state,
# so it may be killed at any time, and the same command resumes.
losing=old gaining=new

remember_whole() { # SIDE REPLICAS WHOLE WANTED: prints the number
    local side=$1 replicas=$2 whole=$3 wanted=$4
    [ -z "$wanted" ] || [ "$wanted" = "$whole" ] || whole=0
    [ -n "$wanted" ] || [ "$replicas" -le "$whole" ] || whole=0 # it has grown since
    if [ "$whole" -eq 0 ]; then
        whole=${wanted:-$replicas}
        [ -n "$dry" ] || [ "$whole" -eq 0 ] ||
            "$side" annotate --overwrite statefulset "$(set_of "$side")" "etcd-usher.io/members=$whole" >/dev/null || fail "cannot annotate the StatefulSet"
    fi
    printf %s "$whole"
}

# NAME/ADDRESS,... of the losing side: pods that are ready, and those that its set wants. One that restarts comes back, and is not dead meanwhile.
kept_pods() { # REPLICAS
    local found start number
    { start=$(get "$losing" '{.spec.ordinals.start}') &&
        found=$("$losing" get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.deletionTimestamp}/{.status.conditions[?(@.type=="Ready")].status}/{.metadata.name}/{.status.podIP}{"\n"}{end}'); } ||
        fail "the pods of the $losing side cannot be read: kubectl says why"
    {
        sed -n "s|^$(set_of "$losing")//True/||p" <<<"$found"
        for ((number = ${start:-0}; number < ${start:-0} + $1; number++)); do say "$(set_of "$losing")-$number/"; done
    } | paste -sd, -
}

prepare() {
    local file=${snapshot:-etcd-before-the-move-$(date +%Y%m%d-%H%M%S).db}
    say "  checks: etcd-usher preflight"
    [ -n "$dry" ] || check || case $? in
        3) fail "the checks say that the move would fail: nothing was changed" 3 ;;
        *) fail "the checks could not be made, and so no move: nothing was changed" ;;
    esac
    if [ "$file" != none ]; then
        say "  snapshot: $file"
        [ -n "$dry" ] || take_snapshot "$file" || fail "no snapshot, and so no move: nothing was changed"
    fi
    say "  a small database: etcd-usher shrink${keep:+ --keep=$keep}"
    [ -n "$dry" ] || confirmed 'files are (no larger than they have to be|small)' shrink ${keep:+--keep="$keep"} || fail "the database could not be made small; the same command goes on"
}

ask_for_clients() {
    sides "  Point your clients at the new side. Both sides serve the same data, so they may move in any order."
    case $words in
        source=*:agent\ *) say "  Who uses the old side: $(line_of "$losing" exec "$(set_of "$losing")-0" -c usher -- etcd-usher status --output=table) (column CLIENTS)" ;;
    esac
    [ "$clients" = moved ] || [ -n "$dry" ] && return
    [ -t 0 ] || { say "When they have moved, the same command with --clients=moved goes on."; exit 0; }
    local answer=''
    while [ "$answer" != yes ]; do
        printf '  Have they moved? (yes) '
        read -r answer || exit 1
    done
}

# Whose member is taken out must not start again: the scripts of some charts would add it anew. So the pod that its set no longer wants has to be gone,
# or ending; what cannot be read is no sign of that.
until_it_goes() {
    local number start found name='' since=$SECONDS
    while :; do
        if number=$(get "$losing" '{.spec.replicas}') && start=$(get "$losing" '{.spec.ordinals.start}') && name=$(set_of "$losing")-$((number + ${start:-0})) &&
            found=$("$losing" get pod "$name" --ignore-not-found -o 'jsonpath={.metadata.name}/{.metadata.deletionTimestamp}'); then
            case $found in ?*/) ;; *) return 0 ;; esac
        fi
        still_waiting $since "until $(set_of "$losing") ends its pod $name: $(line_of "$losing" get pods -o wide)" && since=$((SECONDS + 100))
        sleep 0.5
    done
}

take() { # STEP NUMBER MEMBER TEXT
    case $1 in
        prepare) prepare ;;
        scale-target) [ "$gaining" = old ] || end_errand; do_it "$gaining" scale statefulset "$(set_of "$gaining")" --replicas="$2" ;;
        scale-source) do_it "$losing" scale statefulset "$(set_of "$losing")" --replicas="$2" ;;
        handover) say "  etcd-usher handover ${3/#-/NEW-MEMBER}"; [ -n "$dry" ] || told handover "$3" ;;
        retire) say "  etcd-usher retire $3"; [ -n "$dry" ] || { until_it_goes; told retire "$3"; } ;;
        clients) ask_for_clients ;;
        *) fail "etcd-usher in the pod $pod says \"$1\", which this plugin does not know: take the plugin of its version" 3 ;;
    esac
}

next() { # the words for the program, from how both sides are now
    local source target source_whole target_whole ready
    source=$(side "$losing") && target=$(side "$gaining") || exit 3
    source_whole=$(cut -d: -f2 <<<"$source")
    [ "${target%%:*}" != 0 ] || [ "${source%%:*}" = 0 ] || source_whole=0 # nothing has begun: what stands there is of a former move
    source_whole=$(remember_whole "$losing" "${source%%:*}" "$source_whole" '') || exit 1
    target_whole=$(remember_whole "$gaining" "${target%%:*}" "$(cut -d: -f2 <<<"$target")" "$([ -n "$back" ] || printf %s "${members:-$source_whole}")") || exit 1
    ready=$(kept_pods "${source%%:*}") || exit 1
    printf 'source=%s:%s:%s ready=%s target=%s:%s:%s' "${source%%:*}" "$source_whole" "${source##*:}" "$ready" \
        "${target%%:*}" "$target_whole" "${target##*:}"
}

# On the way back the old side is the one that gets members.
sides() {
    [ -n "$back" ] || { say "$1"; return; }
    say "$1" | sed 's/new side/NEW/g; s/old side/new side/g; s/NEW/old side/g'
}

# shellcheck disable=SC2086 # each of these is a word, or several, or none
ask() { usher move $words $prepared $moved $back ${dry:+--dry-run}; }

is_an_answer() { # each line: STEP NUMBER MEMBER REASON TEXT
    [ -n "$1" ] && ! grep -vqE '^[a-z-]+ [0-9]+ [0-9a-f-]+ [a-z-]+ .' <<<"$1"
}

not_taken() { # by exit status: 2 and 3 want a person
    case $1 in 2 | 3) fail "this step was refused, as it says above; nothing else was begun" 3 ;; esac
    say "  not done yet; trying again"
    sleep 1
}

# Whoever waits long is told who does not reach whom: by the members' own word, and where there is no quorum by the checks.
linger() { # REASON
    local said
    [ "$1" = "$waits_for" ] || waits_for=$1 waits_since=$SECONDS
    if [ $((SECONDS - waits_since)) -ge 20 ]; then
        say "  still waiting."
        if [ "$1" = order-no-quorum ]; then
            say "  What $pod sees:"
            told preflight
            said=unknown
        else
            said=$(usher move network 2>/dev/null)
            [ -z "$said" ] || say "$said" | plain | sed "s/^this pod gets/$pod gets/; s/^/    /"
        fi
        [ -z "$said" ] || say "  Were pods restarted? They may have other addresses now. What each side has to know of the other: $(hosts_line)"
        waits_since=$((SECONDS + 100))
    fi
    sleep 1
}
hosts_line() {
    printf 'kubectl usher hosts%s --from %s --to %s' "$(printed_kubectl_flags)" "$from" "$to"
    [ -z "$from_space" ] || printf ' --from-namespace %s' "$from_space"
    [ -z "$to_space" ] || printf ' --to-namespace %s' "$to_space"
    [ "$from_set" = etcd ] || printf ' --from-set %s' "$from_set"
    [ "$to_set" = etcd ] || printf ' --to-set %s' "$to_set"
}
waits_for='' waits_since=0

move_command() {
    local words='' prepared='' moved='' answer step number member reason text said=''
    check_move_flags
    [ -z "$back" ] || { prepared=prepared losing=new gaining=old; }
    [ -z "$dry" ] || say "The plan; nothing is changed:"
    keep_names
    while :; do
        words=$(next) || exit
        # A pod that went away in the meantime is no answer, nor are half a line's words: another one is asked.
        if [ -z "$pod" ] || ! answer=$(ask 2>/dev/null) || ! is_an_answer "$answer"; then
            find_pod
            answer=$(ask)
            is_an_answer "$answer" || fail "no answer from etcd-usher in the pod $pod: $(line_of new logs "$pod" -c "$container")"
        fi
        while read -r step number member reason text <&3; do
            case $number$member in *[!0-9a-f-]*) fail "an answer that makes no sense: $step $number $member" ;; esac
            [ "$reason$text" = "$said" ] || say "$(date +%H:%M:%S)  $(sides "$text")" | plain
            said=$reason$text
            case $step in
                done) finish; return 0 ;;
                refuse) exit 3 ;;
                wait) [ -n "$dry" ] || linger "$reason" ;;
                *) take "$step" "$number" "$member" || not_taken $? ;;
            esac
            [ "$step" != prepare ] || prepared=prepared
            [ "$step" != clients ] || moved="clients-moved"
        done 3<<TEXT
$answer
TEXT
        [ -z "$dry" ] || return 0
    done
}

finish() {
    [ -z "$dry" ] || return 0
    # At the end of the way back the pod that was asked until now may be the last one that ends.
    until confirmed 'all voters hold the same keys' verify; do
        ! enter "$pod" || fail "the members do not agree, or were not compared: $(line_of new exec "$pod" -c "$container" -- etcd-usher verify)"
        find_pod
    done
    forget_names --remove
    say "The volumes of the other side still hold its old data; nothing needs them any more."
}
