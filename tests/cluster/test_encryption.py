"""Compressed and encrypted backups. Debian's age is the reference, in both directions."""
import base64
import gzip
import json
import os
import pty
import random
import re
import signal
import subprocess
import termios

import pytest
from backup_directory import SNAPSHOT_NAME, is_intact
from bed.age_keys import new_key
from bed.auth import enable_auth
from bed.bed import USHER, etcd_binary
from bed.client import call, encode, read_keys
from bed.commands import json_result_of, output_of
from bed.damage import flipped
from bed.process import wait_until
from bed.releases import programs_of
from bed.restore import COMPLETE, Cluster, assert_replaced, nothing_changes, put
from bed.tls import Authority, tls_set
from bucket import BUCKET
from continuous_backup import shipper_pid
from s3_server import KEY, WRITER
from snapshot_files import snapshot

pytestmark = pytest.mark.one_version
SSH_KEY = "ssh-ed25519 " + base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0\x20\x58" + b"\x66" * 31).decode()  # the base point
CHUNK, TAG, HEADER = 64 * 1024, 16, 184


def age(content, *flags):
    return subprocess.run(["age", *flags], input=content, capture_output=True, check=True).stdout


@pytest.fixture
def key(bed):
    return new_key(bed.folder, "key")


@pytest.fixture
def other(bed):
    return new_key(bed.folder, "other")


@pytest.fixture
def check(bed):
    def run(content, key_file, **how):
        (bed.folder / "source").write_bytes(content)
        return json_result_of("snapshot", bed.folder / "source", "--check", f"--decryption-key={key_file}", **how)
    return run


def test_age_decrypts_every_size(objects, key, other):
    """The compressed sizes cross a chunk boundary byte by byte."""
    noise, sizes = random.Random(1).randbytes(CHUNK), set()
    for size in 0, *range(CHUNK - 48, CHUNK - 28):
        assert objects.put(objects.directory, str(size), noise[:size], USHER_SNAPSHOT_RECIPIENTS=f"{other.public}, {key.public}\n").returncode == 0
        packed = age((objects.folder / f"backups/changes/{size}.gz.age").read_bytes(), "-d", "-i", (key, other)[size % 2].file)
        assert gzip.decompress(packed) == noise[:size]
        sizes.add(len(packed))
    assert sizes >= {CHUNK - 1, CHUNK, CHUNK + 1}
    names, content = objects.get(objects.directory, USHER_DECRYPTION_KEY=str(key.file))
    assert content == b"".join(noise[:int(name.split(".")[0])] for name in names) and len(names) == 21


def test_objects_of_age_need_their_key(objects, key, other):
    objects.server.objects["backups"].update({"west/changes/a.gz": gzip.compress(b"plain,"),
                                              "west/changes/b.gz.age": age(gzip.compress(b"secret"), "-r", other.public, "-r", key.public)})
    assert objects.get(BUCKET, USHER_DECRYPTION_KEY=str(key.file))[1] == b"plain,secret"
    assert re.search("b.gz.age is encrypted.*--decryption-key", objects.get(BUCKET)[1])


def test_snapshots_of_age_are_read(bed, check, key, other):
    plain = snapshot(300_000)
    for content in age(plain, "-r", key.public), age(gzip.compress(plain), "-r", SSH_KEY, "-r", other.public, "-r", key.public):
        assert check(content, key.file)["sha256"] == plain[-32:].hex()
        assert output_of("receive", bed.folder / "received", "--decryption-key", "-", given=key.text.encode() + content)[0] == 0
        assert (bed.folder / "received").read_bytes() == plain
    assert "SSH" in check(age(plain, "-r", SSH_KEY), key.file)["message"]
    assert output_of("receive", bed.folder / "received", "--decryption-key=-", given=key.text.encode() + plain)[0] == 0
    assert check(plain, bed.folder / "absent")["code"] == 0  # the key is not needed


def test_a_comment_does_not_hide_a_recipient(bed, key, other):
    def is_refused(recipients):
        return "hides another key" in subprocess.run([USHER, "snapshot", f"file:{bed.folder}", "--list", f"--snapshot-recipients={recipients}"],
                                                     env={}, capture_output=True, text=True, timeout=60).stderr
    assert is_refused(f"{key.public} # first, {other.public} # second")
    assert not is_refused(f"{key.public} # first\n# retired: {other.public}\n")


