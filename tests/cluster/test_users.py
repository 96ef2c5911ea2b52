"""--users-file: the sidecar keeps the application users in etcd."""
import json
import subprocess
import time

import pytest
from bed import call, client as plain, restore
from bed.logs import log_text
from bed.process import wait_until
from bed.restore_from import prepare_restore, save_with_etcdctl
from bed.restore_steps import patch_record
from bed.status import status_of, warnings_of
from bed.tls import Authority, tls_set
from bed.users import SHOP, allows, auth_names, wait_for_shop, with_users, write_users

pytestmark = pytest.mark.usefixtures("root_logs_in")


def roles_of(pod, user):
    return call(pod.client, "/v3/auth/user/get", {"name": user}).get("roles", [])


def raft_index_stays(pod, seconds=4):
    """A login is a Raft entry, like every change of a user."""
    before = call(pod.client, "/v3/maintenance/status")["raftIndex"]
    time.sleep(seconds)
    return call(pod.client, "/v3/maintenance/status")["raftIndex"] == before


def use_jwt(bed, pods):
    key = bed.folder / "jwt.key"
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True, timeout=60)
    for pod in pods:
        pod.etcd_flags = [*pod.etcd_flags, f"--auth-token=jwt,priv-key={key},sign-method=RS256"]


@pytest.mark.parametrize("kind", ["gateway", "grpc-and-jwt"])
def test_a_user_is_created_changed_restored_and_deleted(bed, secret, kind):
    """A client certificate with a common name makes the agent use gRPC."""
    authority = Authority(bed.folder, "ours")
    certificate = authority.client("/O=usher" if kind == "gateway" else "/O=usher/CN=agent")
    pod, = with_users(tls_set(bed, authority, 1, certificate, user="root", password_file=secret))
    if kind != "gateway":
        use_jwt(bed, [pod])
    write_users(bed, {"shop": SHOP})
    pod.start_and_wait()
    wait_for_shop(pod)
    shop = "shop:first-password"
    assert allows(pod, shop, "get", "--prefix", "/config/")
    assert not allows(pod, shop, "put", "/config/a", "1") and not allows(pod, shop, "get", "/shop0") and not allows(pod, shop, "get", "/shop")
    snapshot = save_with_etcdctl(pod)

    write_users(bed, {"shop": {"password": "second-password", "readWrite": ["/config/", "/é"], "read": ["/shop/"]}})
    shop = "shop:second-password"
    wait_until(lambda: allows(pod, shop, "put", "/config/a", "1"), pod.sidecar.tail)
    assert allows(pod, shop, "put", "/éa", "1") and allows(pod, shop, "get", "/shop/a")
    assert not allows(pod, shop, "put", "/shop/a", "1") and not allows(pod, "shop:first-password", "get", "/shop/a")

    users = {"shop": {"password": "second-password", "readWrite": ["/shop/"], "read": ["/other/"]}, "audit": {"password": "audit-password", "read": ["/"]}}
    write_users(bed, users)
    wait_until(lambda: allows(pod, "audit:audit-password", "get", "/shop/a"), pod.sidecar.tail)
    assert not allows(pod, shop, "get", "/config/a")

    prepare_restore(pod, snapshot)
    pod.start_and_wait()
    plain.HEADERS_OF.clear()
    wait_for_shop(pod, "second-password")
    wait_until(lambda: allows(pod, "audit:audit-password", "get", "/shop/a"), pod.sidecar.tail)

    wait_until(lambda: raft_index_stays(pod), "the agent is idle")
    changes = log_text(pod).count("application user")
    del users["audit"]
    write_users(bed, users)
    wait_until(lambda: "deleted the application user audit" in log_text(pod), pod.sidecar.tail)
    assert log_text(pod).count("application user") == changes + 1, "the unchanged user was written again"
    assert auth_names(pod, "user") == {"root", "shop"} and auth_names(pod, "role") - {"root"} == {"etcd-usher/ns/west/shop"}
    assert "-password" not in log_text(pod) and "users-not-applied" not in log_text(pod)


