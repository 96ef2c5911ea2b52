"""`kubectl get` and `kubectl config` for the fake kubectl and for the stub of tests/packages. Every output format is rendered from the same objects."""
import base64
import json
import re

from . import jsonpath
from .kube_api import failure, not_found

FLAGS_WITH_VALUES = ("-o", "-l", "--field-selector")
IRREGULAR_RESOURCES = {"pvc": "persistentvolumeclaims", "networkpolicy": "networkpolicies", "storageclass": "storageclasses"}
SECRET_VALUE = re.compile(r'go-template={{with .data}}{{with index . "(.*)"}}{{base64decode .}}{{end}}{{end}}')


class KubectlError(Exception):
    """kubectl prints the argument, and exits with 1."""


def server_error(answer):
    return KubectlError(f"Error from server ({answer[1]['reason']}): {answer[1]['message']}")


def forbidden(resource):
    return server_error(failure(403, "Forbidden", f"{resource} is forbidden"))


def resource_of(kind):
    kind = kind.lower().split(".")[0]
    return IRREGULAR_RESOURCES.get(kind) or (kind if kind.endswith("s") else kind + "s")


def value_of(flag, arguments):
    """The value of `FLAG VALUE` or `FLAG=VALUE`, or None."""
    if flag in arguments:
        return arguments[arguments.index(flag) + 1]
    return next((word.removeprefix(f"{flag}=") for word in arguments if word.startswith(f"{flag}=")), None)


def operands(arguments):
    return [word for before, word in zip(["", *arguments], arguments) if not word.startswith("-") and before not in FLAGS_WITH_VALUES]


def requested(arguments):
    """The resources and the names that `get ARGUMENTS` reads. A list has no names."""
    kinds, *names = operands(arguments)
    return [resource_of(kind) for kind in kinds.split(",")], names


def is_selected(item, arguments):
    """Selectors may contain only `KEY=VALUE`, and for labels also `KEY`."""
    def terms(flag):
        return [term.partition("=") for term in (value_of(flag, arguments) or "").split(",") if term]
    labels = item["metadata"].get("labels", {})
    return (all(key in labels and (not equals or labels[key] == value) for key, equals, value in terms("-l"))
            and all(jsonpath.select(f".{path}", item) == [value] for path, _, value in terms("--field-selector")))


def list_of(items):
    return {"apiVersion": "v1", "items": items, "kind": "List", "metadata": {"resourceVersion": ""}}


def get(arguments, find, names):
    """Returns the standard output of `get ARGUMENTS`. find(resource, name) returns an object or None, and names(resource) the names to try for a list."""
    resources, wanted = requested(arguments)
    if not wanted:
        found = [find(resource, name) for resource in resources for name in sorted(names(resource))]
        return printed(list_of([item for item in found if item and is_selected(item, arguments)]), value_of("-o", arguments))
    (resource,) = resources
    found = {name: find(resource, name) for name in wanted}
    missing, items = [name for name in found if not found[name]], [item for item in found.values() if item]
    if missing and "--ignore-not-found" not in arguments:
        raise server_error(not_found(resource, missing[0]))
    return printed(items[0] if len(wanted) == 1 else list_of(items), value_of("-o", arguments)) if items else b""


def config(arguments, current, namespaces):
    """Returns the standard output of `config ARGUMENTS`. `namespaces` has the namespace of each context, or None."""
    if arguments[0] == "current-context":
        return f"{current}\n".encode()
    if arguments[0] == "get-contexts":
        for name in set(operands(arguments[1:])) - set(namespaces):
            raise KubectlError(f"error: context {name} not found")
        return "".join(f"{name}\n" for name in operands(arguments[1:]) or sorted(namespaces)).encode()
    assert arguments[0] == "view"
    current = value_of("--context", arguments) or current
    contexts = [{"name": name, "context": {"cluster": name, "user": name, **({"namespace": namespaces[name]} if namespaces.get(name) else {})}}
                for name in ([current] if "--minify" in arguments else sorted(namespaces))]
    if value_of("-o", arguments) == "jsonpath={..namespace}":
        return " ".join(jsonpath.select("[*].context.namespace", contexts)).encode()
    return printed({"kind": "Config", "apiVersion": "v1", "contexts": contexts, "current-context": current}, value_of("-o", arguments))


def printed(found, output):
    items = found.get("items", [found])
    if output == "json":
        return json.dumps(found, indent=4).encode() + b"\n"
    if output == "name":
        return "".join(f"{qualified_kind(item)}/{item['metadata']['name']}\n" for item in items).encode()
    if output == "wide":
        return "".join(f"{row}\n" for row in ["NAME STATUS", *map(pod_row, items)]).encode()
    if output.startswith("jsonpath="):
        return jsonpath.render(output.removeprefix("jsonpath="), found).encode()
    return base64.b64decode(found["data"].get(SECRET_VALUE.fullmatch(output)[1], ""))


def qualified_kind(item):
    group = item.get("apiVersion", "v1").rpartition("/")[0]
    return item["kind"].lower() + (f".{group}" if group else "")


def pod_row(pod):
    """Only two columns of kubectl's table, which the plugin shows and does not parse."""
    waiting = jsonpath.select(".status.initContainerStatuses[*].state.waiting.reason", pod)
    return f"{pod['metadata']['name']} " + (f"Init:{waiting[0]}" if waiting else pod["status"]["phase"])