def test_a_bootstrap_reports_a_missing_key_in_a_short_line(bed, key):
    (bed.folder / "source").write_bytes(age(snapshot(), "-r", key.public))
    pod, = bed.set(1)
    pod.flags["restore-from"] = f"file:{bed.folder}/source"
    pod.begin()
    log = pod.folder / "init.log"
    wait_until(lambda: log.exists() and "no-snapshot" in log.read_text(), "init waits for the snapshot")
    line, = [line for line in log.read_text().splitlines() if "the backup is encrypted, and no private key" in line]
    assert "restore.decryptionKeySecret" in line and len(line) < 450, line
    waiting = next(line for line in log.read_text().splitlines() if "no-snapshot" in line)
    assert "restore.decryptionKeySecret" in json.loads(waiting)["next"], waiting


def test_key_files_as_people_save_them(bed, check, key, other):
    content, file = age(snapshot(), "-r", key.public), bed.folder / "saved"
    windows = key.text.replace("\n", "\r\n")
    for saved in windows.encode("utf-8-sig"), windows.encode("utf-16"), (other.text + "\n" + key.text).encode(), f' "{key.private}" # prod'.encode():
        file.write_bytes(saved)
        assert check(content, file)["code"] == 0, saved
    assert check(content, "-", given=f"{other.private} {key.private}\n".encode())["code"] == 0
    assert check(content, "/dev/stdin", given=(other.text + key.text).encode())["code"] == 0
    assert "--decryption-key=/dev/stdin" in str(check(content, "-", given=(other.text + key.text).encode()))
    mistyped = key.private[:-1] + ("Q" if key.private[-1] != "Q" else "P")
    for saved, reason, words in [(other.text, "wrong", "none match"), (f"# {key.private}\n{other.text}", "wrong", "none match"), ("", "missing", "no line"),
                                 (key.public, "missing", "passphrase are not read"), (mistyped, "missing", "mistyped"), ("x" * 100_000, "missing", "no line")]:
        file.write_text(saved)
        result = check(content, file)
        assert result["reason"] == f"snapshot-key-{reason}" and words in result["message"] and "--decryption-key" in result["message"], result
        assert key.private[20:40] not in result["message"]
    assert {check(content, path)["reason"] for path in ("", bed.folder / "absent", bed.folder)} == {"snapshot-key-missing"}


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_a_terminal_does_not_show_the_key(bed, key, is_interrupted):
    (bed.folder / "source").write_bytes(age(snapshot(), "-r", key.public))
    ours, theirs = pty.openpty()
    command = [USHER, "snapshot", bed.folder / "source", "--check", "--decryption-key=-"]
    with subprocess.Popen(command, env={}, stdin=theirs, stdout=theirs, stderr=theirs) as process:
        try:
            shown = os.read(ours, 4096)
            assert b"Private key" in shown
            if is_interrupted:
                process.send_signal(signal.SIGINT)
            else:
                os.write(ours, key.text.encode())
            assert process.wait(30) == is_interrupted
        finally:
            process.kill()
    assert key.private.encode() not in os.read(ours, 65536) and termios.tcgetattr(theirs)[3] & termios.ECHO
    os.close(ours)
    os.close(theirs)


def test_damage_is_named(check, key):
    plain = snapshot(300_000)
    whole, one_chunk = age(plain, "-r", key.public), age(plain[:CHUNK], "-r", key.public)
    first, second = (whole[HEADER + i * (CHUNK + TAG):][:CHUNK + TAG] for i in (0, 1))
    for content, words in [(whole[:HEADER] + first, "ends before its last chunk"), (whole[:HEADER], "last chunk is incomplete"),
                           (whole[:-1], "fails authentication"), (whole + b"\n", "fails authentication"), (flipped(whole, 70_000), "fails authentication"),
                           (whole.replace(first + second, second + first), "fails authentication"), (one_chunk + b"\n", "data follows the last chunk"),
                           (whole.replace(b"\n--- ", b"\n-> added\n\n--- ", 1), "MAC"), (whole[:100], "header"), (whole[:HEADER - 1], "header"),
                           (whole.replace(b"\n--- ", b"=\n--- ", 1), "header"), (whole.replace(b"-> X25519 ", b"-> X25519  ", 1), "header")]:
        result = check(content, key.file)
        assert result["reason"] == "snapshot-incomplete" and words in result["message"] and "is truncated or corrupt" in result["message"], (words, result)
    with_passphrase = re.sub(b"-> X25519 .*", b"-> scrypt ajMFur+EJLGaohv/dLRGnw 18", whole, count=1)
    for content, words in (age(plain, "-a", "-r", key.public), "armor"), (with_passphrase, "passphrase"):
        result = check(content, key.file)
        assert result["reason"] == "snapshot-format-unsupported" and words in result["message"] and "age -d" in result["message"], result


