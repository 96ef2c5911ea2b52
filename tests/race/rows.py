"""The rows of the race, in the order in which a cluster goes through them."""
from typing import NamedTuple

OURS = "etcd-usher"


class Row(NamedTuple):
    title: str
    before: int  # members
    after: int


ROWS = {
    "create": Row("create three", 0, 3),
    "grow": Row("3 to 5", 3, 5),
    "shrink": Row("5 to 3", 5, 3),
    "leader": Row("the leader's pod is deleted", 3, 3),
    "roll": Row("rolling restart", 3, 3),
}


def schedule(wanted, repeat):
    """Returns (row, is timed) for one cluster. A row that was not asked for runs untimed if a later one needs its size.

    Only the rows that keep the size are repeated: a second scale-up would find the volumes of the first.
    """
    restarts = [name for name in ("leader", "roll") if name in wanted]
    names = ["create"]
    if "grow" in wanted or "shrink" in wanted:
        names += ["grow", "shrink"] if "shrink" in wanted or restarts else ["grow"]
    return [(name, name in wanted) for name in names] + [(name, True) for name in restarts for _ in range(repeat)]
