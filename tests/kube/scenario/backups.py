"""The backup location of the scenario, with its credentials and its encryption keys."""
import json
import re

from lab.machine import command
from release import probe
from s3_server import KEY, S3Server

BUCKET = "backups"
LOCATION = f"s3://{BUCKET}/prod"
AGE_HEADER = b"age-encryption.org/v1\n"


class Backups:
    """The S3 server runs in the test's process, so that the test can read the objects without the agent."""

    def __init__(self, lab, folder):
        self.server, self.folder = S3Server(lab.addresses.host, buckets=(BUCKET,)), folder
        self.keys, self.key_file = [], folder / "backup.key"
        self.add_key()

    def close(self):
        self.server.close()

    def add_key(self):
        """Creates the key for new backups. `key_file` keeps all keys, because a restore may need an older one."""
        self.keys.append(self.folder / f"backup-{len(self.keys)}.key")
        command("age-keygen", "-o", self.keys[-1])
        self.key_file.write_text("".join(key.read_text() for key in self.keys))

    def values(self):
        return {"every": "6h", "to": LOCATION, "changes": "2s", "recipients": [command("age-keygen", "-y", self.keys[-1]).strip()],
                "s3": {"secretName": "etcd-backup", "endpoint": self.server.url}}

    def create_secret(self, site):
        (site.folder / "credentials").write_text(f"AWS_ACCESS_KEY_ID={KEY[0]}\nAWS_SECRET_ACCESS_KEY={KEY[1]}\n")
        site.run("kubectl create secret generic etcd-backup --from-env-file=credentials")

    def objects(self):
        return dict(self.server.objects[BUCKET])

    def wait_until_uploaded(self, site, revision):
        """Returns the restorable revision that the agents report, once it has reached `revision`."""
        def reported():
            metrics = "".join(probe(site.host(pod), "/metrics")[1] for pod in site.pods())
            return max(map(int, re.findall(r"(?m)^etcd_usher_changes_revision (\d+)$", metrics)), default=0)
        site.lab.wait(lambda: reported() >= revision, lambda: f"the backup reaches {revision}; it is at {reported()}", 120, 0.5)
        return reported()

    def check(self, site, revision):
        """The location can be restored up to `revision`, and has only encrypted objects."""
        reported = self.wait_until_uploaded(site, revision)
        said = site.run(f"kubectl usher snapshot verify --decryption-key {self.key_file} -o json")
        result = json.loads(next(line for line in said.splitlines() if line.startswith("{")))  # the other lines are standard error
        assert result["restorable_revision"] >= reported, f"the agents report revision {reported}, but the location has {result}"
        plain = [name for name, content in self.objects().items() if not content.startswith(AGE_HEADER)]
        assert not plain, f"these backups are not encrypted: {plain}"