@pytest.mark.one_version
def test_other_users_are_left_alone(bed, secret):
    pod, = bed.grow(with_users(bed.set(1, user="root", password_file=secret)))
    wait_until(lambda: status_of(pod)["auth_enabled"], pod.sidecar.tail)
    call(pod.client, "/v3/auth/role/add", {"name": "manual"})
    for name, password in (("billing", "theirs"), ("unlisted", "theirs"), ("bare", "theirs"), ("shop", SHOP["password"])):
        call(pod.client, "/v3/auth/user/add", {"name": name, "password": password})
    call(pod.client, "/v3/auth/user/grant", {"user": "billing", "role": "manual"})

    write_users(bed, {"billing": SHOP, "bare": SHOP, "root": SHOP, "shop": SHOP})
    wait_for_shop(pod)  # its creation was interrupted before it had a role
    wait_until(lambda: "the user billing" in warnings_of(pod), lambda: warnings_of(pod))
    assert "user-not-ours" in log_text(pod)

    (bed.folder / "west-users.json").write_text('{"users": {"shop": {"password": "first-password"')
    wait_until(lambda: "not a JSON object" in warnings_of(pod), lambda: warnings_of(pod))
    (bed.folder / "west-users.json").unlink()
    wait_until(lambda: "application user" not in warnings_of(pod), lambda: warnings_of(pod))
    wait_for_shop(pod)

    write_users(bed, {})
    wait_until(lambda: auth_names(pod, "role") - {"root"} == {"manual"}, pod.sidecar.tail)
    assert auth_names(pod, "user") == {"root", "billing", "unlisted", "bare"} and "first-password" not in log_text(pod)
    assert [roles_of(pod, name) for name in ("billing", "bare", "root")] == [["manual"], [], ["root"]]
    for name in ("billing", "bare", "unlisted"):
        call(pod.client, "/v3/auth/authenticate", {"name": name, "password": "theirs"})


@pytest.mark.one_version
def test_one_agent_of_three_writes(bed, secret):
    pods = with_users(bed.set(3, user="root", password_file=secret))
    use_jwt(bed, pods)
    bed.grow(pods)
    write_users(bed, {f"app-{number}": SHOP for number in range(10)} | {"shop": SHOP})
    wait_until(lambda: "created the application user shop" in log_text(*pods), pods[0].sidecar.tail)
    wait_for_shop(pods[2])
    assert log_text(*pods).count("application user") == 11


@pytest.mark.one_version
def test_a_leader_checks_the_users_again_in_each_term(bed, secret):
    """The second pod has not received the new file yet, and applies its older one while it leads."""
    first, second = with_users(bed.set(2, user="root", password_file=secret))
    with_users([second], "late")
    write_users(bed, {})
    (bed.folder / "west-users.json").replace(bed.folder / "late-users.json")
    write_users(bed, {"shop": SHOP})
    bed.grow([first, second])
    wait_for_shop(first)

    def transfer(leader, to):
        call(leader.client, "/v3/maintenance/transfer-leadership", {"targetID": call(to.client, "/v3/maintenance/status")["header"]["member_id"]})
    transfer(first, second)
    wait_until(lambda: "deleted the application user shop" in log_text(second), second.sidecar.tail)
    transfer(second, first)
    wait_for_shop(first)


@pytest.mark.one_version
def test_the_target_of_a_migration_takes_over_when_the_source_has_left(bed, secret):
    write_users(bed, {"shop": SHOP, "audit": SHOP, "legacy": SHOP})
    write_users(bed, {"shop": {**SHOP, "read": ["/east/"]}, "audit": {**SHOP, "password": "not-copied"}, "new": SHOP}, "east")
    source, = bed.grow(with_users(bed.set(1, user="root", password_file=secret)))
    wait_for_shop(source)
    wait_until(lambda: "created the application user legacy" in log_text(source), source.sidecar.tail)
    target, = with_users([bed.pod("etcd-0", "east", join=[source], bootstrap="never", user="root", password_file=secret)], "east")
    target.flags["name"] = "east-0"
    target.start_and_wait()
    wait_until(lambda: "the user audit" in warnings_of(target), lambda: warnings_of(target))
    assert "user-password-differs" in log_text(target)
    write_users(bed, {"shop": SHOP, "audit": SHOP, "legacy": SHOP})  # the source makes another pass
    wait_until(lambda: raft_index_stays(target), "both agents are idle")
    assert roles_of(target, "shop") == ["etcd-usher/ns/west/shop"] and roles_of(target, "new") == ["etcd-usher/ns/east/new"]

    source.stop()
    wait_until(lambda: "the user legacy" in warnings_of(target), lambda: warnings_of(target))
    assert "user-not-listed" in log_text(target) and allows(target, "shop:first-password", "get", "/east/a")
    for credentials in ("shop:first-password", "audit:not-copied", "legacy:first-password", "new:first-password"):
        assert allows(target, credentials, "put", "/shop/a", "2"), credentials

    write_users(bed, {"shop": {**SHOP, "password": "second-password"}, "legacy": SHOP}, "east")
    wait_for_shop(target, "second-password")
    wait_until(lambda: auth_names(target, "user") == {"root", "shop", "legacy"} and "application user" not in warnings_of(target), target.sidecar.tail)
    assert roles_of(target, "shop") == ["etcd-usher/ns/west/shop"]


