"""Which voters have left the cluster, according to a sidecar that knows a newer Raft configuration.

Usually, the leader tells each node about a removal. Without a leader, a node keeps the configuration that it
had when it stopped. Suppose that n1 crashes, the autopilot removes it, and then n2 loses power. When n1
returns, it lists three voters, of which two run. But n3 knows that the voters are n2 and n3. So only n2 can
restore the quorum, and the notification must name n2.
"""

from __future__ import annotations

from collections.abc import Iterable, Set
from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import Report
from raft_exporter.cluster.quorum import majority

_NEWER: Final = 2.0
"""The margin in seconds for deciding which of two nodes without a leader has the newer configuration.

The other node's configuration counts as newer only if that node lost its leader more than this much later
than this node. A smaller difference proves nothing, because the times in polls and reports are inexact.
"""


class OwnKnowledge(NamedTuple):
    """The voters as this sidecar knows them, and how recent that knowledge is."""

    voters: Set[str]
    """The ids of the voters, including those in ``departed``."""
    departed: Set[str]
    """The ids of the voters that have left the cluster, according to earlier reports of other sidecars."""
    log_index: int | None
    """The node's last log index, which shows how new the node's Raft configuration is.

    None if the index is unknown, or if the configuration does not come from the node's own log.
    """
    leaderless_for: float | None
    """The seconds since the node last had a leader. None if that is unknown."""


def departed_voters(own: OwnKnowledge, reports: Iterable[Report]) -> set[str]:
    """Return the voters that this sidecar knows, but that another sidecar's newer configuration lacks.

    The result is empty if less than a majority of the voters would remain. That limits the harm of a false
    report.
    """
    departed = {peer for report in reports for peer in _lacking_in(report, own)} | own.departed
    return departed if len(own.voters - departed) >= majority(len(own.voters)) else set()


def _lacking_in(report: Report, own: OwnKnowledge) -> Set[str]:
    """Return this sidecar's voters that have left according to a report with a newer configuration.

    The node with the longer log has the newer configuration. If the logs can't be compared, the node that
    lost its leader later has the newer one.

    A server that restarts without a leader can't check any token, so its sidecar often lacks the log and the
    configuration. That sidecar still has its stored roster, which lists the voters that have left and are not
    replaced yet.
    """
    if own.log_index is not None and report.log and report.configuration and report.configuration.servers:
        is_newer = report.log.index > own.log_index
        return own.voters - {server.id for server in report.configuration.servers} if is_newer else set()
    if own.leaderless_for is None or report.leaderless_for is None or report.roster is None:
        return set()
    is_newer = report.leaderless_for + _NEWER < own.leaderless_for
    return own.voters & {seat.id for seat in report.roster.vacancies} if is_newer else set()
