"""Merges the logs that a race saved into one timeline for each cluster. A line that cannot be parsed is skipped."""
import contextlib
import json
import re
from datetime import datetime, timezone
from typing import NamedTuple

OMITTED_FIELDS = ("ts", "time", "level", "caller", "stacktrace", "component")


class Note(NamedTuple):
    at: float  # seconds since the epoch
    who: str  # a pod, a node or an EndpointSlice
    text: str  # starts with its source, such as "api: " or the name of a container


def lines_of(path):
    return path.read_text(errors="replace").splitlines() if path.exists() else []


def read_jsonl(path):
    records = []
    for line in lines_of(path):
        with contextlib.suppress(ValueError):  # the last line of an interrupted race
            records.append(json.loads(line))
    return records


def epoch(stamp):
    """Parses RFC 3339. Before Python 3.11, datetime accepts neither nanoseconds nor Z."""
    match = re.fullmatch(r"([\dT:-]{19})(\.\d+)?(Z|[+-]\d\d:\d\d)", stamp)
    if not match:
        raise ValueError(f"not a time: {stamp}")
    return datetime.fromisoformat(match[1] + match[3].replace("Z", "+00:00")).timestamp() + float(match[2] or 0)


def from_api(directory, namespace):
    seen = set()
    for record in read_jsonl(directory / "api.jsonl"):
        at, name, facts = record["at"], record["name"], record["facts"]
        if record["namespace"] != namespace:
            continue
        if record["kind"] == "endpoints":
            yield Note(at, name, "endpoints: " + ", ".join(f"{pod} {'+'.join(states) or 'unready'}" for pod, states in sorted(facts.items())))
        elif record["kind"] == "event" and facts["type"] == "Warning":
            yield Note(at, facts["about"], f"event: {facts['reason']}: {facts['message']}")
        elif record["kind"] == "pod":
            for fact, value in {"created": True, **facts, "gone": record["gone"]}.items():
                if value and (record["uid"], fact) not in seen:
                    seen.add((record["uid"], fact))
                    yield Note(at, name, f"api: {fact}" + ("" if value is True else f" ({value})"))


def from_containerd(path, namespace):
    """Follows the IDs from a pod's sandbox to its containers. The patterns match containerd 1.6 and 1.7."""
    names = {}
    for stamp, text in re.findall(r'time="(\S+)" level=\w+ msg="(.*)', path.read_text(errors="replace")):
        ids = re.findall(r"[0-9a-f]{64}", text)
        if match := re.match(rf"RunPodSandbox for &PodSandboxMetadata{{Name:([\w-]+),Uid:\S+?,Namespace:{namespace},", text):
            names.update({each: (match[1], "sandbox") for each in ids})
            yield Note(epoch(stamp), match[1], f"cri: sandbox {'runs' if ids else 'requested'}")
        elif ids and ids[0] in names:
            pod, container = names[ids[0]]
            if match := re.match(r"CreateContainer .*{Name:([\w-]+),", text):
                names.update({each: (pod, match[1]) for each in ids[1:]})
                if len(ids) == 1:
                    yield Note(epoch(stamp), pod, f"cri: {match[1]} requested")
            elif match := re.match(r"(Start|Stop)(?:Container|PodSandbox) .* (with timeout|returns)", text):
                what = "started" if match[1] == "Start" else "stopped" if match[2] == "returns" else "stop requested"
                yield Note(epoch(stamp), pod, f"cri: {container} {what}")


def from_klog(path, pattern):
    """Yields the time and the match of each matching line. klog writes local time without a year, so that is taken from the file."""
    year = datetime.fromtimestamp(path.stat().st_mtime).year
    for line in lines_of(path):
        if match := re.match(rf"[IWE](?P<stamp>\d{{4}} [\d:.]{{15}}) .*?\] .*?{pattern}", line):
            yield datetime.strptime(f"{year}{match['stamp']}", "%Y%m%d %H:%M:%S.%f").timestamp(), match


def from_node(directory, node, namespace):
    yield from from_containerd(directory / f"{node}-containerd.log", namespace)
    # The kubelet takes a pod's next step only after its periodic relist of the containers (PLEG).
    for at, match in from_klog(directory / f"{node}-kubelet.log", rf'\(PLEG\): event for pod" pod="{namespace}/(?P<pod>[\w-]+)".*"Type":"(?P<type>\w+)"'):
        yield Note(at, match["pod"], f"kubelet: relist reports {match['type']}")
    for at, _ in from_klog(directory / f"{node}-proxy.log", "SyncProxyRules complete"):
        yield Note(at, node, "kube-proxy: rules synced")


def message_of(text):
    """etcd and the agent log JSON. The message comes first, because the breakdown looks for it."""
    try:
        fields = dict(json.loads(text))
    except (ValueError, TypeError):
        return text
    message = fields.pop("message", None) or fields.pop("msg", "")
    return " ".join([str(message), *(f"{key}={value}" for key, value in fields.items() if key not in OMITTED_FIELDS)])


def from_containers(directory, namespace):
    for path in directory.glob(f"{namespace}_*.log"):
        _, pod, _, container, _ = path.name.split("_")
        for line in lines_of(path):
            with contextlib.suppress(ValueError):
                stamp, _, _, text = line.split(" ", 3)
                yield Note(epoch(stamp), pod, f"{container}: {message_of(text)}")


def from_writer(run):
    report = run.get("writer", {"writes": [], "events": []})
    for write in report["writes"]:
        pod = run["members"].get(write.get("member"), "an unknown member")
        outcome = f"failed: {write['error']}" if "error" in write else f"acknowledged by {pod} in term {write['term']}"
        yield Note(write["began"], "writer", "write: sent")
        yield Note(write["ended"], "writer", f"write: {outcome}, after {write['ended'] - write['began']:.3f} s")
    for event in report["events"]:
        yield Note(event["at"], "writer", "grpc: " + re.sub(r"^\S+ \S+ INFO: ", "", event["text"]))


def read(directory, namespace):
    logs = directory / "logs"
    notes = [*from_api(directory, namespace), *from_containers(logs, namespace)]
    for path in logs.glob("*-containerd.log"):
        notes += from_node(logs, path.name.removesuffix("-containerd.log"), namespace)
    return sorted(notes)


def between(notes, start, end):
    return [note for note in notes if start <= note.at <= end]


def render(notes, zero):
    """Each line has the time of day, as in the raw logs, and the seconds from `zero`."""
    return "".join(f"{datetime.fromtimestamp(at, timezone.utc).strftime('%T.%f')[:-3]} {at - zero:7.3f} {who} {text}\n" for at, who, text in notes)
