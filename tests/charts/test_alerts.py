"""Each alert fires in its situation and stays silent in a healthy cluster, by Prometheus's own rule tests."""
import charts

VALUES = ("metrics.enabled=true,metrics.prometheusRule.enabled=true,"
          "snapshots.to=s3://backups/etcd,snapshots.s3.secretName=s3,snapshots.changes=10s")
MINUTES = 70
PODS = (0, 1, 2)
QUORUM_READ = 'etcd_usher_ready_check{check="quorum-read"}'
AGENT_IS_UP = 'up{endpoint="usher"}'
HEALTHY = {
    AGENT_IS_UP: 1, 'up{endpoint="metrics"}': 1, "etcd_usher_live": 1, "etcd_usher_ready": 1, QUORUM_READ: 1,
    'etcd_usher_plan_state{state="refused"}': 0, 'etcd_usher_plan_state{state="start"}': 1, 'etcd_usher_waiting{reason="none"}': 0,
    "etcd_usher_learner_stalled": 0, "etcd_usher_removed": 0, "etcd_usher_voters": 3, "etcd_usher_healthy_voters": 3, "etcd_usher_learners": 0,
    "etcd_usher_fault_tolerance_voters": 1, "etcd_usher_side_has_quorum": 0, 'etcd_usher_node_has_quorum{node_name="none"}': 0,
    "etcd_usher_snapshot_timestamp_seconds": 0, "etcd_usher_snapshot_schedule_seconds": 21600,
    "etcd_usher_changes_lag_seconds": 4, "etcd_usher_changes_interval_seconds": 10, 'etcd_usher_alarms{type="NOSPACE"}': 0,
    "etcd_usher_split_brain": 0, "etcd_usher_auth_disabled": 0, "etcd_usher_disk_slow": 0, "etcd_usher_disk_stalled": 0,
    "etcd_usher_certificate_due": 0, "etcd_usher_peer_certificate_untrusted": 0,
    "etcd_server_has_leader": 1, "etcd_mvcc_db_total_size_in_bytes": 89, "etcd_server_quota_backend_bytes": 100,
}


def everywhere(changes, pods=PODS):
    """Pod number -> series -> value."""
    return {pod: HEALTHY | changes for pod in pods}


def in_one_pod(changes):
    return everywhere({}) | everywhere(changes, [0])


ONE_IS_DOWN = {"etcd_usher_healthy_voters": 2, "etcd_usher_fault_tolerance_voters": 0}
NO_QUORUM = {"etcd_usher_ready": 0, QUORUM_READ: 0}
SITUATIONS = {  # name -> the metrics, and exactly the alerts that fire after an hour
    "healthy": (everywhere({}), []),
    "a single member": (everywhere({"etcd_usher_voters": 1, "etcd_usher_healthy_voters": 1, "etcd_usher_fault_tolerance_voters": 0}, [0]), []),
    "unknown values": (everywhere(dict.fromkeys(("etcd_usher_fault_tolerance_voters", "etcd_usher_disk_slow", "etcd_usher_disk_stalled",
                                                 "etcd_usher_certificate_due", "etcd_usher_snapshot_timestamp_seconds"), "NaN")), []),
    "a migration with a learner": (everywhere({"etcd_usher_side_has_quorum": 1, "etcd_usher_learners": 1}), []),
    "all pods are gone, or the monitor is missing": ({}, ["EtcdUsherMetricsAbsent"]),
    "no agent responds": ({pod: {AGENT_IS_UP: 0} for pod in PODS}, ["EtcdUsherMetricsAbsent", "EtcdUsherDown"]),
    "one agent does not respond": (everywhere({}) | {0: {AGENT_IS_UP: 0}}, ["EtcdUsherDown"]),
    "one pod of three is gone": (everywhere(ONE_IS_DOWN, [0, 1]), ["EtcdVoterDown", "EtcdNoFaultTolerance"]),
    "one pod of five is gone": (everywhere({"etcd_usher_voters": 5, "etcd_usher_healthy_voters": 4}), ["EtcdVoterDown"]),
    "two pods are gone": (everywhere(NO_QUORUM, [0]), ["EtcdUnavailable", "EtcdUsherNotReady"]),
    "a pod is ready without a quorum, under OrderedReady": (everywhere({QUORUM_READ: 0}, [0]), ["EtcdUnavailable"]),
    "one pod is not ready": (in_one_pod(NO_QUORUM), ["EtcdUsherNotReady"]),
    "one pod has an outdated member list": (in_one_pod(NO_QUORUM | {"etcd_usher_voters": 5}), ["EtcdUsherNotReady"]),
    "a refusal": (in_one_pod({'etcd_usher_plan_state{state="refused"}': 1}), ["EtcdUsherRefused"]),
    "a wait": (in_one_pod({'etcd_usher_waiting{reason="voter-away"}': 1}), ["EtcdUsherWaiting"]),
    "a stalled learner": (in_one_pod({"etcd_usher_learner_stalled": 1}), ["EtcdUsherLearnerStalled"]),
    "a removed member": (in_one_pod({"etcd_usher_removed": 1}), ["EtcdUsherRemoved"]),
    "a site has the quorum": (everywhere({"etcd_usher_side_has_quorum": 1}), ["EtcdSideHasQuorum"]),
    "a node has the quorum": (in_one_pod({'etcd_usher_node_has_quorum{node_name="n1"}': 1}), ["EtcdNodeHasQuorum"]),
    "an old snapshot": (everywhere({"etcd_usher_snapshot_schedule_seconds": 600}), ["EtcdSnapshotOld"]),
    "a late continuous backup": (in_one_pod({"etcd_usher_changes_lag_seconds": 91}), ["EtcdContinuousBackupBehind"]),
    "an alarm": (everywhere({'etcd_usher_alarms{type="NOSPACE"}': 1}), ["EtcdAlarmActive"]),
    "a split brain": (in_one_pod({"etcd_usher_split_brain": 1}), ["EtcdSplitBrain"]),
    "no authentication": (everywhere({"etcd_usher_auth_disabled": 1}), ["EtcdAuthDisabled"]),
    "a slow disk": (in_one_pod({"etcd_usher_disk_slow": 1}), ["EtcdDiskSlow"]),
    "a stalled disk": (in_one_pod({"etcd_usher_disk_stalled": 1}), ["EtcdDiskStalled"]),
    "an expiring certificate": (in_one_pod({"etcd_usher_certificate_due": 1}), ["EtcdCertificateExpiring"]),
    "an untrusted certificate": (in_one_pod({"etcd_usher_peer_certificate_untrusted": 1}), ["EtcdPeerCertificateUntrusted"]),
    "no leader": (in_one_pod({"etcd_server_has_leader": 0}), ["EtcdNoLeader"]),
    "a nearly full database": (in_one_pod({"etcd_mvcc_db_total_size_in_bytes": 91}), ["EtcdDatabaseNearQuota"]),
}


