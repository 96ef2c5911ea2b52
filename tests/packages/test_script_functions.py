"""The functions and the text of the bash script. These tests ignore USHER_PLUGIN."""
import json
import re
import subprocess

import pytest
from agent_answers import OLD_AGENT, REPLACES
from bed.bed import ROOT
from bed.plugin import SCRIPT
from json_spellings import spellings
from kubectl_stub import prints
from script_functions import shell

DOCUMENT = {"ok": False, "message": '"ok":true, \\" } ] \\', "inner": {"ok": True, "inner": {"ok": None}}, "inner.ok": "no path", "": "", "none": [],
            "list": [{"ok": True}, [], [2 ** 63 + 1, -1.5e-30], "ü € \U0001f600 <&> / \\u0041 %s"]}


def test_key_order_white_space_and_escapes_do_not_matter(user):
    expected = {"ok": "false", "message": DOCUMENT["message"], "inner.ok": "true", "inner.inner.ok": "", "inner%.ok": "no path", "": "", "none.#": "0",
                "list.#": "4", "list.0.ok": "true", "list.1.#": "0", "list.2.#": "2", "list.2.0": str(2 ** 63 + 1), "list.2.1": "-1.5e-30",
                "list.3": DOCUMENT["list"][3]}
    for text in spellings(DOCUMENT):
        code, out = shell(user, "read_json object", text)
        assert code == 0 and sorted(out.splitlines()) == sorted(f"{path}\t{value}" for path, value in expected.items())
        assert [json.loads(line) for line in shell(user, "read_json lines", text + text)[1].splitlines()] == [DOCUMENT, DOCUMENT]


def test_a_value_cannot_add_a_field_or_a_control_character(user):
    assert shell(user, "read_json object", r'{"a":"x\nok\ttrue\u000a\u001b\u009b\/\ud83d"}') == (0, "a\tx ok true   /\ufffd\n")


def test_null_is_not_a_missing_field(user):
    script = 'for path in a b c c.a; do json_field "$(cat text)" $path; echo "=$?"; done'
    (user.home / "text").write_text('{"a":null,"c":{"a":1,"b":2}}')
    assert shell(user, script)[1] == "\n=0\n=1\n=1\n1\n=0\n"


def test_truncated_and_invalid_input_yields_nothing(user):
    whole = json.dumps(DOCUMENT)
    invalid = ['{"ok":true,"ok":false}', '{"ok":true,"\\u006fk":true}', '{"ok":true,}', '{"ok" true}', '{"ok":true "a":1}', '{"ok":true]', '{"a":[1}]}',
               "{ok:true}", '{"ok":tru}', '{"ok":truefalse}', '{"a":01}', '{"a":[1,]}', '{"a":[,1]}', '{"a":}', '{"a"}', '{"a"::1}',
               '{"a":"\\x"}', '{"a":"\\u12"}',
               '{1:2}', '{"ok":true}}', '{"ok":true} text', '{"ok":true},', '{"ok":true}{"ok"', "true", '"ok"', "[]"]
    script = 'while IFS= read -r text; do for mode in object sequence lines; do ! read_json $mode <<<"$text" || echo "$mode accepts $text"; done; done'
    assert shell(user, script, "\n".join([*(whole[:end] for end in range(1, len(whole))), *invalid, ""])) == (0, "")
    assert shell(user, "read_json object", "") == shell(user, "read_json object", "{}{}") == shell(user, "read_json array", "{}") == (1, "")


def test_a_voter_without_an_id_is_not_the_new_member(user):
    results = []
    for user.kubectl.answer in (REPLACES, '{"ok":true,"member_state":"voter"}', REPLACES.replace("c1", "c2")):
        results.append(shell(user, "pod=etcd-1 subject=etcd-0 old_member=c1 TMPDIR=.; has_rejoined")[0])
    assert results == [1, 1, 0]


@pytest.mark.parametrize("agent, ending, code", [
    ([], '{"ok":true,"findings":["silent"]}', 0), ([], '{"ok":false,"findings":["silent"]}', 3), ([], "Nothing stops the move;", 1),
    ([OLD_AGENT], "Nothing stops the move;", 0), ([OLD_AGENT], "To mend before the move: 1", 3), ([OLD_AGENT], "Nothing", 1)])
