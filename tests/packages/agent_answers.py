"""The agent's answers to the plugin, as rules for the stub of kubectl_stub.py. A rule is a pattern and a reply."""
from kubectl_stub import command_of, fails, prints

REPLACES = '{"ok":true,"member":"c1","member_state":"voter","plan":"c1"}'
RESTORE = "etcd-usher restore --output=json"
OLD_AGENT = "etcd-usher version --output=json", fails(code=2)  # it lists no capabilities


def step(name, **fields):
    """One step of a migration, as the agent reports it."""
    return {"step": name, "number": 0, "member": None, "reason": f"move-{name}", "message": f'the "{name}" step', "voters": 3, "healthy_voters": 3,
            "fault_tolerance": 1, **fields}


def restore_step(step, reason, text="", **fields):
    return prints({"step": step, "reason": reason, **fields}, text)


def answers(pod, words, /, *how, **fields):
    """The rule for an `etcd-usher restore` in `pod` whose arguments contain `words`."""
    return f"exec {pod} {RESTORE}*{words}*", restore_step(*how, **fields)


def lacks_command(name, pod="*"):
    return f"exec {pod} etcd-usher {name}", fails(f"etcd-usher: no such command: {name}", code=2)


def restore_requests(user):
    """The pod and the further arguments of each call of `etcd-usher restore`."""
    return [(pod, " ".join(command[3:])) for pod, command in map(command_of, user.kubectl.called(RESTORE))]


COMPLETES = RESTORE, restore_step("done", "restore-complete", "the restore is complete")
OTHER_MEMBER = answers("etcd-0", "", "elsewhere", "restore-other-member", pod="etcd-2", plan="c1--outage")
