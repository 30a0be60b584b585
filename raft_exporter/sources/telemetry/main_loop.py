"""Finds out from telemetry when the main loop of Raft last worked.

While the main loop hangs, heartbeats and most other metrics continue. But two metrics get samples only from
the main loop: ``raft.thread.main.saturation``, at most once per second, and ``raft.leader.lastContact``, at
least once per LeaderLeaseTimeout.
"""

import re
from collections import Counter
from typing import Final, NamedTuple

from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.telemetry.prometheus_parser import samples, suffix

_BETWEEN: Final = 0.5
"""Seconds that a node must have been installing a snapshot before a saturation sample proves the end.

The main loop takes no such sample while it installs a snapshot, so the next one usually shows that it has
finished. But a sample that arrives within this time can have been taken before the installation began. The
value is less than the shortest time between two samples, which is one second.
"""
_SHORT_SNAPSHOT: Final = 2.0
"""Seconds for which a snapshot must last before the node is reported as installing it.

A shorter one may already be over: its end shows only in the next saturation sample.
"""
# This pattern begins with plain text, because that makes the search several times faster.
_STATSD: Final = re.compile(
    rb"raft\.(?<![^.\n]raft\.)(?:(thread\.main\.saturation[.:])|(leader\.lastContact[.:])"
    rb"|(net\.rpcEnqueue[.:][^\n]*InstallSnapshot))"
)
_PROMETHEUS: Final = re.compile(rb"raft_(?:thread_main_saturation|leader_lastContact|net_rpcEnqueue)_count")


class Signs(NamedTuple):
    """How many samples of each metric of the main loop the telemetry contains.

    ``saturation`` and ``last_contact`` count the two metrics that only the main loop moves. ``snapshots`` is
    the number of snapshots from the leader that the node began to install.
    """

    saturation: int = 0
    last_contact: int = 0
    snapshots: int = 0

    def since(self, before: Signs) -> Signs:
        """Return how many samples were added since an earlier response.

        A lower count means that the process has restarted.
        """
        return Signs(*(now if now < old else now - old for now, old in zip(self, before, strict=True)))


class MainLoop:
    """Tracks when one node's main loop last worked, from the :class:`Signs` in its telemetry."""

    def __init__(self) -> None:
        self.at = NEVER
        """When the main loop last proved that it works.

        It stays NEVER until the first sample of ``raft.thread.main.saturation``. Old versions of
        hashicorp/raft lack that metric, and have only ``raft.leader.lastContact``. That one stops when the
        leader steps down, so relying on it alone would make a healthy node look hung.
        """
        self._snapshot_at = NEVER

    @property
    def installs_snapshot(self) -> bool:
        """Whether the main loop has been installing a snapshot for at least two seconds."""
        return self._snapshot_at > NEVER and self.at - self._snapshot_at >= _SHORT_SNAPSHOT

    def add(self, signs: Signs, at: float) -> None:
        """Record the samples of the main loop's metrics in telemetry that arrived at the time ``at``.

        While a node installs a snapshot, its main loop does nothing else. That is not a fault, so the main
        loop counts as working until the snapshot ends.
        """
        if signs.saturation:
            self.at = max(self.at, at)
            if at - self._snapshot_at >= _BETWEEN:  # else the sample is from before the snapshot
                self._snapshot_at = NEVER
        if signs.snapshots:
            self._snapshot_at = at
        if signs.last_contact or self._snapshot_at > NEVER:
            self.worked(at)

    def worked(self, at: float) -> None:
        """Record that the main loop worked at ``at``, as shown by a sign such as a change of the node's role.

        Such a sign helps after a restart, when the new role arrives before the first sample of
        ``raft.thread.main.saturation``. The sign is ignored if the node has never sent that metric.
        """
        if self.at > NEVER:
            self.at = max(self.at, at)


def in_packet(packet: bytes) -> Signs:
    """Return how many samples of the main loop's metrics a statsd packet contains."""
    found = Counter(match.lastindex for match in _STATSD.finditer(packet))
    return Signs(found[1], found[2], found[3])


def in_response(body: bytes) -> Signs:
    """Return the sample counts of the main loop's metrics in a Prometheus response.

    They count from the start of the process.
    """
    saturation = last_contact = snapshots = 0
    for name, labels, value in samples(body, _PROMETHEUS, Counter()):
        if not 0 <= value < 2**53:
            continue
        if suffix(name, b"raft_thread_main_saturation_count") == b"":
            saturation += int(value)
        elif suffix(name, b"raft_leader_lastContact_count") == b"":
            last_contact += int(value)
        elif (b"rpcType", b"InstallSnapshot") in labels:
            snapshots += int(value)
    return Signs(saturation, last_contact, snapshots)
