"""The members, the leader and the reports at one moment, in the form that the observing modules read."""

from collections.abc import Iterator, Mapping

from msgspec import Struct

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.leadership import Leadership, is_leaderless, leadership
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.membership import Members
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds


class VoterInput(Struct, frozen=True, kw_only=True):
    """The members, the leader and the reports at the time ``now``."""

    now: float
    thresholds: Thresholds
    members: Members
    knows_members: bool
    has_configuration: bool
    """Whether the node has reported its Raft configuration.

    If not, the members come from the sidecar's settings, or from its database.
    """
    overrides: Mapping[str, Override]
    sealed: frozenset[str]
    unlisted: frozenset[str]
    """The members that have no leader, and that their own Raft configuration does not list."""
    emptied: frozenset[str]
    """If this node has lost its data: its present id, and that of the member at its address."""

    own_id: str | None
    node_up: bool
    autopilot: Mapping[str, bool]
    """By server id, whether the node's autopilot reaches that server and regards it as healthy."""
    requests_fail: bool
    """The requests of the node's clients do not reach the leader."""
    leader: Leadership
    is_leaderless: bool

    reports: Mapping[str, ReceivedReport]
    """The last report of each other sidecar, of any age."""
    credible: Mapping[str, ReceivedReport]
    reported_leader: str | None
    """The member whose sidecar has lately reported that it leads. None if no member or several do."""

    @classmethod
    def of(cls, state: ClusterState, now: float) -> VoterInput:
        """Collect what is needed to rate the voters from the cluster state, at the time ``now``."""
        opinion, leader = state.recent_opinion(now), leadership(state, now)
        return cls(
            now=now,
            thresholds=state.thresholds,
            members=state.members,
            knows_members=state.knows_members,
            has_configuration=state.configuration is not None,
            overrides=state.overrides,
            sealed=frozenset(peer for peer in state.members if state.is_sealed(peer, now)),
            unlisted=frozenset(unlisted_members(state, now)),
            emptied=frozenset(_own_ids(state) if state.has_lost_data(now) else ()),
            own_id=state.node.id,
            node_up=state.node_up(now),
            autopilot=dict(opinion.autopilot) | dict.fromkeys(opinion.unreached, False),
            requests_fail=opinion.requests_fail,
            leader=leader,
            is_leaderless=is_leaderless(state, leader, now),
            reports=state.reports.latest(),
            credible=state.reports.credible(state.thresholds, now),
            reported_leader=state.reports.leader(state.thresholds, now),
        )

    @property
    def own(self) -> Member | None:
        """This node as a member."""
        return None if self.own_id is None else self.members.get(self.own_id)

    @property
    def any_leader(self) -> str | None:
        """The leader of this node, or else the member whose sidecar reports that it leads."""
        return self.leader.id or self.reported_leader

    def reports_within(self, seconds: float) -> dict[str, ReceivedReport]:
        """Return the reports that are younger than ``seconds``, by reporter, even those of isolated nodes."""
        return {peer: received for peer, received in self.reports.items() if self.now - received.at < seconds}


def _own_ids(state: ClusterState) -> Iterator[str]:
    yield state.node.id or ""
    address = state.node.opinion.address
    yield from (
        peer for peer, member in state.members.items() if address and member.server.address == address
    )


def unlisted_members(state: ClusterState, now: float) -> Iterator[str]:
    """Yield the members without a leader that their own Raft configuration does not list."""
    if state.is_unlisted:
        yield state.node.id or ""
    for peer, received in state.reports.latest().items():
        is_current = now - received.at < state.thresholds.gone_after and not received.leader
        if is_current and (peer, Sign.UNLISTED) in received.assessment.signs:
            yield peer
