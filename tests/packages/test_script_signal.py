"""The start signal of a site that was detached after an earlier migration. kubectl is a shell function."""
import pytest
from script_functions import shell


@pytest.mark.parametrize("get, delete, expected", [
    pytest.param("echo uid", "true", "deleting\n0", id="present"),
    pytest.param("true", "true", "0", id="absent"),
    pytest.param("echo 'Error from server (Forbidden): no access' >&2; false", "true", "0", id="no-access-to-configmaps"),
    pytest.param("echo 'Unable to connect to the server' >&2; false", "true", "1", id="read-fails"),
    pytest.param("echo uid", "false", "deleting\n1", id="deletion-fails"),
])
def test_a_signal_that_may_remain_is_reported(user, get, delete, expected):
    script = f"""from_set=etcd
        signal_of() {{ :; }}
        kubectl_source() {{
            case "$1 $2 $3" in
                'get configmap etcd-may-start') {get} ;;
                'delete configmap etcd-may-start') echo deleting >&3; {delete} ;;
                *) echo "unexpected: $*" >&3 ;;
            esac
        }}
        withdraw_signal source 3>&1
        printf %s $?"""
    assert shell(user, script) == (0, expected)
