# `kubectl usher status`. Any pod knows all members, also those in other Kubernetes clusters, so the first pod that answers is enough.
contexts='' space='' set='' watch=''

status_help() {
    cat <<'TEXT'
usage: kubectl usher status [--contexts CONTEXT,...] [-n NAMESPACE] [FLAGS]

Shows all members of an etcd cluster, and how many may fail. It changes nothing.

flags:
  --contexts CONTEXT,...       where the members run (default: the current context)
  --context CONTEXT            the same as --contexts
  -n, --namespace NAMESPACE    the namespace, the same in all contexts (default: that of each context)
  --set STATEFULSET            the StatefulSet (default: any that runs etcd-usher)
  -w, --watch                  repeat whenever something changes, until Ctrl-C

examples:
  kubectl usher status -n prod
  kubectl usher status --contexts west,east,north -n prod
TEXT
}

status_flag() { # FLAG VALUE
    case $1 in
        --contexts | --context) contexts=$contexts${contexts:+,}$2 ;;
        --namespace) space=$2 ;;
        --set) set=$2 ;;
        --watch) watch=--watch ;;
    esac
}

in_context() { # CONTEXT WORD...
    local context=$1
    shift
    kubectl --context "$context" ${space:+--namespace "$space"} "$@"
}

# SET/POD/PHASE/READY/ and the containers of each pod; no SET where a pod is of none.
status_pods() { # CONTEXT
    in_context "$1" get pods --request-timeout=10s -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.name}/{.status.phase}/{.status.conditions[?(@.type=="Ready")].status}/ {.spec.initContainers[*].name} {.spec.containers[*].name} {"\n"}{end}'
}

table='' lines=''
fetch_table() { # CONTEXT POD: the table, unless there is one
    [ -z "$table" ] || return 0
    if [ -n "$watch" ]; then
        in_context "$1" exec -it "$2" -c usher -- etcd-usher status --output=table --watch
        exit
    fi
    table=$(in_context "$1" exec "$2" -c usher -- etcd-usher status --output=table 2>/dev/null </dev/null) || table=''
}

status_command() {
    local pids=()
    [ -n "$contexts" ] || contexts=$(current_context) || exit
    make_scratch
    IFS=, read -ra context_list <<<"$contexts"
    for i in "${!context_list[@]}"; do { status_pods "${context_list[i]}" >"$scratch/$i" 2>"$scratch/$i.why" || rm -f "$scratch/$i"; } & pids+=($!); done
    wait "${pids[@]}"
    for i in "${!context_list[@]}"; do
        context=${context_list[i]}
        if [ ! -e "$scratch/$i" ]; then
            lines="$lines$context: its API does not answer: $(tail -n 1 "$scratch/$i.why" | plain)"$'\n'
            continue
        fi
        pods=$(grep ' usher ' "$scratch/$i" | grep "^${set:-[^/]*}/")
        while IFS=/ read -r _ pod _; do # the ready ones first
            [ -z "$pod" ] || fetch_table "$context" "$pod"
        done < <(grep '/Running/' <<<"$pods" | sort -t/ -k4,4r)
        if [ -n "$pods" ]; then
            lines="$lines$context: $(grep -c '/Running/True/' <<<"$pods") of $(grep -c . <<<"$pods") pods ready"$'\n'
        else
            lines="$lines$context: no pod with an etcd-usher${set:+ in the StatefulSet $set}${space:+ in the context_listpace $space}"$'\n'
        fi
    done
    [ -z "$table" ] || printf '%s\n\n' "$table"
    printf '%s' "$lines"
    [ -n "$table" ] || fail "no etcd-usher answered in any of them: the cluster may serve all the same" 1
}
