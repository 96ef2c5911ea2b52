"""The step `restore` (docs/restore.md, docs/encryption.md)."""
from restores import cluster_id, lose_volumes

from .backups import LOCATION
from .ledger import read_writes


def restore(scenario):
    """Alternates between the two kinds of restore. The seed chooses the first."""
    variants = (restore_to_revision, restore_lost_volumes)
    variants[(scenario.turn + scenario.done.count("restore")) % 2](scenario)


def restore_to_revision(scenario):
    """The cluster is serving. Every write up to the target revision must survive, and every later write to that cluster must be gone."""
    target = scenario.ledger.next_write()
    scenario.backups.wait_until_uploaded(scenario.site, scenario.ledger.next_write().revision)  # the restore must stop before the backup's end
    run_restore(scenario, f"--to-revision {target.revision}")
    scenario.ledger.discard_after(target.cluster, target.revision)


def restore_lost_volumes(scenario):
    """All volumes are lost. Every write that the agents reported as restorable must survive.

    Later writes may be lost, but only the newest ones: all writes before the last surviving one must survive too.
    """
    site, ledger, old_cluster = scenario.site, scenario.ledger, scenario.cluster_id
    promised = scenario.backups.wait_until_uploaded(site, ledger.next_write().revision)
    lose_volumes(site, *site.pods())
    run_restore(scenario, "")
    stored = read_writes(site.addresses()[0])
    survivors = [write.revision for write in list(ledger.writes) if write.cluster == old_cluster and write.key in stored]
    ledger.discard_after(old_cluster, max([promised, *survivors]))


def run_restore(scenario, flags):
    site = scenario.site
    site.run(f"kubectl usher restore --from {LOCATION} --decryption-key {scenario.backups.key_file} --yes {flags}")
    assert cluster_id(site) != scenario.cluster_id, "the restore kept the cluster ID"
    scenario.adopt_cluster()
