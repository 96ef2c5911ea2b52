"""The subset of kubectl's JSONPath templates that the plugin uses."""
import json
import re

STEP = re.compile(r'\.(?P<key>(?:\\\.|[\w/-])+)|\[(?P<index>\d+|\*)\]|\[\?\(@(?P<field>[\w.]+)(?:(?P<operator>[=!]=)"(?P<value>[^"]*)")?\)\]')


def apply_step(step, node):
    if step["key"]:
        key = step["key"].replace("\\.", ".")
        return [node[key]] if key in node else []
    if step["index"]:
        return node if step["index"] == "*" else node[int(step["index"]):][:1]
    if not step["operator"]:
        return [item for item in node if select(step["field"], item)]
    return [item for item in node if (select(step["field"], item) == [step["value"]]) == (step["operator"] == "==")]


def select(path, root):
    nodes, path = [root], path.removeprefix("@")
    while path:
        step = STEP.match(path)
        assert step, f"unsupported JSONPath: {path}"
        nodes = [found for node in nodes for found in apply_step(step, node)]
        path = path[step.end():]
    return nodes


def render(template, root):
    def expand(match):
        if match["items"]:
            return "".join(render(match["body"], item) for item in select(match["items"], root))
        if match["path"].startswith('"'):
            return json.loads(match["path"])
        return " ".join(node if isinstance(node, str) else json.dumps(node, separators=(",", ":")) for node in select(match["path"], root))
    return re.sub(r"\{range (?P<items>[^}]*)\}(?P<body>.*?)\{end\}|\{(?P<path>[^}]*)\}", expand, template)
