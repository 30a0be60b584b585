"""Which voters have left the cluster, according to a sidecar that knows a newer Raft configuration.

Usually, the leader tells each node about a removal. Without a leader, a node keeps the configuration that it
had when it stopped. Suppose that n1 crashes, the autopilot removes it, and then n2 loses power. When n1
returns, it lists three voters, of which two run. But n3 knows that the voters are n2 and n3. So only n2 can
restore the quorum, and the page must name n2.
"""

from __future__ import annotations

from collections.abc import Iterable, Set
from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import Report
from raft_exporter.cluster.quorum import majority

_NEWER: Final = 2.0
"""Seconds by which another node must have lost its leader later than this node, to have newer knowledge.

A smaller difference proves nothing, because polls and reports are that inexact.
"""


class OwnKnowledge(NamedTuple):
    """The voters as this sidecar knows them, and how recent that knowledge is."""

    voters: Set[str]
    """The ids of the voters, including those in ``departed``."""
    departed: Set[str]
    """The ids of the voters that have left according to earlier reports."""
    log_index: int | None
    """The node's last log index. None if it is unknown, or if the configuration is not read from that log."""
    leaderless_for: float | None
    """The seconds since the node last had a leader. None if that is unknown."""


def departed_voters(own: OwnKnowledge, reports: Iterable[Report]) -> set[str]:
    """Return those of our voters that a newer configuration in one of the reports lacks.

    A majority of the voters always remains. That limits the harm of a false report.
    """
    departed = {peer for report in reports for peer in _lacking_in(report, own)} | own.departed
    return departed if len(own.voters - departed) >= majority(len(own.voters)) else set()


def _lacking_in(report: Report, own: OwnKnowledge) -> Set[str]:
    """Return this sidecar's voters that have left according to a report, if that report knows better.

    The longer log has the newer configuration. If a log is unknown, the node that had a leader last has it.

    A server that restarts without a leader can't check any token, so its sidecar often lacks the log and
    the configuration. That sidecar still has its stored roster, with the seats that have become vacant.
    """
    if own.log_index is not None and report.log and report.configuration and report.configuration.servers:
        is_newer = report.log.index > own.log_index
        return own.voters - {server.id for server in report.configuration.servers} if is_newer else set()
    if own.leaderless_for is None or report.leaderless_for is None or report.roster is None:
        return set()
    is_newer = report.leaderless_for + _NEWER < own.leaderless_for
    return own.voters & {seat.id for seat in report.roster.vacancies} if is_newer else set()
