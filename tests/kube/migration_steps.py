"""The steps and checks that the tests of a migration between two clusters share."""
import shlex

import guides
import yaml
from production import PASSWORD, VALUES
from release import assert_no_outage


class ProductionWalk(guides.Walk):
    """Follows the guide with the changes that its paragraph "TLS and authentication" asks for."""
    FLAGS = shlex.join(["--cacert=/etc/etcd/tls/client/ca.crt", "--cert=/etc/etcd/tls/client/tls.crt", "--key=/etc/etcd/tls/client/tls.key",
                        f"--user=root:{PASSWORD}"])

    def __init__(self, *args):
        super().__init__(*args)
        for name in ("east.yaml", "west.yaml"):
            with open(self.folder / name, "a", encoding="utf-8") as values:
                yaml.safe_dump(VALUES, values)

    def filled(self, text):
        return super().filled(text).replace("http://", "https://").replace("-- etcdctl ", f"-- etcdctl {self.FLAGS} ")


def install_target(walk):
    walk.run("Migrate with the plugin / Generate the values", answer="y")
    walk.run("Migrate with the plugin / Install the target")


def name_objects(release):
    """The Services and endpoints that the plugin created so that the other site's names resolve."""
    return release.kubectl("get", "services,endpointslices,endpoints", "-l", "etcd-usher.io/names-of", "-o", "name").split()


def assert_migrated(writer, east, west):
    """Only the target remains, it has every acknowledged write, and the client met no outage."""
    east.check(3, writer)
    assert west.ends() and not name_objects(east) and not name_objects(west)
    assert_no_outage(writer)
    print(f"{len(writer.acknowledged)} writes acknowledged, none of them lost, {writer.failures} failed, longest gap {writer.longest_gap:.1f} s")
