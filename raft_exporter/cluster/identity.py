"""Whether the process that answers at a member's address really is that member.

An answered probe shows only that something runs there. That can be a server with a new id, a server of
another cluster, or a proxy in front of a dead server. ``ClusterState`` passes reports and probe results
through :class:`Identities`, so that such answers do not keep a dead member online.
"""

from collections.abc import Sequence
from typing import NamedTuple

from raft_exporter.cluster.addresses import at_loopback
from raft_exporter.cluster.closed_api import ClosedApi
from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult, Report, Server
from raft_exporter.cluster.membership import Members
from raft_exporter.cluster.node import Node
from raft_exporter.cluster.quorum import majority


class Stranger(NamedTuple):
    """A different node that runs at a member's address.

    The sidecar at that address first reported it at the time ``since``, and last at the time ``at``.
    """

    id: str
    since: float
    at: float
    in_other_cluster: bool
    """The node belongs to another cluster. It can still have the same id as the member."""
    by_recovery: bool = False
    """The two clusters were one, until a recovery with ``peers.json`` left out some of the servers."""
    cluster_id: str = ""
    """The id of the cluster that the node reports as its own. Empty if its system has none."""


class Identities:
    """Detects when a different server or a proxy answers at a member's address, in place of the member."""

    def __init__(self, node: Node, members: Members, closed_api: ClosedApi) -> None:
        self.strangers: dict[str, Stranger] = {}
        """The different nodes that are confirmed to run at members' addresses, by the id of the member."""
        self.at_loopback: set[str] = set()
        """The members with a loopback address, in a cluster where other members have a routable one.

        A probe of such an address reaches the host that sends the probe, which need not be the member's.
        """
        self.is_outsider = False
        """Whether there are two clusters, and this node is in the wrong one.

        That is so in two cases:

        - A majority of the voters in this node's Raft configuration belong to another cluster.
        - This node was recovered with ``peers.json``, and a voter that was left out runs in another cluster.
        """
        self.has_proxy = False
        """Whether this node's process seems to have ended, but its Raft port still accepts connections."""
        self._node, self._members, self._closed_api = node, members, closed_api
        self._suspected: dict[str, Stranger] = {}
        self._configured: set[str] = set()

    def set_servers(self, servers: Sequence[Server], static: Sequence[Server]) -> None:
        """Use a new list of members. ``static`` are those whose address is in the sidecar's configuration."""
        self._configured = {server.id for server in static}
        self.at_loopback = at_loopback(servers) - self._configured
        self.strangers = {peer: each for peer, each in self.strangers.items() if peer in self._members}

    def update(self, limit: float, now: float) -> None:
        """Update ``strangers``, the nodes that are confirmed to run at a member's address in its place.

        A node is confirmed when reports have shown it at that address for ``limit`` seconds. It is forgotten
        when no report has shown it for ``limit`` seconds.

        One report is not enough. When a leader leaves, the members disagree about the leader and the
        configuration for a moment, and can look like nodes of different clusters.
        """
        recent = ((peer, each) for peer, each in self._suspected.items() if now - each.at < limit)
        self._suspected = {peer: each for peer, each in recent if peer in self._members}
        self.strangers = {
            peer: each for peer, each in self._suspected.items() if each.at - each.since >= limit
        }
        others = [self._members[peer] for peer, each in self.strangers.items() if each.in_other_cluster]
        has_most = sum(each.is_voter for each in others) >= majority(len(self._members.voters))
        self.is_outsider = has_most or any(each.abandoned for each in others)

    def add_report(self, peer: str, report: Report, now: float, *, node_up: bool) -> None:
        """Check whether a different node runs at the address of the member ``peer``, and record the result.

        ``report`` comes from the sidecar at that address, and has the id of that sidecar's node. An id that
        belongs to no member suggests a different node, except in these cases:

        - The reporting node has a different Raft address from ``peer``. It only shares the host with
          ``peer``.
        - The reporting node has neither a leader nor a log. Its sidecar may only remember an old id.
        - One of the two sidecars has no token, and uses addresses in place of ids. An address can't be
          compared with an id.
        """
        address, before = self._members[peer].server.address, self._suspected.pop(peer, None)
        is_comparable = report.reporter == peer or address not in {peer, report.reporter}
        by_recovery = self._is_split_by_recovery(peer, report, node_up=node_up)
        is_other = by_recovery or (node_up and self._is_of_other_cluster(report))
        has_other_id = report.reporter not in self._members and bool(report.leader or report.log)
        is_there = report.address == address and peer not in self.at_loopback
        if is_there and is_comparable and (is_other or has_other_id):
            since = before.since if before else now
            self._suspected[peer] = Stranger(
                report.reporter, since, now, is_other, by_recovery, report.cluster_id
            )
        else:
            self.strangers.pop(peer, None)

    def other_id(self, peer: str) -> str:
        """Return the id of the node that answers in place of the member ``peer``. Empty if none is certain.

        The answer to a probe can have a different id from the one that this sidecar expects. But the mistake
        can also be in this sidecar's own list of ids. So such an answer counts only after some member other
        than this node has answered a probe as expected.
        """
        if peer in self.strangers:
            return "" if self.is_outsider else self.strangers[peer].id
        other_id = self._members[peer].other_id
        if not other_id or peer in self._configured:
            return ""
        others = (member for each, member in self._members.items() if each != self._node.id)
        return other_id if any(member.evidence.path_proven for member in others) else ""

    def as_evidence(self, result: ProbeResult, now: float) -> ProbeResult:
        """Return the result of a probe, corrected if the answer did not come from the member.

        There are three corrections:

        - Another member has a loopback address, so the probe has only reached this sidecar's own host. The
          outcome becomes ``LOCAL_ERROR``, unless a Raft node has answered with its term.
        - This node's process has ended, and a proxy answers at its port. The outcome becomes ``REFUSED``.
        - A different node runs at the member's address. The outcome becomes ``BAD_ANSWER``, and ``other_id``
          has that node's id.
        """
        peer, outcome, other_id = result.peer, result.outcome, ""
        has_own_id = result.term is not None
        if peer in self.at_loopback and peer != self._node.id and not has_own_id:
            # A probe of a loopback address reaches this host, not the member's, so it proves nothing.
            return ProbeResult(peer, result.kind, Outcome.LOCAL_ERROR, age=result.age)
        if peer == self._node.id:
            # A Raft port with TLS closes a Raft probe just as a proxy does. So a closed API does not show
            # that the process has ended if that process has taken part in Raft without its API.
            runs = result.kind is ProbeKind.RAFT and self._closed_api.has_taken_part
            self.has_proxy = outcome is Outcome.BAD_ANSWER and self._node.has_ended(now) and not runs
        if result.kind is ProbeKind.SIDECAR or outcome not in {Outcome.OK, Outcome.BAD_ANSWER}:
            return result
        stranger = None if self.is_outsider else self.strangers.get(peer)
        if peer == self._node.id and self.has_proxy:
            outcome = Outcome.REFUSED
        elif stranger is not None and (stranger.in_other_cluster or not has_own_id):
            outcome, other_id = Outcome.BAD_ANSWER, stranger.id
        else:
            return result
        return ProbeResult(peer, result.kind, outcome, host_age=0.0, age=result.age, other_id=other_id)

    def _is_split_by_recovery(self, peer: str, report: Report, *, node_up: bool) -> bool:
        """Return whether a recovery has split this node and ``peer`` into two clusters, each with a leader.

        That is so in two cases: this node's cluster was recovered without ``peer``, or ``peer``'s cluster was
        recovered without this node's leader.

        A recovered server keeps its id and its cluster id. If either differs, the server has lost its data
        instead.
        """
        if report.reporter != peer or self._has_other_cluster_id(report):
            return False
        if self._members[peer].abandoned:
            servers = report.configuration.servers if report.configuration else ()
            theirs = self._members.get(report.leader)
            return bool(theirs and theirs.abandoned) and any(each.id == self._node.id for each in servers)
        vacancies = report.roster.vacancies if report.roster else ()
        leader = self._node.status.leader_id if node_up and self._node.status else None
        return any(seat.abandoned and seat.id == leader for seat in vacancies)

    def _has_other_cluster_id(self, report: Report) -> bool:
        return bool(report.cluster_id) and self._node.opinion.cluster_id not in {"", report.cluster_id}

    def _is_of_other_cluster(self, report: Report) -> bool:
        """Return whether a reporter belongs to a different cluster from this node, whatever the terms are.

        Different cluster ids prove that. But only Vault has a cluster id, and a recovered cluster keeps the
        old id. So a reporter also belongs to a different cluster if it follows a different leader, and lacks
        this node's leader in its Raft configuration. The missing entry alone proves nothing: a member whose
        log is behind can lack the entry too, but still follows this node's leader.
        """
        if self._has_other_cluster_id(report):
            return True
        leader = self._members.get(self._node.leader_id)
        ours = set() if leader is None else {leader.server.id, leader.server.address}
        if not ours or not report.leader or report.leader in ours or report.configuration is None:
            return False
        return all(ours.isdisjoint((each.id, each.address)) for each in report.configuration.servers)
