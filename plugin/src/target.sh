# Selects the StatefulSet that a command works on, and the pod whose agent is queried.
target_named=''
outage_advice='' # what to do if no pod runs the agent, for the commands that are used during an outage

target_help() { # [DEFAULT of --set]
    cat <<'TEXT'
cluster flags:
  --context CONTEXT            the kubectl context (default: the current one)
  -n, --namespace NAMESPACE    the namespace (default: that of the context)
TEXT
    [ $# -eq 0 ] || say "  --set STATEFULSET            the StatefulSet (default: $1)"
}

shared_help() { # [DEFAULT of --set]
    target_help "$@"
    echo
    output_help
}

target_flag() { # FLAG VALUE
    case $1 in
        --namespace) to_space=$2 ;;
        --set) to_set=$2 target_named=yes ;;
    esac
}

# The command for the same StatefulSet, as a user types it.
own_command() { printf 'kubectl usher %s%s --context %s%s' "$*" "$(printed_kubectl_flags)" "$(shell_words "$to")" "${to_space:+ -n $to_space}"; }
own_set_command() { say "$(own_command "$@") --set $to_set"; }

# Lines of "STATEFULSET POD READY" for the pods that have the container "usher" and are not terminating; the ready ones come first.
usher_pods() {
    local found
    found=$(kubectl_target get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.name}/{.metadata.deletionTimestamp}/{.status.conditions[?(@.type=="Ready")].status}/ {.spec.initContainers[*].name} {.spec.containers[*].name} {"\n"}{end}') || return
    awk -F/ '$3 == "" && $5 ~ / usher / && index($2, $1 "-") == 1 { print $1, $2, ($4 == "True" ? "ready" : "unready") }' <<<"$found" | sort -k3,3 -k2,2
}

namespace_text() { say "${to_space:+namespace $to_space of }context $to"; }
refuse_several_sets() { [[ $1 != *,* ]] || fail "several StatefulSets in $(namespace_text) run etcd-usher: select one with --set (${1//,/, })." 2; } # NAME,...

# Sets `to`, `to_set`, and `target_pods` to the names of its pods. Without --set, there has to be only one StatefulSet with etcd-usher.
find_target() {
    local found sets
    to=$(current_context) || exit
    progress "reading the pods in $to"
    found=$(usher_pods) || fail "cannot list the pods in $(namespace_text). Nothing was changed."
    sets=$(cut -d' ' -f1 <<<"$found" | sort -u | paste -sd, -)
    case $target_named/$sets in
        /) fail "no pod in $(namespace_text) runs etcd-usher. Select another namespace with -n.${outage_advice:+ $outage_advice}" 3 ;;
        /*) refuse_several_sets "$sets"; to_set=$sets ;;
    esac
    target_pods=$(awk -v set="$to_set" '$1 == set { print $2 }' <<<"$found")
    [ -n "$target_pods" ] || fail "no pod of the StatefulSet \"$to_set\" in $(namespace_text) runs etcd-usher.${sets:+ StatefulSets that do: ${sets//,/, }.}${outage_advice:+ $outage_advice}" 3
}

# For a command whose only operand is a pod. Sets `subject` to its name, and finds its StatefulSet.
find_target_of_pod() { # OPERAND...
    [ $# -eq 1 ] || usage_error "$command takes the name of one pod."
    case $1 in po/* | pod/* | pods/*) subject=${1#*/} ;; *) subject=$1 ;; esac
    [[ $subject =~ ^[a-z0-9][a-z0-9.-]*-[0-9]+$ ]] || usage_error "\"$1\" is not the name of a StatefulSet's pod, such as etcd-1."
    to_set=${subject%-*} target_named=yes
    find_target
}

# Chooses the pod in which `usher` runs commands from now on.
enter_any() { # POD...
    progress "connecting to a pod of $to_set"
    enter "$@" && return
    # The attempts above hid their errors. This one shows kubectl's error, such as a missing permission for pods/exec.
    within_seconds 5 kubectl_target exec "$1" -c usher -- etcd-usher version >/dev/null
    fail "cannot run etcd-usher in any pod of $to_set.${outage_advice:+ $outage_advice} Check the pods: $(printed_kubectl target get pods -o wide)"
}

# shellcheck disable=SC2086 # one word for each pod
enter_target() { find_target; enter_any $target_pods; }
