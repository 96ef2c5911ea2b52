# `kubectl usher status`. Any pod knows all members, also those in other Kubernetes clusters, so the first pod of a cluster that answers is enough.
contexts='' status_set='' watch=''

status_help() {
    cat <<TEXT
usage: kubectl usher status [--contexts CONTEXT,...] [-n NAMESPACE] [FLAGS]

Shows all members of an etcd cluster, and how many can fail before it loses its quorum.

examples:
  kubectl usher status -n prod
  kubectl usher status --contexts west,east,north -n prod

flags:
  -w, --watch                  print the status again whenever it changes, until Ctrl-C

cluster flags:
  --contexts CONTEXT,...       the kubectl contexts of the members (default: the current one)
  --context CONTEXT            the same as --contexts
  -n, --namespace NAMESPACE    the namespace in all contexts (default: that of each context)
  --set STATEFULSET            the StatefulSet (default: all that run etcd-usher)

$(output_help)
TEXT
}

status_flag() { # FLAG VALUE
    case $1 in
        --contexts | --context) contexts=$contexts${contexts:+,}$2 ;;
        --namespace) to_space=$2 ;;
        --set) status_set=$2 ;;
        --watch) watch=--watch ;;
    esac
}

# Lines of "STATEFULSET/POD/PHASE/READY/ CONTAINER... ".
status_pods() {
    kubectl_target get pods --request-timeout=10s -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.name}/{.status.phase}/{.status.conditions[?(@.type=="Ready")].status}/ {.spec.initContainers[*].name} {.spec.containers[*].name} {"\n"}{end}'
}

