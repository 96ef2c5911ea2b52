"""Assigns the files of this directory to the parts kube-1 to kube-8 of `make check`, and to kube-extended-1 to kube-extended-8.

The parts should take about equally long, the longest first: build/logs/kube-N.log has the time of each test. A file that is not listed runs in the last.
"""
PARTS = (
    ("lives", "guide_plugin", "disaster", "ipv6"),
    ("away", "guide_across", "helm_test_logs", "agent_outage"),
    ("guides", "nodes", "guide_first_pages", "frozen_agent"),
    ("restore", "guide_undo", "guide_lost_namespace", "ghost", "guide_kubeadm"),
    ("guide_bitnami", "guide_three_lines", "guide_install", "guide_migration", "move", "paused_migration"),
    ("restart", "scale", "guide_cert_manager", "guide_day_two", "guide_applications", "guide_client_certificates"),
    ("bad_moments", "upgrade", "release_upgrade", "failed_writes", "migration_revisions", "guide_old_etcd", "guide_wal_volume"),
    ("rights", "guide_tutorial", "guide_production", "production_values", "guide_everyday", "guide_security", "guide_inject", "lab", "can_run"),
)


def is_in_part(stem, number, count):
    """Whether the file test_NAME.py runs in part `number` of `count`. With fewer parts than the table has, each takes several rows."""
    row = next((row for row, names in enumerate(PARTS) if stem.removeprefix("test_") in names), len(PARTS) - 1)
    return row % count == number - 1
