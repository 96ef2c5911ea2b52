"""`etcd-usher explain` knows every reason, event and finding. tests/unit/cli/test_command.c covers preflight's tables."""
import re
import subprocess
from pathlib import Path

from bed.bed import USHER

ROOT = Path(__file__).resolve().parents[2]


def text_of(pattern):
    return "\n".join(path.read_text() for path in ROOT.glob(pattern))


def event_names():
    calls = re.findall(r"usher_(?:event|event_text|warn)\([^;]*;|\.event = [^,]*", text_of("agent/**/*.c"))
    return {name for call in calls for name in re.findall(r'"([A-Z][A-Za-z]+)"', call)}


def test_every_printed_name_is_explained(tmp_path):
    reasons = re.findall(r'X\(\d+, \w+,[\s\\]*"([\w-]+)"', text_of("include/usher/reasons/*.h"))
    plugin_findings = re.findall(r"\bfinding ([a-z-]+) (?:note|warn|stop|\"\$severity)", text_of("plugin/src/*.sh"))
    events = event_names()
    assert len(reasons) > 300 and len(events) > 35 and plugin_findings
    unknown = [name for name in [*reasons, *events, *plugin_findings]
               if subprocess.run([USHER, "explain", name], cwd=tmp_path, capture_output=True).returncode != 0]
    assert not unknown


def test_each_alert_is_explained_with_the_command_that_begins_its_runbook(tmp_path):
    alerts = re.findall(r"- alert: (\w+)", text_of("charts/etcd/templates/monitoring.yaml"))
    commands = dict(re.findall(r"^### (Etcd\w+)\n\n```sh\n(.*)", text_of("docs/monitoring.md"), re.M))
    assert len(alerts) > 20 and sorted(commands) == sorted(alerts)
    for alert in alerts:
        said = " ".join(subprocess.run([USHER, "explain", alert], cwd=tmp_path, capture_output=True, text=True, check=True).stdout.split())
        assert f"`{commands[alert]}`" in said and f"docs/monitoring.md#{alert.lower()}" in said


def test_the_copy_in_the_plugin_has_the_text_of_the_agent(tmp_path):
    rows = re.findall(r"^([\w-]+)\|(\d*)\|(.*)\|(.*)$", text_of("plugin/kubectl-usher"), re.M)
    alerts = re.findall(r"- alert: (\w+)", text_of("charts/etcd/templates/monitoring.yaml"))
    assert len(rows) > 300 and set(alerts) <= {row[0] for row in rows}
    for name, number, message, step in rows:
        text = " ".join(subprocess.run([USHER, "explain", number or name], cwd=tmp_path, capture_output=True, text=True, check=True).stdout.split())
        assert text.split(" Next: ")[0].rstrip(".") == message and (step in text or step.startswith("nothing")), name
