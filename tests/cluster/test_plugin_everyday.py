"""`kubectl usher snapshot`, `verify`, `defrag`, `status` and `version`, with real agents and etcd in a simulated StatefulSet."""
import re

import pytest
from bed import call
from bed.client import encode, read_keys
from bed.everyday import members, result_of, untouched
from bed.process import wait_until
from bed.releases import FIRST_RELEASE, LAST_WITH_SCRIPT, programs_of
from bed.restore import put
from bed.screen import Screen


def database_bytes(pod):
    return int(call(pod.client, "/v3/maintenance/status")["dbSize"])


def fill_history(pod):
    for _ in range(40):
        call(pod.client, "/v3/kv/put", {"key": encode("large"), "value": encode("x" * 500_000)}, timeout=20)
    put(pod, "kept")


def cut_output(west, command, times):
    """As `kubectl exec` can: it loses the end of the output, and exits with 0."""
    def reply(_, arguments):
        return 0, west.kubectl._exec(arguments, b"")[1][:-20], b""
    west.kubectl.intercept(lambda verb, arguments: verb == "exec" and command in arguments, reply, times)


def test_snapshots(bed, install):
    backups = bed.folder / "backups"
    backups.mkdir()
    west = install(bed.set(1), env={"USHER_SNAPSHOT_TO": f"file:{backups}", "USHER_SNAPSHOT_EVERY": "24h"})
    usher, file = west.kubectl.usher, bed.folder / "it's.db"
    put(west.pods[0], "kept")
    cut_output(west, "snapshot", 1)
    assert result_of(usher("snapshot", "save", file, "-o", "json")) == {"ok": True, "file": str(file), "bytes": file.stat().st_size}
    assert file.stat().st_mode & 0o777 == 0o600 and usher("snapshot", "verify", file).code == 0
    saved = file.read_bytes()
    assert usher("snapshot", "save", file).code == 2, "it asks before it overwrites"
    cut_output(west, "snapshot", 3)
    assert usher("snapshot", "save", file, "-y").code == 1
    assert file.read_bytes() == saved and not list(bed.folder.glob("*.part*"))
    file.write_bytes(saved[:-1])
    assert usher("snapshot", "verify", file).code == 3

    place = result_of(usher("snapshot", "save", f"file:{backups}", "-o", "json"))["place"]
    assert place in [entry["place"] for entry in result_of(usher("snapshot", "list", "-o", "json"))["snapshots"]]
    assert any(row.endswith(f"{west.record['cluster-id']:16}  {place}") and " kB " in row for row in usher("snapshot", "list").output.splitlines())
    assert "The snapshot is intact." in usher("snapshot", "verify", place).output
    (backups / "cut.db").write_bytes(saved[:-4096])
    damaged = usher("snapshot", "verify", f"file:{backups}/cut.db", "-o", "json")
    assert damaged.code != 0 and not result_of(damaged)["ok"]
    cut_output(west, "snapshot", 1)
    assert usher("snapshot", "list").code == 1


@pytest.mark.one_version
@pytest.mark.parametrize("commit", [None, *(pytest.param(commit, marks=pytest.mark.slow) for commit in ("cf6b3d6", "efef1dad", "402abd4c"))])
def test_the_tables_come_from_the_agent(bed, install, commit):
    (pod,), backups = bed.set(1), bed.folder / "backups"
    pod.programs = commit and programs_of(commit)
    west = install([pod])
    archive, location = pod.data / "usher-archive-20260101T000000Z-replaced-c1", f"file:{backups}"
    backups.mkdir()
    archive.mkdir()
    (archive / "db").write_text("old data")
    put(pod, "deleted")
    revision = int(call(pod.client, "/v3/kv/deleterange", {"key": encode("deleted")})["header"]["revision"])

    def text_of(*arguments):
        done = west.kubectl.usher(*arguments)
        assert done.code == 0 and '"ok"' not in done.output, done.output
        return done.output

    assert location in text_of("snapshot", "list", location), "an empty location is no error"
    assert "SHA-256" in text_of("snapshot", "save", location) and "SHA-256" in text_of("snapshot", "verify", location)
    assert west.exec(pod, "snapshot", location, "--list").stdout.decode() in text_of("snapshot", "list", location)
    assert commit == "cf6b3d6" or re.search(rf"undelete.* --to-revision[= ]{revision - 1}\b", text_of("changes"))
    assert re.search(rf"(?s){archive.name}.*kubectl usher archives etcd-0 --context .* --delete-replaced", text_of("archives"))
    assert "deleted 1 archive" in text_of("archives", "etcd-0", "--delete", archive.name, "-y") and not archive.exists()
    refused = west.kubectl.usher("archives", "etcd-0", "--delete", archive.name, "-y", "-o", "json")
    assert (refused.code, result_of(refused)["reason"]) == (3, "archive-not-found")
    assert "no member to remove" in text_of("remove-member", "8e9e05c52164694e", "-y")


