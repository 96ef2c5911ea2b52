"""`kubectl usher status` in a namespace with several StatefulSets, and `explain` without an agent. Its kubectl is a script."""
import json

import pytest
from bed.plugin import PLUGIN
from plugin_user import User

KUBECTL = r"""#!/bin/sh
case " $* " in
*' current-context '*) echo here ;;
*migration-signal*) echo "$SIGNAL" ;;
*containerID*) echo new/new-0/ ;;
*' get pods '*) printf '%s/ usher etcd \n' cache/cache-0/Running/True etcd/etcd-0/Running/False etcd-b/etcd-b-0/Running/False new/new-0/Pending/False \
    /etcd-errand/Running/True ;;
*' get pod new-0 '*' wide '*) echo 'new-0 0/2 Init:ImagePullBackOff' ;;
*' exec cache-0 '*json*) printf '{\n"cluster_id": "c1"\n}\n' ;;
*' exec etcd-'*json*) echo '{"cluster_id": "e1"}' ;;
*' exec cache-0 '*) echo 'quorum 1 may fail' ;;
*' exec etcd-'*) echo 'quorum LOST' ;;
esac
"""


@pytest.fixture
def user(tmp_path):
    user = User(tmp_path, PLUGIN)
    (tmp_path / "kubectl").write_text(KUBECTL)
    return user


def test_each_cluster_is_shown_once(user):
    code, out, err = user.run("status")
    assert (code, out.count("may fail"), out.count("LOST")) == (1, 1, 1)
    assert "--set new" in err
    result = json.loads(user.run("status -o json")[1])
    assert (result["cluster_id"], result["other_clusters"], result["ok"]) == ("c1", [{"cluster_id": "e1"}], False)


def test_a_target_that_waits_for_its_migration_is_no_failure(user):
    assert user.run("status", SIGNAL="new-may-start")[0] == 0


def test_pods_without_a_running_agent_are_listed_with_the_cause(user):
    code, _, err = user.run("status --set new")
    assert code == 1 and "ImagePullBackOff" in err and "describe pod new-0" in err


@pytest.mark.parametrize("kubectl", ["exit 0", "exit 1"], ids=["no pods", "no API server"])
def test_explain_works_without_an_agent(user, kubectl):
    (user.home / "kubectl").write_text(f"#!/bin/sh\n{kubectl}\n")
    for name, text in (("data-torn", "check the disk"), ("135", "check the disk"), ("EtcdUnavailable", "monitoring.md#etcdunavailable")):
        code, out, err = user.run(f"explain {name} --context west")
        assert code == 0 and text in out and "no agent responded" in err
    code, out, _ = user.run("explain no-such-reason --context west -o json")
    assert code != 0 and json.loads(out)["message"]
