# The flags that name the source and the target, for `move`, `names` and `hosts`.
from_named='' to_named=''

site_flags_help() {
    cat <<'TEXT'
source and target flags:
  --from CONTEXT               the kubectl context of the source (not a snapshot)
  --to CONTEXT                 the kubectl context of the target
  --context CONTEXT            one context for both, instead of --from and --to
  -n, --namespace NAMESPACE    the namespace of both (default: that of each context)
  --from-namespace NAMESPACE   the namespace of the source, if they differ
  --to-namespace NAMESPACE     the namespace of the target, if they differ
  --from-set STATEFULSET       the source (default: the one in the target's annotation, or etcd)
  --to-set STATEFULSET         the target (default: the one installed from `values`, or etcd)
TEXT
}

site_flag() { # FLAG VALUE: the flags that name the source and the target
    case $1 in
        --from) from=$2 ;;
        --to) to=$2 ;;
        --namespace) from_space=$2 to_space=$2 ;;
        --from-namespace) from_space=$2 ;;
        --to-namespace) to_space=$2 ;;
        --from-set) from_set=$2 from_named=yes ;;
        --to-set) to_set=$2 to_named=yes ;;
    esac
}

choose_contexts() {
    [ -z "$context" ] || [ -z "$from$to" ] || fail "--context cannot be combined with --from and --to" 2
    if [ -z "$from$to" ] && [[ -n $context || $from_set/$from_space != "$to_set/$to_space" ]]; then # within one Kubernetes cluster
        from=$(current_context) || exit
        to=$from
    fi
    { [ -n "$from" ] && [ -n "$to" ]; } || fail "--from and --to are required: the kubectl contexts of the source and the target (see \`kubectl config get-contexts\`)" 2
    [ "$from" = "$to" ] || refuse_single_cluster_flags
}
