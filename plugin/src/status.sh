# `kubectl usher status`. Any pod knows all members, also those in other Kubernetes clusters, so the first pod that answers is enough.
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
  --set STATEFULSET            the StatefulSet (default: any that runs etcd-usher)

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
    new get pods --request-timeout=10s -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.name}/{.status.phase}/{.status.conditions[?(@.type=="Ready")].status}/ {.spec.initContainers[*].name} {.spec.containers[*].name} {"\n"}{end}'
}

watch_in() { # POD
    local terminal=''
    progress ''
    [ ! -t 0 ] || [ ! -t 1 ] || terminal=-it
    # With -o json, file descriptor 8 is the standard output, and the stream is the whole result.
    [ "$output" != json ] || { exec 1>&8; terminal='' exit_handlers=remove_scratch; }
    new exec $terminal "$1" -c usher -- etcd-usher status --output="${output:-table}" --watch
    exit
}

# Sets `report` to the answer of the first pod that gives one. The ready ones are asked first.
fetch_report() { # PODS
    local name running
    running=$(grep /Running/ <<<"$1" | sort -t/ -k4,4r | cut -d/ -f2)
    for name in $running; do
        [ -z "$report" ] || return 0
        [ -z "$watch" ] || watch_in "$name"
        progress "asking $name in $to"
        report=$(new exec "$name" -c usher -- etcd-usher status --output="${output:-table}" 2>/dev/null </dev/null) || report=''
        [ "$output" != json ] || is_json "$report" || report=''
    done
}

# Adds the context `to` to `summary` and `summary_json`.
summarize_context() { # FILE of status_pods
    local pods text error='' ready=null total=null
    if [ -e "$1" ]; then
        pods=$(grep ' usher ' "$1" | grep "^${status_set:-[^/]*}/")
        ready=$(grep -c '/Running/True/' <<<"$pods") total=$(grep -c . <<<"$pods")
        text="$ready of $total pods ready"
        [ -n "$pods" ] || text="no pod runs etcd-usher${status_set:+ in the StatefulSet $status_set}${to_space:+ in the namespace $to_space}"
        fetch_report "$pods"
    else
        error=$(tail -n 1 "$1.error" | plain)
        text="cannot list the pods: $error"
    fi
    summary="$summary$to: $text"$'\n'
    summary_json="$summary_json${summary_json:+,}{\"name\":$(json_string "$to"),\"pods\":$total,\"ready\":$ready,\"error\":$(json_string "$error")}"
}

status_command() {
    local context_list i pids='' report='' summary='' summary_json='' warning=''
    [ -n "$contexts" ] || contexts=$(current_context) || exit
    case ,$contexts, in *,,*) usage_error "--contexts: \"$contexts\" contains an empty name." ;; esac
    state='Nothing was changed.'
    IFS=, read -ra context_list <<<"$contexts"
    [ ${#context_list[@]} -eq 1 ] || refuse_single_cluster_flags
    make_scratch
    progress "reading the pods in $contexts"
    # Query in parallel, because an unreachable cluster takes 10 s to time out.
    for i in "${!context_list[@]}"; do
        to=${context_list[i]}
        { status_pods >"$scratch/$i" 2>"$scratch/$i.error" || rm -f "$scratch/$i"; } &
        pids="$pids $!"
    done
    wait $pids
    for i in "${!context_list[@]}"; do
        to=${context_list[i]}
        summarize_context "$scratch/$i"
        [[ -n $warning || ! -e $scratch/$i ]] || warning=$(unmaintained_names new)
    done
    if [ "$output" != json ]; then
        [ -z "$report" ] || printf '%s\n\n' "$report"
        printf %s "$summary"
    elif [ -n "$report" ]; then
        result="{\"ok\":true,\"contexts\":[$summary_json],${report#\{}"
    else
        result="{\"ok\":false,\"contexts\":[$summary_json]}"
    fi
    [ -z "$warning" ] || say "WARNING: $warning" >&2
    [ -n "$report" ] || fail "no agent responded in any of these contexts. etcd itself may still be serving clients"
}