# A candidate is NUMBER/POD, where NUMBER is the position of its context in `context_list`.
run_in_candidate() { # CANDIDATE WORD...
    local to=${context_list[${1%/*}]}
    kubectl_target exec "${1#*/}" -c usher -- etcd-usher "${@:2}"
}

responds() { run_in_candidate "$1" version >/dev/null && say "$1"; }

report_of() { # CANDIDATE
    local text
    text=$(run_in_candidate "$1" status --output="${output:-table}") && [ -n "$text" ] && { [ "$output" != json ] || is_json "$text"; } && say "$text"
}

# The pods of such a target have never started, so it has no cluster.
awaits_migration() { # STATEFULSET
    local to to_set=$1 i
    for i in "${!context_list[@]}"; do
        to=${context_list[i]}
        ! grep -qs "^$1/" "$scratch/$i" || waits_for_signal target || return 1
    done
}

# Prints one report for each cluster. Two StatefulSets have the same cluster during a migration. The file `unknown` lists those without one.
# shellcheck disable=SC2013,SC2086 # one word for each name or candidate
report_each_cluster() {
    local name own text id seen=''
    for name in $(sort -u <<<"$set_names"); do
        own=$(tr ' ' '\n' <<<"$candidates" | grep -E "/$name-[0-9]+\$")
        text=$(output=json first_to_succeed report_of $own)
        id=$(json_field "$text" cluster_id | grep -E '^[0-9a-f]+$')
        [[ -z $id || "$seen " != *" $id "* ]] || continue
        [ "$output" = json ] || text=$(first_to_succeed report_of $own)
        if [ -z "$text" ]; then
            warn "no agent of the StatefulSet $name responded, so its state is unknown. For its pods, add --set $name"
            awaits_migration "$name" || say "$name" >>"$scratch/unknown"
            continue
        fi
        seen="$seen $id"
        if [ "$output" = json ]; then say "$(tr -d '\r\n' <<<"$text")"; else printf 'StatefulSet %s:\n%s\n\n' "$name" "$text"; fi
    done
}

# With -o json, the first cluster has the others in `other_clusters`.
report_all_clusters() {
    local reports
    reports=$(report_each_cluster)
    if [ "$output" = json ] && [ -n "$reports" ]; then
        with_json_fields "\"other_clusters\":[$(sed 1d <<<"$reports" | paste -sd, -)]" "$(sed -n 1p <<<"$reports")"
    else
        printf %s "$reports"
    fi
}

# kubectl's column STATUS names the cause, such as Init:ImagePullBackOff.
# shellcheck disable=SC2086 # one word for each pod
show_pods() {
    local i names
    for i in "${!context_list[@]}"; do
        to=${context_list[i]}
        names=$(agent_pods "$scratch/$i" 2>/dev/null | cut -d/ -f2)
        [ -n "$names" ] || continue
        kubectl_target get pod $names --request-timeout=10s -o wide | plain
        say "For the events of a pod, run: $(printed_kubectl target describe pod "${names%%$'\n'*}")"
    done
}

agent_pods() { grep ' usher ' "$1" | grep "^${status_set:-[^/]*}/"; } # FILE of status_pods

# Returns only if no candidate responds.
watch_in_any() { # CANDIDATE...
    local found terminal=''
    found=$(first_to_succeed responds "$@") || return 0
    to=${context_list[${found%/*}]}
    progress ''
    [ ! -t 0 ] || [ ! -t 1 ] || terminal=-it
    # With -o json, file descriptor 8 is the standard output, and the stream is the whole result.
    [ "$output" != json ] || { exec 1>&8; terminal='' exit_handlers=remove_scratch; }
    kubectl_target exec $terminal "${found#*/}" -c usher -- etcd-usher status --output="${output:-table}" --watch
    exit
}

# Prints advice if the scheduler has found no free node for a Pending pod.
missing_nodes() { # LINES of status_pods
    local pod
    pod=$(grep -m 1 /Pending/ <<<"$1" | cut -d/ -f2)
    [ -n "$pod" ] || return 0
    case $(kubectl_target get pod "$pod" --request-timeout=10s -o 'jsonpath={.status.conditions[?(@.type=="PodScheduled")].message}' 2>/dev/null) in
        *"topology spread constraints"*) printf %s ". $pod is Pending, and may not share a node with another member. Add or uncordon a node. To let members share one,
upgrade the chart with separateNodes=preferred, and delete the Pending pods" ;;
    esac
}

# Adds the context `to` to `summary` and `summary_json`, its StatefulSets to `set_names`, and its running pods to `candidates`, the ready ones first.
summarize_context() { # FILE of status_pods, named by the context's number
    local pods names text error='' ready=null total=null
    if [ -e "$1" ]; then
        pods=$(agent_pods "$1")
        names=$(awk -F/ '$2 ~ "^" $1 "-[0-9]+$" { print $1 }' <<<"$pods" | sort -u)
        set_names=$set_names$names$'\n'
        [[ $names != *$'\n'* ]] || has_several_sets=yes
        ready=$(grep -c '/Running/True/' <<<"$pods") total=$(grep -c . <<<"$pods")
        text="$ready of $total pods ready$(missing_nodes "$pods")"
        [ -n "$pods" ] || text="no pod runs etcd-usher${status_set:+ in the StatefulSet $status_set}${to_space:+ in the namespace $to_space}"
        candidates="$candidates $(grep /Running/ <<<"$pods" | sort -t/ -k4,4r | cut -d/ -f2 | sed "s|^|${1##*/}/|")"
    else
        error=$(tail -n 1 "$1.error" | plain)
        text="cannot list the pods: $error"
    fi
    summary="$summary$to: $text"$'\n'
    summary_json="$summary_json${summary_json:+,}{\"name\":$(json_string "$to"),\"pods\":$total,\"ready\":$ready,\"error\":$(json_string "$error")}"
}

# shellcheck disable=SC2086 # one word for each process or candidate
status_command() {
    local context_list i pids='' candidates='' report='' summary='' summary_json='' warning='' set_names='' has_several_sets='' ok=true
    [ -n "$contexts" ] || contexts=$(current_context) || exit
    case ,$contexts, in *,,*) usage_error "--contexts: \"$contexts\" contains an empty name." ;; esac
    IFS=, read -ra context_list <<<"$contexts"
    [ ${#context_list[@]} -eq 1 ] || refuse_single_cluster_flags
    make_scratch
    progress "reading the pods in $contexts"
    # Query in parallel, because an unreachable cluster takes 10 s to time out.
    for i in "${!context_list[@]}"; do
        to=${context_list[i]}
        { status_pods >"$scratch/$i" 2>"$scratch/$i.error" || rm -f "$scratch/$i"; } &
        pids="$pids $!"
        unmaintained_names target >"$scratch/$i.warning" &
        pids="$pids $!"
    done
    wait $pids
    for i in "${!context_list[@]}"; do
        to=${context_list[i]}
        summarize_context "$scratch/$i"
        [ -n "$warning" ] || warning=$(<"$scratch/$i.warning")
    done
    progress "asking the pods in $contexts"
    if [ -n "$watch" ]; then
        [ -z "$has_several_sets" ] || warn "several StatefulSets run etcd-usher, and --watch shows only one cluster. Select it with --set"
        watch_in_any $candidates
    elif [ -n "$has_several_sets" ]; then
        report=$(report_all_clusters)
    else
        report=$(first_to_succeed report_of $candidates)
    fi
    [[ -n $report && ! -e $scratch/unknown ]] || ok=false
    if [ "$output" != json ]; then
        [ -z "$report" ] || printf '%s\n\n' "$report"
        printf %s "$summary"
    elif [ -n "$report" ]; then
        result=$(with_json_fields "\"ok\":$ok,\"contexts\":[$summary_json]" "$report")
    else
        result="{\"ok\":false,\"contexts\":[$summary_json]}"
    fi
    [ -z "$warning" ] || say "WARNING: $warning" >&2
    [ "$ok" = false ] || return 0
    show_pods >&2
    [ -n "$report" ] || fail "no agent responded in any of these contexts. etcd itself may still be serving clients"
    fail "the state of these StatefulSets is unknown: $(paste -sd' ' - <"$scratch/unknown")"
}
