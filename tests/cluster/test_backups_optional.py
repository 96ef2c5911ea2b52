"""A backup never keeps etcd from starting: a missing file or an invalid setting fails only the backups, and says so."""
import subprocess

import pytest
from backup_status import CONTINUOUS, back_up_key, run_in
from bed.age_keys import new_age_key
from bed.bed import USHER, etcd_binary
from bed.client import read_keys
from bed.process import wait_until
from bed.restore import COMPLETE, put, put_on_disk
from bed.stateful_set import environment_of
from s3_server import KEY, S3Server

pytestmark = pytest.mark.one_version
LOCATION = "s3://backups/etcd"


class Secrets:
    """An S3 server with TLS, and the directories in which the kubelet would mount its Secrets."""

    def __init__(self, bed):
        address, certificate, key = bed.address(200), bed.folder / "s3.crt", bed.folder / "s3.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj", "/O=s3",
                        "-addext", f"subjectAltName=IP:{address}", "-keyout", key, "-out", certificate], check=True, capture_output=True, timeout=60)
        self.server, self.folder = S3Server(address, certificate={"cert": certificate, "key": key}), bed.folder / "secrets"
        self.public_key = new_age_key(bed.folder / "age.key")
        self.files = {"AWS_ACCESS_KEY_ID": KEY[0], "AWS_SECRET_ACCESS_KEY": KEY[1], "ca.crt": certificate.read_text(),
                      "key": (bed.folder / "age.key").read_text()}
        self.folder.mkdir()
        self.create()
        (bed.folder / "token").write_text("token")
        self.env = {"AWS_ENDPOINT_URL": self.server.url, "USHER_S3_CREDENTIALS": str(self.folder), "AWS_CA_BUNDLE": str(self.folder / "ca.crt"),
                    "USHER_DECRYPTION_KEY": str(self.folder / "key"),
                    # Neither this identity nor this CA may stand in for a missing one.
                    "AWS_WEB_IDENTITY_TOKEN_FILE": str(bed.folder / "token"), "AWS_ROLE_ARN": "arn:aws:iam::111122223333:role/other",
                    "AWS_ENDPOINT_URL_STS": self.server.url, "SSL_CERT_FILE": str(certificate), "CURL_CA_BUNDLE": str(certificate)}
        self.backup_env = {**self.env, **CONTINUOUS, "USHER_SNAPSHOT_TO": LOCATION, "USHER_SNAPSHOT_RECIPIENTS": self.public_key}

    def create(self):
        for name, text in self.files.items():
            (self.folder / name).write_text(text)

    def delete(self, *names):
        for name in names or self.files:
            (self.folder / name).unlink()


@pytest.fixture(name="secrets")
def secrets_fixture(bed):
    secrets = Secrets(bed)
    yield secrets
    secrets.server.close()


@pytest.mark.parametrize("missing, cause", [((), "AWS_ACCESS_KEY_ID is missing"), (("AWS_SECRET_ACCESS_KEY",), "AWS_SECRET_ACCESS_KEY is missing"),
                                            (("ca.crt",), "cannot read the CA file")], ids=["secret", "one-key", "ca"])
def test_backups_resume_when_the_secret_returns(bed, secrets, missing, cause):
    pod, = bed.set(1, leave="asked")
    pod.env_extra |= secrets.backup_env
    secrets.delete(*missing)
    pod.start_and_wait()
    put(pod, "served")
    assert "snapshots.s3." in pod.await_warning(cause, limit=120)
    assert not secrets.server.requests

    secrets.create()
    back_up_key(pod, "resumed")
    assert all(name.endswith(".age") for name in secrets.server.objects["backups"])


@pytest.mark.parametrize("missing, cause", [((), "AWS_ACCESS_KEY_ID is missing"), (("ca.crt",), "cannot read the CA file"), (("key",), "private key")],
                         ids=["secret", "ca", "decryption-key"])
