"""Evaluates the chart's alerts with promtool, on scrapes of real agents and their etcd.

A scrape is repeated once a minute on promtool's clock, so no test waits for the `for` of an alert."""
import functools
import http.client
import json
import re
import tempfile
import time
from pathlib import Path

import charts
from bed.waits import assert_eventually

VALUES = "metrics.enabled=true,metrics.prometheusRule.enabled=true,snapshots.to=s3://backups/etcd,snapshots.s3.secretName=s3"
LASTING_MINUTES = 65  # longer than every `for`
SNAPSHOT_TIME = "etcd_usher_snapshot_timestamp_seconds"


@functools.cache
def rules(changes="10s"):
    return charts.only(charts.objects("--set", f"{VALUES},snapshots.changes={changes}"), "PrometheusRule")["spec"]


def alert_names(changes="10s"):
    return {rule["alert"] for group in rules(changes)["groups"] for rule in group["rules"]}


def read_metrics(address):
    """Returns "" if the scrape fails."""
    connection = http.client.HTTPConnection(address, timeout=5)
    try:
        connection.request("GET", "/metrics")
        reply = connection.getresponse()
        return reply.read().decode() if reply.status == 200 else ""
    except (OSError, http.client.HTTPException):
        return ""
    finally:
        connection.close()


def scrape(pods, release="etcd"):
    """Series -> value, for the metrics that the rules name. Adds `up` and the target labels, as Prometheus does. The snapshot's time is relative to now."""
    used, samples = set(re.findall(r"\w+", str(rules()))), {}
    for ordinal, pod in enumerate(pods):
        for endpoint, address in (("usher", f"{pod.ip}:2383"), ("metrics", pod.client)):
            target, text = f'namespace="default",pod="{release}-{ordinal}",endpoint="{endpoint}"', read_metrics(address)
            samples[f"up{{{target}}}"] = float(bool(text))
            for name, labels, value in re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", text, re.M):
                if name in used:
                    samples[f"{name}{{{target},{labels}}}"] = float(value) - (time.time() if name == SNAPSHOT_TIME else 0)
    return samples


def value_at(minute, samples, series):
    """A repeated scrape keeps the age of its snapshot."""
    if series not in samples:
        return "stale"
    return f"{samples[series] + (60 * minute if series.startswith(SNAPSHOT_TIME) else 0):.3f}"


def fired(timeline, other_rules=None):
    """The alerts that fire at any time. `timeline` has one scrape for each minute."""
    inputs = [{"series": series, "values": " ".join(value_at(minute, samples, series) for minute, samples in enumerate(timeline))}
              for series in set().union(*timeline)]
    query = {"expr": 'group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1d]))', "eval_time": f"{len(timeline) - 1}m", "exp_samples": []}
    with tempfile.TemporaryDirectory() as folder:
        test = {"interval": "1m", "input_series": inputs, "promql_expr_test": [query]}
        Path(folder, "rules.json").write_text(json.dumps(other_rules or rules()))
        Path(folder, "test.json").write_text(json.dumps({"rule_files": ["rules.json"], "tests": [test]}))
        done = charts.run("promtool", "test", "rules", f"{folder}/test.json")
    alerts = set(re.findall(r'alertname="(\w+)"', done.stdout + done.stderr))  # promtool prints the samples that it did not expect
    assert alerts or done.returncode == 0, done.stdout + done.stderr
    return alerts


def expect_alerts(pods, *alerts):
    """Waits for a scrape that raises exactly these alerts if it lasts, and returns it."""
    samples, seen = None, None

    def matches():
        nonlocal samples, seen
        previous, samples = samples, scrape(pods)
        if repr(samples) != repr(previous):  # NaN does not equal itself
            seen = fired([samples] * LASTING_MINUTES)
        if seen != set(alerts):
            time.sleep(3)
        return seen == set(alerts)
    assert_eventually(matches, lambda: f"the alerts are {sorted(alerts)}, and not {sorted(seen)}")
    return samples
