"""What each sidecar has itself observed on its link to each member.

A link has a direction: it begins at the host that opens the connection, and ends at the member's Raft port.
So a firewall that drops n1's outgoing connections breaks the link from n1 to n2, but not the one from n2 to
n1.

The failure detector asks whether a member runs, and accepts any sidecar's contact as the answer. That says
nothing about one link, so this module leaves out each contact that a sidecar only passes on.
"""

from collections.abc import Iterable
from enum import StrEnum

from msgspec import Struct

from raft_exporter.cluster.evidence import ReportedMember, Role
from raft_exporter.cluster.reports import own_contact_at
from raft_exporter.cluster.state import ClusterState


class LinkState(StrEnum):
    """What a sidecar observes when it connects to a member's Raft port."""

    CONNECTED = "connected"
    NO_ANSWER = "no_answer"
    """The member is silent, but no connection is known to fail. It may hang."""
    REFUSED = "refused"
    """The port is closed, or a firewall rejects the connections."""
    NO_CONNECTION = "no_connection"
    """The connections fail, as with a firewall that drops them, or with a host that is down."""


class ObservedLink(Struct, frozen=True):
    """One sidecar's own observation of its link to one member, made at the time ``at``.

    ``seconds`` is how long the connections had failed by then. If they do not fail, it is the time since the
    last contact.
    """

    state: LinkState
    seconds: float
    at: float
    never_connected: bool = False
    """No probe has ever connected. A firewall may then block only the sidecar, and not its server."""

    @property
    def cannot_connect(self) -> bool:
        """Whether the connections to the Raft port fail."""
        return self.state in {LinkState.REFUSED, LinkState.NO_CONNECTION}


def observed_links(state: ClusterState, now: float) -> dict[str, dict[str, ObservedLink]]:
    """Return the links by the id of the sidecar's node, and then by the id of the member.

    A link that its sidecar does not observe is missing. Each sidecar's last report counts, even if it is old
    or its node is isolated, so check ``ObservedLink.at``. A sidecar also has a link to its own node.
    """
    links, limits = {}, state.thresholds
    for source, received in state.reports.latest().items():
        report = received.report
        rows = [row for row in report.members if row.peer in received.members and row.peer in state.members]
        # A sidecar whose node has a longer HeartbeatTimeout probes less often.
        unit = report.heartbeat_timeout or limits.unit
        silent_after = max(limits.suspect_after, unit * limits.policy.suspect_after)
        found = _links(source, received.leader or report.leader, rows, received.at, silent_after)
        opaque = [(peer, seconds) for peer, seconds in report.opaque_ports if peer in state.members]
        links[source] = _with_opaque_ports(found, opaque, received.at)
    if (own := state.node.id) is not None:
        leader = own if state.role(now) is Role.LEADER else state.node.leader_id
        found = _links(own, leader, _own_rows(state, now), now, limits.suspect_after)
        links[own] = _with_opaque_ports(found, state.opaque_ports(now), now)
    return links


def _with_opaque_ports(
    links: dict[str, ObservedLink], ports: Iterable[tuple[str, float]], at: float
) -> dict[str, ObservedLink]:
    """Add the links to ports that close each probe without an answer, as Consul's does if it requires TLS."""
    return links | {
        peer: ObservedLink(LinkState.CONNECTED, seconds, at)
        for peer, seconds in ports
        if peer not in links or not links[peer].cannot_connect
    }


def _own_rows(state: ClusterState, now: float) -> Iterable[ReportedMember]:
    """Return the rows of this sidecar's report, so that it shows the same links as the other sidecars."""
    heartbeats, credible = state.heartbeat_source(now), state.reports.credible(state.thresholds, now)
    rows = (
        member.report(state.thresholds, now, heartbeats, own_contact_at(peer, credible))
        for peer, member in state.members.items()
    )
    return filter(None, rows)


def _links(
    source: str, leader: str, rows: Iterable[ReportedMember], at: float, silent_after: float
) -> dict[str, ObservedLink]:
    """Return the links in the rows of one report. ``heartbeat`` is not read: it can be a relayed contact."""
    links = {}
    for row in rows:
        # Failed connections come first, because the leader's heartbeats are a contact with the leader, but
        # arrive on the opposite link.
        seconds = row.silence if row.unconnected is None else row.unconnected
        if row.refusals or row.gone:
            found = LinkState.REFUSED
        elif row.unconnected is not None:
            found = LinkState.NO_CONNECTION
        elif row.silence >= silent_after:
            found = LinkState.NO_ANSWER
        elif row.never_connected and row.peer != source and leader not in {source, row.peer}:
            continue  # without a probe, two followers have no contact with each other
        else:
            found = LinkState.CONNECTED
        links[row.peer] = ObservedLink(found, seconds, at, row.never_connected)
    return links
