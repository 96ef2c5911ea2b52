"""The step `migrate` (docs/migrate-between-clusters.md, and "Migrate a release with production values" in docs/migration-details.md)."""
from .site import MEMBERS, read_yaml


def migrate(scenario):
    """To a new namespace of the same Kubernetes cluster. The target keeps the cluster ID, and continues the backup in the same location."""
    source = scenario.site
    target = scenario.add_site("etcd-b" if source.name == "etcd" else "etcd")
    sites = f"--from here --to here --from-namespace {source.namespace} --to-namespace {target.namespace}"
    install_target(scenario, target, sites)

    target.run(f"kubectl usher migrate {sites}")
    target.wait_ready(MEMBERS)
    source.check(MEMBERS, others=[target])
    scenario.ledger.check(target.addresses())
    scenario.member_ids = target.ids()
    scenario.ledger.switch_to(target.addresses_now())
    target.run(f"kubectl usher migrate {sites} --clients=moved")
    assert source.ends(), f"the source still runs the members {list(source.pods())}"
    scenario.site = target

    del target.values["join"]
    target.roll_out()
    source.run(f"kubectl delete networkpolicy {source.name}-migration")
    source.run("helm uninstall etcd")
    source.run("kubectl delete pvc --all")
    target.run("helm test etcd")


def install_target(scenario, target, sites):
    target.run(f"kubectl usher values {sites} >east.yaml")
    target.run("sed -n 's/^#   //p' east.yaml | bash -eo pipefail")  # the commands that copy the Secrets and open the source's NetworkPolicy
    target.values = read_yaml(target.folder / "east.yaml")
    backups = scenario.backups.values()
    target.values["snapshots"] |= {key: backups[key] for key in ("to", "s3")}  # the interval of the uploads and the recipients must be inherited
    target.apply("install")
