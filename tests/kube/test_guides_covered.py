"""Offline, at once: each block of commands in the guides is run by a test, or stands in guides.NOT_RUN; and each word to fill in is explained."""
import ast
import re
import subprocess
from pathlib import Path

import guides
import pytest
from bed.plugin import PLUGIN

MODULES = sorted(Path(__file__).parents[1].glob("*/test_guide*.py"))


def texts(tree, names):
    """Literal texts in it, also by the name of a constant of the module."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield node.value
        elif isinstance(node, ast.Name) and node.id in names:
            yield names[node.id]


def imported_functions(path, tree):
    """The functions that the module imports from the support modules in its directory."""
    for node in (node for node in tree.body if isinstance(node, ast.ImportFrom)):
        source, names = path.with_name(f"{node.module}.py"), {alias.name for alias in node.names}
        if source.exists():
            yield from (found for found in ast.parse(source.read_text(encoding="utf-8")).body if isinstance(found, ast.FunctionDef) and found.name in names)


def run_in(path):
    """(guide, block) of each walk.run("block") in the module. A function that names no guide is about all that the module names; one that no
    test calls does not count."""
    tree = ast.parse(path.read_text(encoding="utf-8"))
    constants = {node.targets[0].id: node.value for node in tree.body if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name)}
    constants.update({name.id: value for node in tree.body if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Tuple)
                      for name, value in zip(node.targets[0].elts, node.value.elts)})
    names = {name: value.value for name, value in constants.items() if isinstance(value, ast.Constant)}
    used = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}
    documents = {*guides.ALL, *guides.BY_MACHINES}
    everywhere = set(texts(tree, names)) & documents
    for function in (node for node in (*tree.body, *imported_functions(path, tree)) if isinstance(node, ast.FunctionDef)):
        if not function.name.startswith("test_") and function.name not in used:
            continue
        about = set(texts(function, names)) & documents or everywhere
        for call in ast.walk(function):
            if isinstance(call, ast.Call) and isinstance(call.func, ast.Attribute) and call.func.attr == "run" and call.args:
                what = call.args[0]
                blocks = [what.value] if isinstance(what, ast.Constant) else []
                if isinstance(what, ast.Subscript):  # one of a table of blocks
                    blocks = [value.value for value in constants[what.value.id].values]
                yield from ((guide, block) for guide in about for block in blocks)


@pytest.mark.parametrize("name", (*guides.ALL, *guides.BY_MACHINES))
def test_each_command_is_run(name):
    guide = guides.Guide(name)
    run = {block for path in MODULES for found, block in run_in(path) if found == name}
    excused = {where for found, where in guides.NOT_RUN if found == name}
    there = {block.where: block.commands() for block in guide.blocks}
    assert guide.blocks and all(there.values()), f"{name} has a block without a command"
    # Many runbooks begin with the same command.
    repeated = {where for where in there if name == "docs/monitoring.md" and any(there[where] == there.get(other) for other in run)}
    missing = {where: there[where] for where in there.keys() - run - repeated - excused}
    assert not missing, f"no test runs these: {missing}"
    assert excused <= there.keys() and not excused & run, "guides.NOT_RUN names what is not there, or is run"
    assert not guide.strays, f"commands outside of ```sh: {guide.strays}"


def test_each_block_that_a_test_runs_exists():
    """A slow test would otherwise be the first to notice that a guide has renamed a block."""
    blocks = {block.where for name in (*guides.ALL, *guides.BY_MACHINES) for block in guides.Guide(name).blocks}
    named = {(path.name, where) for path in Path(__file__).parents[1].rglob("*.py") if path != Path(__file__)
             for where in re.findall(r'\bwalk\.run\("([^"]+)"[,)]', path.read_text(encoding="utf-8"))}
    assert named and not [(file, where) for file, where in named if where not in blocks]


@pytest.mark.parametrize("name", [name for name in guides.ALL if name.startswith("docs/")])
def test_each_word_to_fill_in_is_explained(name):
    guide = guides.Guide(name)
    capitals = {word for block in guide.blocks for line in block.lines for word in re.findall(r"(?<![\w$(.-])[A-Z][A-Z_-]{2,}(?![\w-])", line)}
    capitals -= {"SET_NAME", "SET_NAMESPACE"}  # words of the drop-ins' own files, which the commands replace
    capitals -= {"ETCDCTL_PASSWORD"}  # a key of an application's Secret
    capitals -= {"PATH", *(word for word in capitals if word.startswith("USHER_"))}  # variables that a command sets
    capitals -= {"TRUE"}  # OpenSSL's CA:TRUE
    assert capitals <= set(guide.words), f"not in the table of {name}: {capitals - set(guide.words)}"
    text = "\n".join(line for block in guide.blocks for line in block.lines) + "".join([*guide.files.values(), *(block.edit for block in guide.blocks)])
    text += "".join((guides.ROOT / copied).read_text() for copied in re.findall(r"cp -i (charts/\S+)", text))
    assert not [word for word in guide.words if word not in text], "the table explains a word that no command has"


def test_what_a_guide_shows_is_compared():
    shown = "| bb1ea7f3ab4eb9d1 | started | etcd-0 | http://etcd-0...:2380 | false |"
    said = "|  aa1ea7f3ab4eb9d | started | etcd-%d | http://etcd-%d.etcd:2380 |      %s |\n"
    assert guides.is_seen(shown, said % (0, 0, "false"))
    assert not guides.is_seen(shown, said % (0, 0, "true"))
    assert not guides.is_seen(shown, said % (1, 1, "false"))


def test_a_guide_is_read_as_it_stands(tmp_path, monkeypatch):
    """A block, its part in bold, a command over two lines, a comment, what is shown, a file, and a command that is hidden in a text block."""
    (tmp_path / "g.md").write_text("# G\n\n| word | is |\n|---|---|\n| `POD` | x |\n\n## Look\n\n```sh\nkubectl a \\\n    b\n# c\nhelm d\n```\n\n**Back:** so\n\n"
                                   "```sh\nkubectl e POD\n```\n\n```text\nseen\n```\n\n```yaml\n# f.yaml\nx: 1\n```\n\n    kubectl stray POD\n")
    monkeypatch.setattr(guides, "ROOT", tmp_path)
    guide = guides.Guide("g.md")
    assert [block.where for block in guide.blocks] == ["Look", "Look / Back"] and guide.words == ["POD"]
    assert len(guide.block("Look").commands()) == 2 and guide.block("Look / Back").shown == ["seen"]
    assert guide.files == {"f.yaml": "# f.yaml\nx: 1\n"} and guide.strays == ["kubectl stray POD"]


def test_the_last_lines_name_what_is_never_run():
    assert len([line for line in guides.summary() if line.startswith("never run")]) == len(guides.NOT_RUN)


# -- a command is safe to copy --

PAGES = sorted(str(path.relative_to(guides.ROOT)) for pattern in ("*.md", "docs/**/*.md", "charts/**/*.md", "manifests/**/*.md", "plugin/**/*.md")
               for path in guides.ROOT.glob(pattern))
UNOWNED = "ghcr.io/etcd-usher/"
OUR_CHART = r"\bhelm\b.* (?:%s) .*(?<!\w)(?<!\w/)charts/etcd(?![\w/-])"  # a published chart names its own image


def commands_in(text):
    """The lines of all code blocks, and all inline code. A line that ends with a backslash goes on in the next."""
    parts = re.split(r"(?m)^ *```.*$", text.replace("\\\n", " "))
    return [line for block in parts[1::2] for line in block.splitlines()] + [code for prose in parts[::2] for code in re.findall(r"`([^`\n]+)`", prose)]


def with_values(command, text):
    """The command, followed by the values files that it names and that the page shows."""
    files = dict.fromkeys(re.findall(r"kubectl usher values .*>(\S+\.yaml)", text), "scaledBy: kubectl")
    if "kubernetes.md#the-values-file" in text:
        files["values.yaml"] = guides.Guide("docs/kubernetes.md").files["values.yaml"]
    files.update(re.findall(r"```yaml\n# (\S+)\n(.*?)```", text, re.S))
    return "\n".join([command, *(files.get(name, "") for name in re.findall(r" -f (\S+)", command))])


def unconfirmed(text):
    return [command for command in commands_in(text) if re.search(r"\busher .* (--yes|-y)\b|USHER_YES=", command)]


def resetting(text):
    """Only for our chart: the others have no value that keeps the live count, so their pages warn instead."""
    return [command for command in commands_in(text)
            if re.search(OUR_CHART % "upgrade", command) and not re.search(r"scaledBy(=|: )kubectl", with_values(command, text))]


def bypassing_the_values_file(text):
    return [command for command in commands_in(text) if re.search(OUR_CHART % "upgrade", command) and re.search("--reuse-values|--set", command)]


def names_an_image(command, text):
    """The file of `kubectl usher values` has the source's image, or asks for one."""
    generated = re.findall(r"kubectl usher values .*>(\S+\.yaml)", text)
    return bool(re.search(r"--reuse-values|usher\.image\.repository=|repository: \S*etcd-usher", with_values(command, text))
                or any(f" -f {name}" in command for name in generated)
                or (" -f VALUES" in command and re.search(r"(?m)^\| `VALUES` \|.*\bimage\b", text)))


