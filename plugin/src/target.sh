# The flags that name the one StatefulSet of a command.
target_help() {
    cat <<'TEXT'
  --context CONTEXT            the kubectl context (default: the current one)
  -n, --namespace NAMESPACE    the namespace (default: that of the context)
  --set STATEFULSET            the StatefulSet (default: etcd)
TEXT
}

target_flag() { # FLAG VALUE
    case $1 in
        --namespace) to_space=$2 ;;
        --set) to_set=$2 ;;
    esac
}