def test_only_a_bootstrap_waits_for_the_secrets_of_restore_from(bed, secrets, missing, cause):
    etcd_binary(bed.version, "etcdutl")
    source, = bed.set(1, leave="asked")
    source.env_extra |= secrets.backup_env
    back_up_key(source.start_and_wait(), "saved")
    source.kill()

    pod, = bed.set(1, "east", leave="asked", restore_from=LOCATION)
    pod.env_extra |= secrets.env
    secrets.delete(*missing)
    pod.begin()
    wait_until(lambda: cause in (pod.folder / "init.log").read_text(), pod.starting.tail)
    assert pod.starting.is_running and not (pod.data / "member").exists()
    secrets.create()
    wait_until(pod.go_on, "the snapshot is fetched")
    assert "saved" in read_keys(pod.wait_ready().client)

    pod.stop()
    secrets.delete()
    assert "saved" in read_keys(pod.start_and_wait().client)


@pytest.mark.parametrize("name, value, cause", [
    ("USHER_SNAPSHOT_RECIPIENTS", "age1short", "USHER_SNAPSHOT_RECIPIENTS"), ("USHER_S3_IDENTITY", "irsa", "USHER_S3_IDENTITY"),
    ("USHER_SNAPSHOT_EVERY", "daily", "USHER_SNAPSHOT_EVERY"), ("USHER_SNAPSHOT_TO", "", "needs --snapshot-to"),
    ("USHER_SNAPSHOT_NAMESPACE", "production", "belongs to the namespace")])
def test_an_invalid_backup_setting_does_not_stop_etcd(bed, secrets, name, value, cause):
    pod, = bed.set(1, leave="asked")
    pod.env_extra |= {**secrets.backup_env, name: value}
    pod.start_and_wait()
    put(pod, "served")
    pod.await_warning(cause, limit=120)
    if name == "USHER_SNAPSHOT_EVERY":
        assert "etcd_usher_snapshot_schedule_seconds 3600" in pod.probe("/metrics")[1], "the alert needs an interval"
    else:
        wait_until(lambda: '"schedule-failed"' in (pod.folder / "sidecar.log").read_text(), "the snapshot counts as failed")
    if name in ("USHER_SNAPSHOT_RECIPIENTS", "USHER_S3_IDENTITY"):
        assert run_in(pod, "snapshot", LOCATION).returncode == 2
    pod.stop()
    assert not secrets.server.objects["backups"]


def test_backups_are_taken_in_the_namespace_of_the_location(bed, secrets):
    pod, = bed.set(1, leave="asked")
    pod.env_extra |= {**secrets.backup_env, "USHER_SNAPSHOT_NAMESPACE": "production", "POD_NAMESPACE": "production"}
    back_up_key(pod.start_and_wait(), "saved")
    assert secrets.server.objects["backups"]


def test_a_manual_snapshot_does_not_reach_the_location_of_another_namespace(bed, secrets):
    pod, = bed.set(1, leave="asked")
    pod.env_extra |= {**secrets.backup_env, "USHER_SNAPSHOT_NAMESPACE": "production", "POD_NAMESPACE": "staging"}
    pod.start_and_wait()
    for spelling in (LOCATION, f"{LOCATION}/", f"{LOCATION}/manual.db.gz.age"):
        refused = run_in(pod, "snapshot", spelling)
        assert refused.returncode == 2 and "belongs to the namespace" in refused.stderr, refused.stderr
    assert not secrets.server.objects["backups"]
    assert run_in(pod, "snapshot", LOCATION, "--list").returncode == 0
    assert run_in(pod, "snapshot", f"{LOCATION}-staging").returncode == 0