def rules():
    return charts.only(charts.objects("--set", VALUES), "PrometheusRule")["spec"]


def series_of(pods, release="etcd", timeline=lambda series, value: [value] * MINUTES):
    for pod, metrics in pods.items():
        for series, value in metrics.items():
            name, _, labels = series.rstrip("}").partition("{")
            yield {"series": f'{name}{{namespace="default",pod="{release}-{pod}",{labels}}}', "values": " ".join(map(str, timeline(series, value)))}


def rule_test(name, series, expected, minutes):
    """A healthy release beside ours must hide nothing."""
    samples = [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in expected]
    return {"name": name, "interval": "1m", "input_series": [*series, *series_of(everywhere({}), "etcd-b")],
            "promql_expr_test": [{"expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": f"{minute}m", "exp_samples": samples}
                                 for minute in minutes]}


def run_promtool(folder, tests):
    (folder / "rules.yaml").write_text(charts.yaml.safe_dump(rules()))
    (folder / "test.yaml").write_text(charts.yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": tests}))
    assert "SUCCESS" in charts.output_of("promtool", "test", "rules", str(folder / "test.yaml"))


def test_each_situation_fires_exactly_its_alerts(tmp_path):
    alerts = {rule["alert"] for group in rules()["groups"] for rule in group["rules"]}
    assert alerts == {alert for _, expected in SITUATIONS.values() for alert in expected}
    run_promtool(tmp_path, [rule_test(name, series_of(pods), expected, [MINUTES - 5]) for name, (pods, expected) in SITUATIONS.items()])


def test_an_outage_is_reported_within_three_minutes(tmp_path):
    def gone(series, value):
        return [value] * 10 + ["stale"]

    def without_quorum(series, value):
        return [value] * 10 + [NO_QUORUM.get(series, value)] * 10

    run_promtool(tmp_path, [rule_test("gone", series_of(everywhere({}), timeline=gone), ["EtcdUsherMetricsAbsent"], [13]),
                            rule_test("no quorum", series_of(everywhere({}), timeline=without_quorum), ["EtcdUnavailable"], [13])])


def test_a_restart_of_all_pods_raises_nothing(tmp_path):
    def restarting(series, value):
        return [value] * 10 + [(NO_QUORUM | ONE_IS_DOWN | {AGENT_IS_UP: 0, "etcd_server_has_leader": 0}).get(series, value)] + [value] * 20

    run_promtool(tmp_path, [rule_test("a restart", series_of(everywhere({}), timeline=restarting), [], range(30))])
