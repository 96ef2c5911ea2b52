"""A kubectl that records its arguments and gives fixed answers, for tests that need no cluster.

tests/charts/test_fake_kubectl.py compares the form of these answers with those of the real kubectl.
"""
KUBECTL = r"""#!/bin/sh
printf '%s\n' "kuberc=$KUBERC $*" >>"$HOME/calls"
case " $* " in
    *" ${HANG:-nothing} "*) touch "$HOME/hangs"; sleep 100 ;;
    *' current-context '*) echo here ;;
    *' get-contexts '*) printf 'east\nwest\n' ;;
    *' get namespaces '*) printf 'namespace/prod\nnamespace/test\n' ;;
    *' get statefulset missing '*) ;;
    *' get statefulset '*'{.spec.replicas} {'*) echo '3 3 / usher' ;;
    *' get statefulset '*'={.spec.replicas} '*) echo 3 ;;
    *' get statefulset '*'={.metadata.namespace}/{.spec.serviceName} '*) echo prod/etcd ;;
    *' get statefulset '*'={.metadata.namespace} '*) echo prod ;;
    *' get statefulset '*'={.spec.serviceName} '*) echo etcd ;;
    *' get pods,services '*) [ ! -e "$HOME/offline" ] && echo 'Pod|etcd-0|etcd|etcd-0|Running|127.0.0.7|||' ;;
    *' get pods '*'Succeeded'*) echo etcd/etcd-0/ ;;
    *' apply '*) cat >/dev/null ;;
    *' get pods '*' name '*) printf 'pod/etcd-0\npod/etcd-1\npod/web-abc\n' ;;
    *' get pods '*) printf '%s\n' "${PODS-etcd/etcd-0//True/ usher etcd }" ;;
    *' etcd-usher version --output=json '*) echo '{"capabilities":["archives","changes","question","replace","restore","undelete",
        "--decryption-key","--for-plugin","--from-cluster","--list","--new-volume","--to-revision"]}' ;;
    *' etcd-usher version '*) echo 'etcd-usher 9.9.9' ;;
    *' --output=json '* | *' --for-plugin '*) echo "working$TEXT" >&2; sleep "${SLEEP:-0}"; printf '%s\n' "$ANSWER" ;;
esac
"""
THREE_PODS = """
*' get pods '*Succeeded*) printf 'etcd/etcd-%s/\\n' 0 1 2 ;;
*' get pods '*status.phase*) printf 'etcd/etcd-%s/Running/True/ usher etcd \\n' 0 1 2 ;;
*' get pods '*) printf 'etcd/etcd-%s//True/ usher etcd \\n' 0 1 2 ;;
*' get statefulset etcd '*'{.spec.replicas} {'*) echo '3 usher etcd' ;;
"""
OLD_AGENT = "*' etcd-usher version --output=json '*) exit 2 ;;"  # it lists no capabilities


def with_three_pods(*cases):
    """The script, with further cases of its `case` statement. They take precedence."""
    start = 'case " $* " in\n'
    return KUBECTL.replace(start, start + "\n".join(cases) + THREE_PODS)
