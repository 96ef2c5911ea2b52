"""The step `rotate-key` (docs/encryption.md, "Rotate the key")."""
import subprocess

from .backups import LOCATION


def rotate_key(scenario):
    """Afterwards, only the new key decrypts new snapshots and segments."""
    site, backups = scenario.site, scenario.backups
    backups.add_key()
    old_key, new_key = backups.keys[-2:]
    site.values["snapshots"] = backups.values()
    site.roll_out()
    earlier = backups.objects()
    site.run(f"kubectl usher snapshot save {LOCATION}")
    site.run(f"kubectl usher snapshot verify {LOCATION} --decryption-key {new_key}")

    backups.wait_until_uploaded(site, scenario.ledger.next_write().revision)
    later = {name: content for name, content in backups.objects().items() if name not in earlier}
    assert {"/changes-" in name for name in later} == {False, True}, f"expected a snapshot and a segment: {list(later)}"
    for name, content in later.items():
        assert decrypts(new_key, content), f"the new key does not decrypt {name}"
        assert not decrypts(old_key, content), f"the old key still decrypts {name}"


def decrypts(key, content):
    return subprocess.run(["age", "-d", "-i", key], input=content, capture_output=True, timeout=60, check=False).returncode == 0
