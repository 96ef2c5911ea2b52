#!/usr/bin/python3
"""values_table.py [--write]: the tables of values in charts/etcd/README.md, from values.yaml. Prints them, or writes them between the two marks.
--write also writes charts/etcd/defaults.yaml.

A value's description is the comment above it. A group without a comment is not a row of its own; each value in it must have one."""
import json
import os
import re
import sys

import yaml

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CHART = os.path.join(ROOT, "charts", "etcd")
BEGIN, END = "<!-- values: written by tests/charts/values_table.py -->", "<!-- end of values -->"

# The first table. Each of these is also in the table of its task.
COMMON = ("usher.image.repository", "replicaCount", "scaledBy", "image.tag", "persistence.size", "persistence.storageClass", "resources",
          "snapshots.to", "auth.users", "metrics.podMonitor.enabled", "metrics.prometheusRule.enabled")
# The heading of each task, and its values. A name includes the values below it, unless another task names them more exactly.
TASKS = {
    "Scaling and upgrades": ("replicaCount", "scaledBy", "checkUpgrade", "podManagementPolicy", "updateStrategy", "minReadySeconds",
                             "terminationGracePeriodSeconds", "podDisruptionBudget"),
    "Images": ("image", "imagePullSecrets", "usher.image", "usher.etcdVersion"),
    "Storage": ("persistence",),
    "Compaction and defragmentation": ("autoCompaction", "quotaBackendBytes", "usher.defragAt"),
    "Backup and restore": ("snapshots", "restore", "restoreTest"),
    "Certificates": ("tls",),
    "Authentication": ("auth", "etcdctlEnv"),
    "Monitoring and logs": ("metrics", "usher.logFormat", "usher.logLevel", "test"),
    "Resources and scheduling": ("resources", "usher.resources", "separateNodes", "nodeSelector", "tolerations", "affinity",
                                 "topologySpreadConstraints", "priorityClassName", "schedulerName", "runtimeClassName"),
    "Services and network": ("service", "networkPolicy", "ports", "listenAddress", "clusterDomain", "hostNetwork", "dnsPolicy", "dnsConfig",
                             "serviceMesh"),
    "Migration and several sites": ("join", "advertise", "service.perPod", "hostAliases", "ordinals", "usher.leaderSide"),
    "Pod security and RBAC": ("platform", "podSecurityContext", "containerSecurityContext", "serviceAccount", "rbac"),
    "Agent behavior": ("usher", "initialClusterToken"),
    "Names, labels and annotations": ("nameOverride", "fullnameOverride", "commonLabels", "commonAnnotations", "annotations", "podAnnotations",
                                      "podLabels"),
    "Extra flags, containers and objects": ("extraArgs", "extraEnv", "extraEnvFrom", "extraVolumes", "extraVolumeMounts", "extraInitContainers",
                                            "extraContainers", "extraObjects", "usher.extraEnv", "usher.extraVolumeMounts"),
    "Deprecated values": ("usher.shrinkAt", "join.deferStart", "livenessProbe"),
}


def keys_of(text):
    """[(path, comment)] of every key of a block-style YAML text, in order; keys inside flow style or list items are not looked at."""
    stack, comment, found = [], [], []
    for line in text.splitlines():
        if not line.strip():
            comment = []
            continue
        if line.lstrip().startswith("#"):
            comment.append(line.strip().lstrip("# "))
            continue
        match = re.match(r"( *)([A-Za-z][\w-]*):", line)
        if not match:
            raise ValueError(f"not a key: {line}")
        depth = len(match.group(1)) // 2
        stack = stack[:depth] + [match.group(2)]
        found.append((".".join(stack), " ".join(comment)))
        comment = []
    return found


def value_at(values, path):
    for key in path.split("."):
        values = values[key]
    return values


def leaves(text):
    """[(path, description, default)]. A commented group that is not itself commented inside is one row."""
    values, found, rows = yaml.safe_load(text), keys_of(text), []
    described = {path for path, comment in found if comment}
    for path, comment in found:
        parent = path.rsplit(".", 1)[0] if "." in path else None
        value = value_at(values, path)
        has_children = any(other.startswith(path + ".") for other, _ in found)
        if comment and not (has_children and any(other.startswith(path + ".") for other in described)):
            rows.append((path, comment, value))
        elif not has_children and not any(path.startswith(other + ".") for other in described):
            raise ValueError(f"{path} has no comment above it, and neither has its group ({parent})")
    return rows


def shown(value):
    return f"`{value}`" if isinstance(value, str) and value else f"`{json.dumps(value)}`"


def task_of(path):
    """The heading under which a value is listed: that of the longest name in TASKS that includes it."""
    matches = [(len(name), heading) for heading, names in TASKS.items() for name in names if f"{path}.".startswith(f"{name}.")]
    if not matches:
        raise ValueError(f"{path} belongs to no task: add it to TASKS in tests/charts/values_table.py")
    return max(matches)[1]


def section(heading, rows):
    return "\n".join(["", f"### {heading}", "", "| value | meaning | default |", "|---|---|---|", *rows, ""])


def table(text):
    rows = {path: f"| `{path}` | {comment.replace('|', chr(92) + '|')} | {shown(value)} |" for path, comment, value in leaves(text)}
    sections = [section("Common values", [rows[path] for path in COMMON])]
    sections += [section(heading, [row for path, row in rows.items() if task_of(path) == heading]) for heading in TASKS]
    return "".join(sections)


def readme_with(readme, rows):
    begin, end = readme.index(BEGIN) + len(BEGIN), readme.index(END)
    return readme[:begin] + "\n" + rows + "\n" + readme[end:]


def defaults(text):
    header = "# Generated from values.yaml by tests/charts/values_table.py, because a template cannot read that file. Do not edit.\n"
    return header + yaml.safe_dump(yaml.safe_load(text), sort_keys=False)


def main():
    with open(os.path.join(CHART, "values.yaml"), encoding="utf-8") as source:
        text = source.read()
    rows = table(text)
    if sys.argv[1:] != ["--write"]:
        print(rows)
        return
    path = os.path.join(CHART, "README.md")
    with open(path, encoding="utf-8") as source:
        readme = source.read()
    with open(path, "w", encoding="utf-8") as target:
        target.write(readme_with(readme, rows))
    with open(os.path.join(CHART, "defaults.yaml"), "w", encoding="utf-8") as target:
        target.write(defaults(text))


if __name__ == "__main__":
    main()