def test_the_result_of_preflight(user_with, agent, ending, code):
    user = user_with(*agent, ("preflight", prints(f"warn  a finding (silent)\n{ending}")))
    out = shell(user, 'TMPDIR=.; call_preflight; echo "=$?"; json_items "$answer" findings')[1]
    assert out.startswith("warn  a finding (silent)\n") and out.endswith("=1\n" if code == 1 else f"={code}\nsilent\n")


@pytest.mark.parametrize("pod_name", ['{"name":"POD_NAME","valueFrom":{"fieldRef":{"fieldPath":"metadata.name"}}}',
                                      '{"valueFrom": {"fieldRef": {"fieldPath": "metadata.name", "apiVersion": "v1"}}, "name": "POD_NAME"}'])
def test_the_temporary_pod_takes_the_name_of_the_first(user, pod_name):
    parts = f'usher.env [{{"name":"A","value":"*"}},{pod_name},{{"name":"B"}}]\nusher.podName {pod_name}\n'
    out = shell(user, "parts=$(cat); helper_variables", parts)[1]
    assert json.loads(out) == [{"name": "A", "value": "*"}, {"name": "POD_NAME", "value": "etcd-0"}, {"name": "B"}]


def test_the_helper_pod_keeps_mesh_annotations_and_mounts_no_claim(user):
    mesh = {"sidecar.istio.io/inject": "false", "linkerd.io/inject": "disabled", "traffic.sidecar.istio.io/includeInboundPorts": ""}
    annotations = json.dumps({**mesh, "container.apparmor.security.beta.kubernetes.io/etcd": "runtime/default"})
    parts = f'annotations {annotations}\nclaims data\nvolume data {{"name":"data","persistentVolumeClaim":{{}}}}\nvolume tls {{"name":"tls"}}\n'
    pod = json.loads(shell(user, "parts=$(cat); print_helper_pod {} [] node-1", parts)[1])
    assert pod["metadata"]["annotations"] == mesh
    assert pod["spec"]["volumes"] == [{"name": "tls"}, {"name": "data", "emptyDir": {}}]
    assert pod["spec"]["nodeName"] == "node-1" and "hostname" not in pod["spec"]


def test_the_help_lists_every_command():
    listed = re.findall(r"^  ([a-z][a-z-]+)  ", subprocess.run([SCRIPT, "--help"], capture_output=True, text=True, check=True).stdout, re.M)
    with_help, with_flags = (set(re.findall(rf"^(\w+)_{part}\(\)", SCRIPT.read_text(), re.M)) for part in ("help", "flag"))
    assert {name.replace("-", "_") for name in listed} == with_help & with_flags - {"target"}


def test_no_function_is_defined_twice():
    functions = re.findall(r"^(\w+)\(\) ", SCRIPT.read_text(), re.M)
    assert len(functions) == len(set(functions))


def test_the_portability_rule_finds_what_fails_on_macos(tmp_path):
    bad = ["mapfile -t a", "local -A a", 'echo "${a,,}"', "read -r -t 0.5 a", "wait -n", 'echo "${a[@]}"', '[[ $a =~ "b" ]]', "readlink -f a", "sed -i d a",
           r"sed 's/a\+//'", "date -d now", "timeout 5 a", "a=$(case $b in c) d ;; esac)", "a=$(\n# it's\nb)", 'echo "$(b "{c,d}")"', "a=$(cat <<E\nE\n)"]
    good = 'case $(a) in b) c "${d//,/ }" ${e[@]+"${e[@]}"} ;; esac # it\'s (fine\ncat <<E\n"\nE\n'
    files = [tmp_path / f"{number}.sh" for number in range(len(bad) + 1)]
    for file, text in zip(files, [good, *bad]):
        file.write_text(text + "\n")
    done = subprocess.run([ROOT / "tests/lint/portable_shell.py", *files], capture_output=True, text=True)
    assert done.returncode == 1 and {line.split(":")[0] for line in done.stdout.splitlines()} == set(map(str, files[1:]))
    assert "lost track" not in done.stdout
