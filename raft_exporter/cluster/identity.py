"""Who answers at the address of a member: an answer is a sign of life only if nothing contradicts it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raft_exporter.cluster.addresses import at_loopback
from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult, Report, Server
from raft_exporter.cluster.membership import Members
from raft_exporter.cluster.node import Node
from raft_exporter.cluster.quorum import majority


class Stranger(NamedTuple):
    """Another node at the address of a member. Its sidecar has reported it from ``since`` until ``at``."""

    id: str
    since: float
    at: float
    in_other_cluster: bool
    """It serves the clients of another cluster. It can have the id of the member."""
    by_recovery: bool = False
    """One of the two clusters was recovered without the servers of the other."""


class Identities:
    """Finds the addresses of members at which something else answers."""

    def __init__(self, node: Node, members: Members) -> None:
        self.strangers: dict[str, Stranger] = {}
        """The members at whose address a sidecar reports another node, or another cluster."""
        self.at_loopback: set[str] = set()
        """The members whose address works only on their own host, although others have a real one."""
        self.is_outsider = False
        """Whether most voters are in another cluster than this node, or were before its recovery."""
        self.has_proxy = False
        """Whether something else accepts the connections to the Raft port of this node, which has ended."""
        self._node, self._members = node, members
        self._suspected: dict[str, Stranger] = {}
        self._configured: set[str] = set()

    def set_servers(self, servers: Sequence[Server], static: Sequence[Server]) -> None:
        """Use new members. The sidecar reaches the ``static`` ones at an address of its own configuration."""
        self._configured = {server.id for server in static}
        self.at_loopback = at_loopback(servers) - self._configured
        self.strangers = {peer: each for peer, each in self.strangers.items() if peer in self._members}

    def update(self, limit: float, now: float) -> None:
        """Confirm the strangers that have lasted for ``limit`` seconds, and forget those that are as old.

        When the leader leaves, the members disagree for a moment too.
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
        """Add the report of the sidecar at the address of a member, whatever its id is.

        With another Raft address, its node is a neighbour on the same host. Without a leader or a log, its
        sidecar may only remember the id. Without a token, it knows the servers only by their addresses.
        """
        address, before = self._members[peer].server.address, self._suspected.pop(peer, None)
        is_comparable = report.reporter == peer or address not in {peer, report.reporter}
        by_recovery = self._is_split_by_recovery(peer, report, node_up=node_up)
        is_other = by_recovery or (node_up and self._is_of_other_cluster(report))
        has_other_id = report.reporter not in self._members and bool(report.leader or report.log)
        is_there = report.address == address and peer not in self.at_loopback
        if is_there and is_comparable and (is_other or has_other_id):
            since = before.since if before else now
            self._suspected[peer] = Stranger(report.reporter, since, now, is_other, by_recovery)
        else:
            self.strangers.pop(peer, None)

    def other_id(self, peer: str) -> str:
        """Return the id of the node that answers instead of a member, if it is certain that one does.

        Until any other member has answered with its id, the ids that the sidecar has can be wrong instead.
        """
        if peer in self.strangers:
            return "" if self.is_outsider else self.strangers[peer].id
        other_id = self._members[peer].other_id
        if not other_id or peer in self._configured:
            return ""
        others = (member for each, member in self._members.items() if each != self._node.id)
        return other_id if any(member.evidence.path_proven for member in others) else ""

    def as_evidence(self, result: ProbeResult, now: float) -> ProbeResult:
        """Return what a probe proves about its member, if other evidence shows who was at its address."""
        peer, outcome, other_id = result.peer, result.outcome, ""
        has_own_id = result.term is not None
        if peer in self.at_loopback and peer != self._node.id and not has_own_id:
            return ProbeResult(peer, result.kind, Outcome.LOCAL_ERROR, age=result.age)  # it asked this host
        if peer == self._node.id:
            self.has_proxy = outcome is Outcome.BAD_ANSWER and self._node.has_ended(now)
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
        """Return whether the servers that a recovery has left out have elected a leader among them.

        A recovered server keeps its id and that of its cluster. One that has lost its data does not.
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
        """Return whether a reporter belongs to another cluster than this node, whatever the terms are.

        Vault has an id for each cluster, but keeps it in a recovery. Otherwise, both have a leader, and the
        reporter does not know ours. A member that is behind can lack our leader in its configuration too,
        but it follows this leader.
        """
        if self._has_other_cluster_id(report):
            return True
        leader = self._members.get(self._node.leader_id)
        ours = set() if leader is None else {leader.server.id, leader.server.address}
        if not ours or not report.leader or report.leader in ours or report.configuration is None:
            return False
        return all(ours.isdisjoint((each.id, each.address)) for each in report.configuration.servers)