def test_mistakes_are_refused_at_the_start(bed, key):
    location, encrypts = f"file:{bed.folder}", {"USHER_SNAPSHOT_RECIPIENTS": key.public}
    cases = [(["snapshot", location, f"--snapshot-recipients={value}"], {}) for value in (key.public[:-1], f"{key.public},ssh-ed25519 AAAA", " ", key.private)]
    cases += [(["snapshot", location], {"USHER_SNAPSHOT_RECIPIENTS": value}) for value in (key.text, key.public + "x")]
    cases += [(["snapshot", target], encrypts) for target in (bed.folder / "a.db", f"{location}/a.db", f"{location}/a.db.gz")]
    cases += [(["snapshot", target], {}) for target in (bed.folder / "a.db.gz.age", f"{location}/a.db.gz.age")]
    cases += [(["snapshot", "-", "--snapshot-recipients", key.public], {}), (["restore", location, "--decryption-key", key.private], {}),
              (["restore", key.private], {}), (["receive", f"--decryption-key={key.private}"], {}), (["preflight"], {"USHER_DECRYPTION_KEY": key.text})]
    for words, env in cases:
        code, out, error = output_of(*words, env=env)
        assert code == 2 and re.search("recipients|file:/DIR", error, re.IGNORECASE) and key.private[20:40] not in out + error, (words, error)
    assert not list(bed.folder.glob("*.db*"))


def test_with_tls_and_authentication(bed, s3, secret, key):
    """The database does not compress, so its upload has two parts. The writer's credentials cannot read."""
    authority = Authority(bed.folder, "ours")
    credentials = authority.client()
    pod, = tls_set(bed, authority, 1, credentials, user="root", password_file=secret)
    pod.start_and_wait()
    for number in range(9):
        value = base64.b64encode(random.Random(number).randbytes(1_000_000)).decode()
        call(pod.client, "/v3/kv/put", {"key": encode(f"key-{number}"), "value": value}, timeout=20)
    put(pod, "precious")
    enable_auth(pod)
    env = {f"USHER_{flag.upper().replace('-', '_')}": str(pod.flags[flag])
           for flag in ("endpoints", "cacert", "cert", "key", "user", "password-file")}
    env |= {**s3.env(WRITER), "USHER_SNAPSHOT_RECIPIENTS": key.public}
    saved = json_result_of("snapshot", BUCKET, env=env)
    (name, content), = s3.objects["backups"].items()
    assert re.fullmatch(rf"west/{SNAPSHOT_NAME}\.gz\.age", name) and saved["place"] == f"s3://backups/{name}" and "partNumber=2" in s3.requests[-2]
    plain = gzip.decompress(age(content, "-d", "-i", key.file))
    assert is_intact(plain) and (saved["bytes"], saved["sha256"]) == (len(plain), plain[-32:].hex())
    (bed.folder / "plain.db").write_bytes(plain)
    subprocess.run([etcd_binary("3.6", "etcdutl"), "snapshot", "restore", bed.folder / "plain.db", "--data-dir", bed.folder / "restored"], check=True)
    assert b"precious" in (bed.folder / "restored/member/snap/db").read_bytes()
    s3.cut_after = 3_000_000  # the download resumes in the middle of a chunk
    assert json_result_of("snapshot", BUCKET, "--check", "--decryption-key", key.file, env=s3.env(KEY))["sha256"] == saved["sha256"]
    s3.cut_after = None

    for target, flags, unpack in [("a.db.gz.age", [], lambda content: gzip.decompress(age(content, "-d", "-i", key.file))),
                                  ("a.db.gz", ["--snapshot-recipients="], gzip.decompress), ("a.db", ["--snapshot-recipients=", "--snapshot-compress"], bytes)]:
        assert json_result_of("snapshot", f"file:{bed.folder}/{target}", *flags, env=env)["code"] == 0
        assert is_intact(unpack((bed.folder / target).read_bytes()))
    piped = subprocess.run([USHER, "snapshot", "-"], env=env, capture_output=True, timeout=60)
    assert is_intact(piped.stdout) and b"not encrypted" in piped.stderr


