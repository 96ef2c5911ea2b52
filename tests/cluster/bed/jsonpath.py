"""The subset of kubectl's JSONPath templates that the plugin uses."""
import json
import re

STEP = re.compile(r'\.(?P<key>(?:\\\.|[\w/-])+)|\[(?P<index>\d+|\*)\]|\[\?\(@(?P<field>[\w.]+)(?:(?P<operator>[=!]=)"(?P<value>[^"]*)")?\)\]')
# Go's JSON encoder escapes these.
ESCAPES = {ord(character): f"\\u{ord(character):04x}" for character in "<>&"}


def matches(step, item):
    """An item without the field matches no filter, not even one with !=."""
    found = select(step["field"], item)
    return bool(found) and (not step["operator"] or (found == [step["value"]]) == (step["operator"] == "=="))


def apply_step(step, node):
    if step["key"]:
        key = step["key"].replace("\\.", ".")
        return [node[key]] if key in node else []
    if step["index"]:
        return node if step["index"] == "*" else [node[int(step["index"])]]  # kubectl also fails if the index is out of range
    return [item for item in node if matches(step, item)]


def select(path, root):
    nodes, path = [root], path.removeprefix("@")
    while path:
        step = STEP.match(path)
        assert step, f"unsupported JSONPath: {path}"
        nodes = [found for node in nodes for found in apply_step(step, node)]
        path = path[step.end():]
    return nodes


def text_of(node):
    return node if isinstance(node, str) else json.dumps(node, separators=(",", ":"), sort_keys=True, ensure_ascii=False).translate(ESCAPES)


def render(template, root):
    def expand(match):
        if match["items"]:
            assert "{range " not in match["body"], f"unsupported JSONPath: {template}"
            return "".join(render(match["body"], item) for item in select(match["items"], root))
        if match["path"].startswith('"'):
            return json.loads(match["path"])
        return " ".join(map(text_of, select(match["path"], root)))
    return re.sub(r"\{range (?P<items>[^}]*)\}(?P<body>.*?)\{end\}|\{(?P<path>[^}]*)\}", expand, template)
