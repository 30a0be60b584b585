"""Which voters have left the cluster, according to a sidecar that knows a newer Raft configuration.

Usually, the leader tells each node about a removal. Without a leader, a node keeps the configuration that it
had when it stopped. Suppose that n1 crashes, the autopilot removes it, and then n2 loses power. When n1
returns, it lists three voters, of which two run. But n3 knows that the voters are n2 and n3. So only n2 can
restore the quorum, and the notification must name n2.
"""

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
    """The node's last log index.

    Of two nodes, the one with the higher index has the newer Raft configuration.

    None if the index is unknown. Also None if ``voters`` does not come from the node's own log, because the
    index then does not show how recent ``voters`` is.
    """
    leaderless_for: float | None
    """The seconds since the node last had a leader. None if that is unknown."""


def departed_voters(own: OwnKnowledge, reports: Iterable[Report]) -> set[str]:
    """Return the voters that this sidecar still lists, although other sidecars report that they have left.

    To limit the harm of a false report, a majority of the listed voters must remain. For example, reports can
    remove two of five voters. If they would remove three, the result is empty.
    """
    departed = {peer for report in reports for peer in _lacking_in(report, own)} | own.departed
    return departed if len(own.voters - departed) >= majority(len(own.voters)) else set()


def _lacking_in(report: Report, own: OwnKnowledge) -> Set[str]:
    """Return the voters in ``own`` that have left the cluster according to one other sidecar's report.

    The report counts only if its node has a newer Raft configuration than this node. There are two ways to
    find that out:

    - If both log indexes and the reporter's configuration are known, the node with the higher index has the
      newer configuration. The result is the voters that the reported configuration lacks.
    - Otherwise, the node that lost its leader later has the newer configuration. The result comes from the
      report's roster, which lists the voters that have left and are not replaced yet.

    The second way is for a server that restarts without a leader. Such a server can't check any token, so its
    sidecar often can't read the log index or the configuration. The sidecar still has its stored roster.
    """
    if own.log_index is not None and report.log and report.configuration and report.configuration.servers:
        is_newer = report.log.index > own.log_index
        return own.voters - {server.id for server in report.configuration.servers} if is_newer else set()
    if own.leaderless_for is None or report.leaderless_for is None or report.roster is None:
        return set()
    is_newer = report.leaderless_for + _NEWER < own.leaderless_for
    return own.voters & {seat.id for seat in report.roster.vacancies} if is_newer else set()