def test_schedule_retention_and_restore(bed, deploy, key, other):
    """The location starts with a plain and a compressed snapshot."""
    folder = bed.folder / "backups"
    folder.mkdir()
    location = f"file:{folder}"
    west = deploy(bed.set(1)).start()
    pod, = west.pods
    put(pod, "kept")
    for flags in [], ["--snapshot-compress"]:
        assert west.exec(pod, "snapshot", location, *flags).returncode == 0
    assert sorted(path.suffix for path in folder.iterdir()) == [".db", ".gz"]
    west.scale_to_zero()
    pod.flags.update({"snapshot-every": "2s", "snapshot-to": location, "snapshot-keep": "2", "snapshot-recipients": key.public})
    west.start()
    wait_until(lambda: [path.suffix for path in folder.iterdir()] == [".age"] * 2, "encrypted snapshots have replaced the others")
    wait_until(lambda: ".db.gz.age" in str(west.record.get("snapshot")), "the set record names an encrypted snapshot")
    west.scale_to_zero()
    for flag in "every", "to", "keep":
        del pod.flags[f"snapshot-{flag}"]
    west.start()
    put(pod, "later")
    old = Cluster.of(pod)
    for flags in [], ["--decryption-key", other.file]:
        with nothing_changes(west):
            refused = west.exec(pod, "restore", location, "--yes", *flags)
        assert refused.returncode == 3 and b"--decryption-key" in refused.stderr, refused
    both = bed.folder / "both"
    both.write_text(other.text + key.text)
    assert west.kubectl.usher("restore", "--from", max(folder.iterdir()), "--decryption-key", both, "--yes").outcome == COMPLETE
    assert_replaced(old, [pod], has=["kept"], lacks=["later"])
    for path in filter(os.path.isfile, pod.folder.rglob("*")):
        assert key.private.encode() not in path.read_bytes(), path

    etcd_binary(bed.version, "etcdutl")
    copy, = bed.grow(bed.set(1, "east", restore_from=location, decryption_key=key.file))
    assert "kept" in read_keys(copy.client)


def test_a_continuous_backup_across_a_key_rotation(bed, key, other):
    folder, written = bed.folder / "backups", bed.folder / "written.db"
    folder.mkdir()
    schedule = "--snapshot-every=1h", "--snapshot-changes=1s", f"--snapshot-to=file:{folder}"
    pod, = bed.grow(bed.set(1))
    pod.sidecar.kill()
    pod.start_sidecar(*schedule, f"--snapshot-recipients={key.public}")
    wait_until(lambda: list(folder.glob("*.db.gz.age")), "the first snapshot exists")

    def ship(name):
        revision = put(pod, name)
        wait_until(lambda: list(folder.glob(f"changes-*/*-{revision:019}-*.gz.age")), f"{name} is in a segment")
    ship("before-the-rotation")
    os.kill(shipper_pid(pod), signal.SIGKILL)  # it could outlive its sidecar, and upload the next change with the old key
    pod.sidecar.kill()
    pod.start_sidecar(*schedule, f"--snapshot-recipients={other.public}")
    wait_until(lambda: pod.probe()[0] == 200, "the sidecar has restarted")
    ship("after-the-rotation")
    assert {path.suffix for path in folder.rglob("*") if path.is_file()} == {".age"}
    write = "snapshot", f"file:{folder}", "--write", written, "--decryption-key=-"
    assert json_result_of(*write, given=key.text.encode())["reason"] == "snapshot-key-wrong" and not written.exists()
    assert json_result_of(*write, given=f"{key.private} {other.private}".encode())["code"] == 0
    assert all(name in written.read_bytes() for name in (b"before-the-rotation", b"after-the-rotation"))
    written.unlink()
    assert json_result_of("snapshot", f"file:{folder}", f"--endpoints=http://{pod.client}", f"--snapshot-recipients={key.public}")["code"] == 0
    assert json_result_of(*write, given=key.text.encode())["code"] == 0, "the segment with the snapshot's revision is not needed"


@pytest.mark.slow  # building the older agent takes a minute
def test_an_older_agent_sees_only_plain_names(bed, key):
    """This is what docs/encryption.md says about a rollback."""
    def older(*words):
        return subprocess.run([programs_of("cf6b3d6") / "etcd-usher", "snapshot", *words], env={}, capture_output=True, text=True, timeout=60)
    plain, folder = snapshot(), bed.folder / "backups"
    (folder / "changes-00000000000000c1").mkdir(parents=True)
    files = [folder / f"etcd-20261231T00000{i}Z-{i + 2}-00000000000000c1.db{suffix}" for i, suffix in enumerate(["", ".gz", ".gz.age"])]
    for file, content in zip(files, [plain, gzip.compress(plain), age(gzip.compress(plain), "-r", key.public)]):
        file.write_bytes(content)
    assert json_result_of("snapshot", f"file:{folder}", "--check", "--decryption-key", key.file)["place"] == f"file:{files[2]}"
    assert [entry["revision"] for entry in json_result_of("snapshot", f"file:{folder}", "--list")["snapshots"]] == [2, 3, 4]
    assert f"{files[0]} is whole" in older(f"file:{folder}", "--check").stdout
    assert all(file.name in older(f"file:{folder}", "--list").stdout for file in files)
    assert older(f"file:{files[1]}", "--check").returncode == 0 and "age -d" in older(f"file:{files[2]}", "--check").stderr
    files[0].unlink()
    assert "cannot choose a snapshot" in older(f"file:{folder}", "--check").stderr
