"""The cluster that the steps operate on, and the checks that follow each step."""
import contextlib
import functools
import time

import pytest
from release import OUTAGE_S, client
from restores import cluster_id

from .backups import Backups
from .ledger import Ledger
from .site import CHART, MEMBERS, Site, read_yaml
from .upgrade import load_old_release


class Scenario(contextlib.ExitStack):
    """`site` runs the cluster. `cluster_id` and `member_ids` are what the checks expect, and `done` lists the finished steps."""

    def __init__(self, lab, namespace, folder, random):
        super().__init__()
        self.lab, self.namespace, self.folder = lab, namespace, folder
        self.sites, self.done = [], []
        self.turn = random.randrange(2)  # for steps that alternate between two variants
        self.ledger = self.cluster_id = self.member_ids = None
        self.backups = self.enter_context(contextlib.closing(Backups(lab, folder)))
        self.site = self.add_site("etcd")

    @functools.cached_property
    def old_chart(self):
        return load_old_release(self.lab, self.folder)

    def add_site(self, name):
        namespace = f"{self.namespace}-{len(self.sites)}"
        self.lab.kubectl("create", "namespace", namespace)
        self.callback(self.lab.kubectl, "delete", "namespace", namespace, "--wait=false")
        self.sites.append(Site(self.lab, namespace, self.folder / namespace, name))
        self.backups.create_secret(self.sites[-1])
        return self.sites[-1]

    def install(self, is_old):
        """Installs the old or the current release with its production values, and starts the client."""
        site = self.site
        site.values = read_yaml(CHART / "values-production.yaml") | {"separateNodes": "preferred"}  # the lab has one node
        if is_old:
            site.apply("install", self.old_chart, read_yaml(self.old_chart / "values-production.yaml"))
        else:
            site.values["snapshots"] = self.backups.values()
            site.apply("install")
        site.wait_ready(MEMBERS).configure_clients()
        self.lab.wait(lambda: site.events("AuthEnabled"), "authentication is enabled", 120, 1)
        self.ledger = self.enter_context(Ledger(site.addresses_now(), client.ROOT_PASSWORD[0]))
        self.adopt_cluster()

    def adopt_cluster(self):
        """Makes the cluster that runs now, and its members, the expected ones."""
        client.HEADERS_OF.clear()  # etcd lets a request with a simple token of a replaced cluster time out
        self.cluster_id, self.member_ids = cluster_id(self.site), self.site.wait_ready(MEMBERS).ids()
        self.ledger.next_write()

    def run(self, name, step):
        print(f"\n==== {time.strftime('%T')} step {len(self.done) + 1}: {name}", flush=True)
        began, first, cluster = time.monotonic(), len(self.ledger.writes) - 1, self.cluster_id
        step(self)
        self.check_cluster()
        self.backups.check(self.site, self.ledger.next_write().revision)
        gap_s = self.ledger.longest_gap_s(first)
        print(f"FIGURES {name}: {time.monotonic() - began:.0f} s, longest gap {gap_s:.1f} s; so far {len(self.ledger.writes)} acknowledged writes, "
              f"{len(self.ledger.discarded)} discarded by restores", flush=True)
        assert gap_s < OUTAGE_S or self.cluster_id != cluster, f"{name} blocked the client for {gap_s:.0f} s"
        self.done.append(name)

    def check_cluster(self, count=MEMBERS):
        """One cluster with `count` voters, which requires a login and has every acknowledged write."""
        site = self.site
        members = {member["name"]: int(member["ID"]) for member in site.check(count)}
        assert members.keys() == {f"{site.name}-{ordinal}" for ordinal in range(count)}, f"unexpected voters: {members}"
        assert self.member_ids.items() <= members.items(), f"members were replaced: {self.member_ids} became {members}"
        assert cluster_id(site) == self.ledger.next_write().cluster == self.cluster_id, f"the cluster ID is no longer {self.cluster_id:x}"
        self.ledger.check(site.addresses())
        client.HEADERS_OF.clear()
        for address in site.addresses():
            with pytest.raises(RuntimeError, match="user name is empty"):
                client.post(address, "/v3/kv/range", {"key": "YQ=="}, 20)

    def print_logs(self):
        for site in self.sites:
            print(site.kubectl("get", "pods,pvc,jobs,events", "-o", "wide", check=False))
            for pod in site.pods():
                for container in ("usher", "etcd"):
                    print(f"---- {site.namespace}/{pod}, {container}\n{site.kubectl('logs', pod, '-c', container, '--tail=60', check=False)}")