@pytest.mark.one_version
def test_a_restore_applies_todays_list_to_a_backup_from_before_a_migration(bed, deploy, secret):
    """The backup has the roles of another release, and a user that this one has never listed."""
    pod, = with_users(bed.set(1, user="root", password_file=secret))
    use_jwt(bed, [pod])
    write_users(bed, {"shop": SHOP, "contractor": SHOP}, label="source")
    west = deploy([pod], env={name: pod.env_extra[name] for name in ("USHER_USERS_FILE", "USHER_ENABLE_AUTH")}).start()
    wait_for_shop(pod)
    wait_until(lambda: allows(pod, "contractor:first-password", "put", "/shop/a", "1"), pod.sidecar.tail)
    snapshot = restore.save_snapshot(west, "snapshot.db")
    write_users(bed, {"shop": {**SHOP, "password": "second-password"}}, label="target")
    wait_until(lambda: json.loads(west.record["users"])["former"] == ["contractor"], lambda: west.record)
    patch_record(west, users=json.dumps({**json.loads(west.record["users"]), "former": []}))

    assert west.kubectl.usher("restore", "--from", snapshot, "--yes").outcome == restore.COMPLETE
    plain.HEADERS_OF.clear()
    wait_for_shop(pod, "second-password")
    wait_until(lambda: auth_names(pod, "user") == {"root", "shop"}, pod.sidecar.tail)


@pytest.mark.one_version
def test_two_sites_with_the_same_label_change_only_their_own_users(bed, secret):
    """So it is with one release name and advertise.peerUrl=https://$(POD_IP):2380. Both list `shop`, as in a migration."""
    write_users(bed, {"shop": SHOP, "audit": SHOP}, label="same")
    write_users(bed, {"shop": SHOP, "billing": SHOP}, "east", label="same")
    west, = bed.grow(with_users(bed.set(1, user="root", password_file=secret)))
    wait_for_shop(west)
    east, = with_users([bed.pod("etcd-0", "east", join=[west], bootstrap="never", user="root", password_file=secret)], "east")
    east.start_and_wait()
    wait_until(lambda: "cluster-id" in bed.record("east").get("users", {}) and not bed.record()["users"]["sole-manager"], east.sidecar.tail)
    assert auth_names(west, "user") == {"root", "shop", "audit", "billing"}

    write_users(bed, {"shop": {**SHOP, "password": "second-password"}}, label="same")
    wait_until(lambda: "deleted the application user audit" in log_text(west), west.sidecar.tail)
    write_users(bed, {"shop": SHOP, "billing": {**SHOP, "password": "third-password"}}, "east", label="same")
    wait_until(lambda: "the user shop" in warnings_of(east), lambda: warnings_of(east))
    assert "user-password-differs" in log_text(east)
    assert allows(west, "shop:second-password", "get", "/shop/a") and allows(west, "billing:third-password", "get", "/shop/a")


@pytest.mark.one_version
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_handwritten_file(bed, secret, encoding):
    def save(**fields):
        text = json.dumps({"users": {"shop": {"password": SHOP["password"], **fields}}}, indent=2)
        (bed.folder / "new.json").write_bytes(text.replace("\n", "\r\n").encode(encoding))
        (bed.folder / "new.json").replace(bed.folder / "west-users.json")
    save(readWrite=["/shop/"])
    pod, = bed.grow(with_users(bed.set(1, user="root", password_file=secret)))
    wait_for_shop(pod)
    for fields, cause in (({"readwrite": ["/shop/"]}, "`readwrite` is unknown"), ({"readWrite": [""]}, "prefix 1 of `readWrite` is empty"),
                          ({"readWrite": ["/shop/", "/app/*"]}, "the user shop: /app/*")):
        save(**fields)
        wait_until(lambda cause=cause: cause in warnings_of(pod), lambda: warnings_of(pod))
        assert allows(pod, "shop:first-password", "put", "/shop/a", "1")


def test_the_record_and_a_pass_prove_that_etcd_has_a_new_password(bed, deploy):
    """`kubectl usher change-password` relies on these facts."""
    def write(name, generation, password):
        (bed.folder / "next").write_text(json.dumps({"owner": "ns/west", "generation": generation, "users": {"shop": SHOP | {"password": password}}}))
        (bed.folder / "next").replace(bed.folder / name)

    def result_of_pass(*flags):
        return json.loads(west.exec(pod, "apply-users", *flags).stdout)

    (bed.folder / "password").write_text("secret")
    write("west-users.json", 1, SHOP["password"])
    write("older.json", 1, SHOP["password"])
    pod, = bed.set(1, user="root", password_file=bed.folder / "password")
    west = deploy([pod], env={"USHER_USERS_FILE": str(bed.folder / "west-users.json"), "USHER_ENABLE_AUTH": "true"}).start()
    wait_until(lambda: '"cluster-id"' in west.record.get("users", ""), "the first pass is complete")

    write("west-users.json", 2, "second-password")
    wait_until(lambda: json.loads(west.record["users"])["generation"] == 2, "the agent has begun to apply the new file")
    assert result_of_pass(f"--users-file={bed.folder / 'older.json'}") == {"problem": "users-not-applied"}
    assert result_of_pass() == {"problem": None}
    assert call(pod.client, "/v3/auth/authenticate", {"name": "shop", "password": "second-password"}, timeout=60)["token"]