@pytest.mark.one_version
@pytest.mark.parametrize("commit", [None, pytest.param(LAST_WITH_SCRIPT, marks=pytest.mark.slow)])
def test_the_output_fits_a_terminal(bed, install, commit):
    pod, = bed.set(1)
    pod.programs = commit and programs_of(commit)
    kubectl = install([pod]).kubectl

    def lines_of(columns, *arguments):
        text, _ = Screen([kubectl.plugin, *arguments], kubectl.env, columns).end()
        print(text)
        return text.splitlines()

    for columns in (60, 80, 120):
        table = lines_of(columns, "status")
        assert "1 voter, 1 healthy" in " ".join(table)
        assert columns < 80 or commit or f"> {pod.flags['name']} " in " ".join(table), "the name is whole"
        assert commit or max(map(len, table)) <= columns, "an older agent assumes 100 columns"
        assert max(map(len, lines_of(columns, "defrag", "--keep=1", "--dry-run", "--set=absent"))) <= columns


def test_verify_defrag_status_and_version(bed, install):
    pod, = bed.set(1)
    west = install([pod])
    usher = west.kubectl.usher
    assert result_of(usher("verify", "-o", "json"))["reason"] == "verify-same"
    cut_output(west, "verify", 1)
    assert usher("verify").code == 1
    status = result_of(usher("status", "-o", "json"))
    assert status["contexts"] == [{"name": west.namespace, "pods": 1, "ready": 1, "error": None}] and status["cluster"]["voters"] == 1
    version = result_of(usher("version", "-o", "json"))
    assert [(one["name"], one["version"].split("+")[0]) for one in version["pods"]] == [("etcd-0", version["plugin"])], "apart from the commit"

    fill_history(pod)
    assert usher("defrag", "--keep", "1", "--dry-run").code == 0 and usher("defrag", "--keep", "1").code == 2
    assert database_bytes(pod) > 15e6
    assert usher("defrag", "--keep", "1", "-y").code == 0
    assert database_bytes(pod) < 3e6 and "kept" in read_keys(pod.client)


@pytest.mark.slow
def test_the_exit_codes_of_the_agent_are_passed_on(bed, install):
    pods = bed.set(3)
    west = install(pods)
    west.lose_nodes(pods[0])
    done = west.kubectl.usher("verify", "-o", "json")
    assert (done.code, result_of(done)["reason"]) == (4, "verify-silent")
    assert "DNS" in done.output, "a voter whose name resolves slowly looks the same as one that is down"
    assert re.search(r"comparing the members from etcd-[12] \(", done.output), "it reports progress while the agent waits"
    assert west.kubectl.usher("version").code == 1


@pytest.mark.slow
def test_pods_of_the_first_release(bed, install):
    pods, backups = bed.set(2), bed.folder / "backups"
    for pod in pods:
        pod.programs = programs_of(FIRST_RELEASE)
    west = install(pods, env={"USHER_STALE_DATA": "refuse"})
    usher = west.kubectl.usher
    backups.mkdir()
    fill_history(pods[0])
    for arguments in (["verify"], ["version"], ["status"], ["defrag", "--dry-run"], ["defrag", "--keep=1", "-y"], ["snapshot", "save"],
                      ["snapshot", "save", f"file:{backups}"], ["snapshot", "verify", f"file:{backups}"]):
        assert result_of(usher(*arguments, "-o", "json"))["ok"], arguments
    assert all(database_bytes(pod) < 3e6 for pod in pods) and len(list(backups.glob("*.db"))) == 1
    with untouched(west, pods[0]):
        for arguments in (["snapshot", "list", f"file:{backups}"], ["replace", "etcd-1", "-y"], ["approve", "etcd-1", "-y"]):
            assert usher(*arguments).code == 3

    assert west.exec(pods[1], "leave").returncode == 0
    west.delete_pod(pods[1])
    wait_until(lambda: usher("approve", "etcd-1", "--dry-run").code == 0, "the pod asks", every=2)
    assert usher("approve", "etcd-1", "-y").code == 0
    west.wait_ready()
    assert len(members(pods[1])) == 2
