"""`etcd-usher explain` knows every reason, event and finding. tests/unit/cli/test_command.c covers preflight's tables."""
import re
import subprocess
from pathlib import Path

from bed.bed import USHER
from bed.plugin import PLUGIN

ROOT = Path(__file__).resolve().parents[2]
# The preflight findings that `kubectl usher migrate` reports itself, for a source without the agent.
PLUGIN_FINDINGS = ("name-unknown", "way-back-not-checked")


def text_of(pattern):
    return "\n".join(path.read_text() for path in ROOT.glob(pattern))


def event_names():
    calls = re.findall(r"usher_(?:event|event_text|warn)\([^;]*;|\.event = [^,]*", text_of("agent/**/*.c"))
    return {name for call in calls for name in re.findall(r'"([A-Z][A-Za-z]+)"', call)}


def test_every_printed_name_is_explained(tmp_path):
    reasons = re.findall(r'X\(\d+, \w+,[\s\\]*"([\w-]+)"', text_of("include/usher/reasons/*.h"))
    events = event_names()
    assert len(reasons) > 300 and len(events) > 35
    unknown = [name for name in [*reasons, *events, *PLUGIN_FINDINGS]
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
    def output_of(*command):
        """The PATH has no kubectl, so the plugin cannot ask an agent."""
        done = subprocess.run(command, cwd=tmp_path, env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=True, timeout=60)
        return " ".join(done.stdout.split())
    numbers = re.findall(r"X\((\d+), \w+,", text_of("include/usher/reasons/*.h"))
    alerts = re.findall(r"- alert: (\w+)", text_of("charts/etcd/templates/monitoring.yaml"))
    assert len(numbers) > 300 and len(alerts) > 20
    for word in [*numbers, *alerts]:
        text = output_of(USHER, "explain", word)
        message, step = output_of(PLUGIN, "explain", word, "--context=west", "--namespace=prod").split(" Next: ", 1)
        assert text.split(" Next: ")[0].rstrip(".") == message and (step in text or step.startswith("nothing")), word