def test_an_invalid_variable_fails_only_the_commands_that_need_it(bed, secrets):
    pod, = bed.set(1, leave="asked")
    pod.env_extra |= secrets.backup_env
    back_up_key(pod.start_and_wait(), "saved")
    folder = bed.folder / "manual"
    folder.mkdir()
    stored = set(secrets.server.objects["backups"])
    commands = {"changes": ["changes"], "by-time": ["changes", "--from-time=2020-01-01T00:00:00Z"], "list": ["snapshot", LOCATION, "--list"],
                "check": ["snapshot", LOCATION, "--check"], "to-directory": ["snapshot", f"file:{folder}"], "to-bucket": ["snapshot", LOCATION],
                "plain": ["snapshot", folder / "plain.db"]}

    for name, value, needed_by in [("USHER_SNAPSHOT_RECIPIENTS", "age1short", {"to-directory", "to-bucket"}), ("USHER_S3_SSE", "kms", {"to-bucket"}),
                                   ("USHER_S3_IDENTITY", "irsa", {"by-time", "list", "check", "to-bucket"}),
                                   ("USHER_SNAPSHOT_TO", "s3:/backups/etcd", {"by-time"})]:
        assert set(secrets.server.objects["backups"]) == stored
        for command, words in commands.items():
            if command == "by-time" and command not in needed_by:
                continue
            done = run_in(pod, *words, **{name: value})
            assert done.returncode == (2 if command in needed_by | {"plain"} else 0), (name, done)
            assert command not in needed_by or name in done.stderr, done
        done = subprocess.run([USHER, "snapshot", "-"], env={**environment_of(pod), name: value}, capture_output=True, timeout=60)
        assert done.returncode == 0 and b"not encrypted" in done.stderr, done.stderr
    assert all(path.suffix == ".age" for path in folder.iterdir())
    assert run_in(pod, "snapshot", LOCATION, "--list", "--snapshot-recipients=age1short").returncode == 2


@pytest.mark.parametrize("interval, code", [("10s", 0), ("often", 2)])
def test_the_check_of_the_settings_fails_for_an_invalid_backup_variable(bed, interval, code):
    pod, = bed.grow(bed.set(1))
    done = run_in(pod, "sidecar", "--check-settings", USHER_SNAPSHOT_TO=f"file:{bed.folder}", USHER_SNAPSHOT_EVERY="6h", USHER_SNAPSHOT_CHANGES=interval)
    assert done.returncode == code and ("USHER_SNAPSHOT_CHANGES" in done.stderr) == (code == 2), done


def test_an_invalid_variable_turns_retention_off(bed):
    pod, = bed.grow(bed.set(1))
    folder = bed.folder / "backups"
    folder.mkdir()
    for key in "first", "second":
        put(pod, key)
        assert run_in(pod, "snapshot", f"file:{folder}", USHER_SNAPSHOT_KEEP="1", USHER_SNAPSHOT_KEEP_FOR="a month").returncode == 0
    assert len(list(folder.glob("etcd-*"))) == 2


def test_a_rescue_works_with_an_invalid_location(bed, deploy):
    site = deploy(bed.set(2), env={"USHER_SNAPSHOT_EVERY": "6h", "USHER_SNAPSHOT_TO": "s3:/backups/etcd"}).start()
    put_on_disk(site.pods, "kept")
    assert site.kubectl.usher("snapshot", "save", str(bed.folder / "manual.db")).code == 0
    site.lose_nodes(site.pods[1])
    wait_until(lambda: site.kubectl.usher("rescue", "--gone", site.pods[1].name, "--dry-run").code == 0, "a rescue is possible", 90, every=2)
    assert site.kubectl.usher("rescue", "--gone", site.pods[1].name, "--yes").outcome == COMPLETE
    assert "kept" in read_keys(site.pods[0].client)


def test_empty_credentials_from_the_plugin_do_not_select_the_identity(secrets):
    done = subprocess.run([USHER, "snapshot", LOCATION, "--list", "--s3-credentials=-"], env=secrets.env, capture_output=True, text=True, timeout=60,
                          input="AWS_ACCESS_KEY_ID = \nAWS_SECRET_ACCESS_KEY = \nAWS_SESSION_TOKEN = \n")
    assert done.returncode == 2 and "AWS_ACCESS_KEY_ID" in done.stderr and not secrets.server.requests, done
