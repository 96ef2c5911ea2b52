"""The client of the scenario, and the record of which of its writes the cluster must have."""
import base64

from clients import PREFIX, RecordingWriter
from lab.machine import wait_until
from release import assert_eventually, call, encode

PAGE = 2000


class Ledger(RecordingWriter):
    """Every acknowledged write must be in the cluster, unless it is in `discarded`. Then it must be absent."""

    def __init__(self, addresses, password):
        super().__init__(addresses, password)
        self.discarded, self.must_reconnect = set(), False

    def switch_to(self, addresses):
        """Gives the client other endpoints, and waits until it writes through them."""
        self.addresses, self.must_reconnect = addresses, True
        wait_until(lambda: not self.must_reconnect, "the client has closed its connection", 60)
        self.next_write()

    def post(self, path, body):
        if self.must_reconnect:
            self.must_reconnect = False
            raise ConnectionAbortedError("the endpoints have changed")
        return super().post(path, body)

    def next_write(self):
        """Waits for a write that was sent after this call. The first acknowledgement may be for an earlier one."""
        count = len(self.writes) + 2
        assert_eventually(lambda: len(self.writes) >= count, "the client can write", 120)
        return self.writes[count - 1]

    def discard_after(self, cluster, revision):
        """Records that a restore has replaced `cluster` by its state at `revision`. Returns the number of writes that this discards."""
        keys = {write.key for write in list(self.writes) if write.cluster == cluster and write.revision > revision}
        self.discarded |= keys
        return len(keys)

    def longest_gap_s(self, first):
        """The longest time between two acknowledgements, from the write with the index `first` on."""
        times = [write.at for write in self.writes[first:]]
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def check(self, addresses):
        """Each member has each write, with its value and with the revision that etcd acknowledged."""
        writes = list(self.writes)
        revisions = [write.revision for write in writes]
        assert revisions == sorted(set(revisions)), "etcd acknowledged a revision that was not above the previous one"
        for address in addresses:
            stored = read_writes(address)
            lost = [write for write in writes if write.key not in self.discarded and stored.get(write.key) != (write.key, write.revision)]
            assert not lost, f"{address} lacks {len(lost)} of {len(writes)} acknowledged writes, from {lost[0]} (found {stored.get(lost[0].key)})"
            revived_keys = sorted(self.discarded & stored.keys())
            assert not revived_keys, f"{address} has {len(revived_keys)} keys that a restore discarded, from {revived_keys[0]}"


def read_writes(address):
    """Key -> (value, revision), by linearizable reads."""
    stored, start = {}, PREFIX["key"]
    while True:
        reply = call(address, "/v3/kv/range", {**PREFIX, "key": start, "limit": PAGE}, timeout=20)
        page = {decode(pair["key"]): (decode(pair.get("value", "")), int(pair["mod_revision"])) for pair in reply.get("kvs", [])}
        stored.update(page)
        if not reply.get("more"):
            return stored
        start = encode(max(page) + "\0")


def decode(text):
    return base64.b64decode(text).decode()
