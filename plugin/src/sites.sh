# The StatefulSets that a command works on: a SITE is "source" or "target". Only a migration has a source.
from='' to='' from_space='' to_space='' from_set=etcd to_set=etcd

kubectl_source() { kubectl --context "$from" ${from_space:+--namespace "$from_space"} "$@"; }
kubectl_target() { kubectl --context "$to" ${to_space:+--namespace "$to_space"} "$@"; }
kubectl_at() { "kubectl_$1" "${@:2}"; } # SITE ARGUMENT...
kubectl_in_context() { kubectl --context "$(context_of "$1")" "${@:2}"; } # SITE ARGUMENT...: the caller passes the namespace
context_of() { [ "$1" = source ] && printf %s "$from" || printf %s "$to"; }
set_of() { [ "$1" = source ] && printf %s "$from_set" || printf %s "$to_set"; }
printed_kubectl() { # SITE ARGUMENT...: prints the kubectl command as a user would type it
    local site=$1 context=$from space=$from_space
    shift
    [ "$site" = source ] || { context=$to space=$to_space; }
    printf 'kubectl%s --context %s%s %s' "$(printed_kubectl_flags)" "$context" "${space:+ -n $space}" "$*"
}
print_and_run_kubectl() { # SITE ARGUMENT...: prints the kubectl command, and runs it unless this is a dry run
    say "  $(printed_kubectl "$@")"
    [ -n "$dry" ] || kubectl_at "$@" >/dev/null
}
statefulset_field() { kubectl_at "$1" get statefulset "$(set_of "$1")" --ignore-not-found -o "jsonpath=$2"; } # SITE JSONPATH
object_uid() { kubectl_at "$1" get "$2" "$3" --ignore-not-found -o 'jsonpath={.metadata.uid}' </dev/null; } # SITE KIND NAME

# Prints REPLICAS:FULL-SIZE:agent|plain. The full size is kept in an annotation of the StatefulSet from the first step
# on.
replica_counts() {
    local site=$1 answer replicas full_size names kind=plain
    answer=$(statefulset_field "$site" '{.spec.replicas} {.metadata.annotations.etcd-usher\.io/members} / {.spec.template.spec.containers[*].name} {.spec.template.spec.initContainers[*].name}') ||
        fail "cannot read the StatefulSet $(set_of "$site") in context $(context_of "$site"); see kubectl's error above." 1
    [ -n "$answer" ] || fail "the $site StatefulSet $(set_of "$site") does not exist. $(missing "$site")" 3
    names=" ${answer#* / } "
    read -r replicas full_size <<TEXT
${answer%% / *}
TEXT
    case $names in *' usher '*) kind=agent ;; esac
    printf '%s:%s:%s' "$replicas" "${full_size:-0}" "$kind"
}
missing() {
    if [ "$1" = target ]; then
        say "Install it first, with the output of \`kubectl usher values\` (docs/migrate-between-clusters.md), or select it with --to-set"
    else
        say "Select it with --from-set"
    fi
}

of_usher() { # FIELD [SITE]: prints it for the usher container, whether that is an init container or a regular one
    local field="[?(@.name==\"usher\")].$1"
    statefulset_field "${2:-target}" "{.spec.template.spec.initContainers$field}{.spec.template.spec.containers$field}"
}
each_of_usher() { # LIST JSONPATH: prints a line for each item in that list of the usher container
    local items="[?(@.name==\"usher\")].${1}[*]}$2{\"\\n\"}{end}"
    statefulset_field target "{range .spec.template.spec.initContainers$items{range .spec.template.spec.containers$items"
}

record_name() {
    local setting
    setting=$(of_usher 'env[?(@.name=="USHER_SET_RECORD")].value')
    say "${setting#configmap:}"
}

pods_of() { # SITE: prints its pods, except terminating and completed ones
    kubectl_at "$1" get pods -o 'jsonpath={range .items[?(@.status.phase!="Succeeded")]}{.metadata.ownerReferences[0].name}/{.metadata.name}/{.metadata.deletionTimestamp}{"\n"}{end}' |
        sed -n "s|^$(set_of "$1")/\(.*\)/$|\1|p"
}
