"""The user of test_guide_lifecycle.py, the application that writes throughout, and what must hold after each step."""
import contextlib
import json
import re
import time

import guides
from bed.plugin import PLUGIN
from clients import FAILURES
from release import OUTAGE_S, Release, client
from restores import cluster_id
from scenario.backups import Backups
from scenario.ledger import Ledger
from scenario.site import trusting

PLACEMENT = {"nodeSelector": {"kubernetes.io/os": "linux"}, "tolerations": [{"key": "dedicated", "operator": "Exists"}]}


class OrdinaryWalk(guides.Walk):
    """A block goes on after a failed command, as in a terminal. Its exit status still reports that failure."""
    bash = ("bash",)

    def __init__(self, user, guide, words):
        self.replacements = dict(user.replacements)
        super().__init__(guide, user.folder, user.env, words, limit=1200)

    def filled(self, text):
        for pattern, replacement in self.replacements.items():
            text = re.sub(pattern, replacement, text)
        return super().filled(text)

    def shell(self, text, answer=None):
        return super().shell(f"trap 'failed=$?' ERR\n{text}\nexit ${{failed:-$?}}", answer)


class Application(Ledger):
    """Logs in as shop. Like etcd's Go client, it ignores its credentials while authentication is disabled."""
    timeout_s = 7.0  # etcd's own; a login costs it a bcrypt hash

    def post(self, path, body):
        try:
            return super().post(path, body)
        except FAILURES as error:
            print(f"{time.strftime('%T')} the application's {path} at {self.connection.host}: {error!r}")
            raise

    def log_in(self):
        self.headers = {}
        try:
            self.headers = {"Authorization": json.load(self.post("auth/authenticate", {"name": "shop", "password": self.password}))["token"]}
        except RuntimeError as error:
            if "authentication is not enabled" not in str(error):
                raise


class User(contextlib.ExitStack):
    """The context west has the first namespace, and east the one to migrate to. `replacements` adapt the manual's names."""

    def __init__(self, lab, namespace, folder):
        super().__init__()
        self.lab, self.folder, self.replacements = lab, folder, {}
        self.release, self.target = Release(lab, namespace), Release(lab, f"{namespace}-new")
        self.target.name = "etcd-b"
        self.callback(lab.kubectl, "delete", "namespace", self.target.namespace, "--wait=false", "--ignore-not-found")
        self.env = guides.kubeconfig(folder / "kubeconfig", namespace, west=lab, east=lab)
        self.env["PATH"] = f"{PLUGIN.parent}:{self.env['PATH']}"
        self.backups = self.enter_context(contextlib.closing(Backups(lab, folder)))
        self.application = self.cluster = None
        self.voters = 3
        self.type(f"kubectl config set-context east --namespace={self.target.namespace}")

    def read(self, guide, **words):
        return OrdinaryWalk(self, guide, words)

    def type(self, line, status=0):
        walk = self.read("docs/scaling.md")
        done = walk.shell(walk.filled(line))
        assert done.returncode == status, (line, done.stdout, done.stderr)
        return done.stdout + done.stderr

    def edit(self, changes):
        guides.merge_into(self.folder / "values.yaml", changes)

    def secret(self, suffix, key):
        return self.release.kubectl("get", "secret", f"{self.release.name}-{suffix}", "-o", f'go-template={{{{index .data "{key}" | base64decode}}}}')

    def start_application(self):
        self.application = self.enter_context(Application(self.release.addresses_now(), ""))
        self.application.pause_s = 0.2  # each check reads all writes from all members
        self.cluster = self.application.next_write().cluster

    def load_credentials(self):
        """The checks log in as root."""
        client.TLS[:] = [trusting(self.secret("user-shop", "ca.crt"))]
        client.ROOT_PASSWORD[:] = [self.secret("auth", "password")]
        client.HEADERS_OF.clear()

    def restart_application(self):
        """It loads its Secret again."""
        self.load_credentials()
        self.application.password = self.secret("user-shop", "ETCDCTL_PASSWORD")
        self.application.switch_to(self.release.addresses_now())

    def take(self, step):
        began, first, cluster = time.monotonic(), len(self.application.writes) - 1, self.cluster
        step(self)
        seconds = time.monotonic() - began
        self.check_data()
        self.check_alerts_and_placement()
        self.check_backup()
        self.check_values_file()
        gap_s = self.application.longest_gap_s(first)
        print(f"FIGURES {step.__name__}: {seconds:.0f} s, longest gap {gap_s:.1f} s, {len(self.application.writes)} writes so far", flush=True)
        assert gap_s < OUTAGE_S or self.cluster != cluster, f"{step.__name__} blocked the application for {gap_s:.0f} s"

    def check_data(self):
        self.release.check(self.voters)
        assert cluster_id(self.release) == self.application.next_write().cluster == self.cluster
        self.application.check(self.release.addresses())

    def get(self, kind):
        return self.lab.get(kind, self.release.name, "-n", self.release.namespace)

    def check_alerts_and_placement(self):
        alerts = {rule.get("alert"): rule["expr"] for group in self.get("prometheusrule")["spec"]["groups"] for rule in group["rules"]}
        for name in ("EtcdUnavailable", "EtcdContinuousBackupBehind", "EtcdRestoreTestFailed"):
            assert f'namespace="{self.release.namespace}"' in alerts[name] and self.release.name in alerts[name]
        monitored = self.get("podmonitor")["spec"]["selector"]["matchLabels"]
        for pod in self.release.pods().values():
            assert monitored.items() <= pod["metadata"]["labels"].items()
            assert pod["spec"]["nodeSelector"] == PLACEMENT["nodeSelector"] and PLACEMENT["tolerations"][0] in pod["spec"]["tolerations"]

    def check_backup(self):
        """The restore test starts an etcd on the backup, and compares each key with the cluster."""
        release, revision, written = self.release, self.application.next_write().revision, len(self.application.writes)
        self.backups.wait_until_uploaded(release, self.application.next_write().revision)
        release.kubectl("create", "job", f"at-{revision}", f"--from=cronjob/{release.name}-restore-test")
        result = self.lab.wait(lambda: release.kubectl("get", "job", f"at-{revision}", "-o", "jsonpath={.status.conditions[*].type}"), "the test", 300, 2)
        log = release.kubectl("logs", f"job/at-{revision}")
        assert "Fail" not in result and int(re.search(r"(\d+) of its \d+ keys", log)[1]) >= written, log

    def check_values_file(self):
        def state():
            return self.get("statefulset")["spec"], self.release.uids(), self.lab.helm("get", "manifest", "etcd", "-n", self.release.namespace)
        spec, pods, manifest = state()
        self.type("helm upgrade etcd charts/etcd -f values.yaml")
        assert state() == (spec, pods, re.sub(r"(?m)^  replicas: \d+$", f"  replicas: {self.voters}", manifest))