def pulling_the_unowned_name(text):
    commands = commands_in(text)
    replaced = next((index for index, command in enumerate(commands) if f"s|{UNOWNED}|" in command), len(commands))
    return ([command for command in commands if re.search(OUR_CHART % "install|upgrade", command) and not names_an_image(command, text)]
            + [command for command in commands if re.search(rf"(image|repository)[=: ] *{UNOWNED}", with_values(command, text))]
            + [command for command in commands[:replaced] if re.search(r"kubectl .*apply -[kf] \S*manifests/", command)])


@pytest.mark.parametrize("find", [unconfirmed, resetting, bypassing_the_values_file, pulling_the_unowned_name])
def test_each_command_is_safe_to_copy(find):
    assert {"README.md", "charts/etcd/README.md", *guides.ALL} <= set(PAGES)
    found = {name: find((guides.ROOT / name).read_text(encoding="utf-8")) for name in PAGES}
    assert not {name: commands for name, commands in found.items() if commands}


@pytest.mark.parametrize("find, unsafe, safe", [
    (unconfirmed, "kubectl usher rescue \\\n  --yes", "kubectl usher rescue"),
    (unconfirmed, "kubectl usher replace $pod -y || break", "age-keygen -y backup.key"),
    (unconfirmed, "kubectl exec etcd-0 -- etcd-usher restore x --yes", "kubectl exec -it etcd-0 -- etcd-usher restore x"),
    (resetting, "helm upgrade etcd charts/etcd --set replicaCount=3", "helm upgrade etcd charts/etcd --set scaledBy=kubectl"),
    (resetting, "helm -n a upgrade etcd charts/etcd -f other.yaml", "helm -n a upgrade etcd charts/etcd -f ours.yaml"),
    (bypassing_the_values_file, "helm upgrade etcd charts/etcd -f ours.yaml --set a=b", "helm upgrade etcd charts/etcd -f ours.yaml"),
    (pulling_the_unowned_name, "helm install etcd charts/etcd -f other.yaml", "helm install etcd charts/etcd -f ours.yaml"),
    (pulling_the_unowned_name, "helm upgrade etcd charts/etcd --set a=b", "helm upgrade etcd charts/etcd --reuse-values"),
    (pulling_the_unowned_name, f"kubectl usher inject --image {UNOWNED}etcd-usher", "kubectl usher inject --image YOUR/etcd-usher"),
    (pulling_the_unowned_name, "kubectl apply -k manifests/single", f"perl -pi -e 's|{UNOWNED}|YOUR/|' x\nkubectl apply -k manifests/single"),
])
def test_an_unsafe_command_is_found(find, unsafe, safe):
    values = "```yaml\n# ours.yaml\nscaledBy: kubectl\nusher: {image: {repository: YOUR/etcd-usher}}\n```\n"
    assert find(f"{values}```sh\n{unsafe}\n```\n") and find(f"{values}Run `{unsafe}`.\n")
    assert not find(f"{values}```sh\n{safe}\n```\n")


@pytest.mark.parametrize("answer, is_confirmed", [("y", True), ("n", False)])
def test_the_answer_reaches_each_confirmation_of_the_plugin(tmp_path, answer, is_confirmed):
    """`report` asks before it overwrites a file, and only then runs kubectl."""
    (tmp_path / "kubectl").write_text("#!/bin/sh\necho $REPORT >>confirmed\nexit 1\n")
    (tmp_path / "kubectl").chmod(0o755)
    script = f"""touch confirmed first second
        ! read -r -t 0 || echo 'typed ahead'
        for name in first second; do PATH=$PWD REPORT=$name {PLUGIN} report $name >&2 || true; done
        uniq confirmed"""
    done = guides.Walk("docs/restore.md", tmp_path, {}, {}, limit=60).shell(script, answer)
    assert done.stdout == ("first\nsecond\n" if is_confirmed else "") and "Overwrite second? [y/N]" in done.stderr


def test_a_question_that_is_not_recognized_ends_at_the_time_limit():
    with pytest.raises(subprocess.TimeoutExpired):
        guides.run_answering(["bash", "-c", "read -r -p 'Sure? '"], "y", 0.5)
