"""The alert of the continuous backup."""
import charts

ALERT = "EtcdContinuousBackupBehind"


def rule_of(changes):
    values = f"metrics.prometheusRule.enabled=true,snapshots.every=6h,snapshots.to=s3://backups/etcd,snapshots.s3.secretName=s3,snapshots.changes={changes}"
    return charts.only(charts.objects("--set", values), "PrometheusRule")


def test_it_exists_only_with_continuous_backup():
    assert ALERT not in str(rule_of("off"))


def test_it_fires_for_a_lasting_lag_even_if_one_pod_has_no_quorum(tmp_path):
    rule = rule_of("10s")
    (tmp_path / "rules.yaml").write_text(charts.yaml.safe_dump(rule["spec"]))

    def case(lags, fires):
        labels = ['{namespace="%s",pod="%s-%d"}' % (rule["metadata"]["namespace"], rule["metadata"]["name"], number) for number in range(len(lags))]
        series = [{"series": f"etcd_usher_changes_{name}_seconds{of}", "values": values}
                  for of, lag in zip(labels, lags) for name, values in (("lag", lag), ("interval", "10x10"))]
        expected = [{"labels": "{}", "value": 1}] if fires else []
        return {"interval": "1m", "input_series": series,
                "promql_expr_test": [{"expr": f'count(ALERTS{{alertname="{ALERT}",alertstate="firing"}})', "eval_time": "8m", "exp_samples": expected}]}

    unknown = " ".join(["NaN"] * 11)
    cases = [case([unknown, "91x10"], True), case([unknown, "90x10"], False), case(["0x4 300x2 0x4"], False)]
    (tmp_path / "test.yaml").write_text(charts.yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": cases}))
    assert "SUCCESS" in charts.output_of("promtool", "test", "rules", str(tmp_path / "test.yaml"))
