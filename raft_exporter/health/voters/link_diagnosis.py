"""Which hosts are at fault if some servers run, but can't connect to each other's Raft port.

A failed link has two ends, and the fault can be at either of them. The diagnosis is the explanation with the
fewest faulty hosts. If n1 can connect to neither n2 nor n3, then n1 is at fault, and n2 and n3 are well. If
only the link from n1 to n2 fails, both ends explain it, so the diagnosis has that link, and no host.

``checks/failed_links.py`` puts the diagnosis into the notifications.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Set
from typing import NamedTuple, TypeAlias

from msgspec import Struct

from raft_exporter.cluster.links import LinkState, ObservedLink
from raft_exporter.health.voters.participation import is_still_followed, may_be_blocked_here
from raft_exporter.health.voters.voter_input import VoterInput

_Observed: TypeAlias = Mapping[str, Mapping[str, ObservedLink]]


class DirectedLink(NamedTuple):
    """The connections that the member ``source`` opens to the Raft port of the member ``target``."""

    source: str
    target: str


class LinkDiagnosis(Struct, frozen=True):
    """The links that fail between the members that are ``running``, and the hosts that explain them."""

    running: Set[str] = frozenset()
    failed: Set[DirectedLink] = frozenset()
    outgoing: Set[str] = frozenset()
    """The hosts at fault that can connect to no other running member."""
    incoming: Set[str] = frozenset()
    """The hosts at fault to which no other running member can connect."""
    unexplained: Set[DirectedLink] = frozenset()
    """The failed links that ``outgoing`` and ``incoming`` do not describe."""

    @property
    def hosts(self) -> Set[str]:
        """The hosts that are at fault."""
        return self.outgoing | self.incoming

    def connects_to_none(self, source: str) -> bool:
        """Return whether a member can connect to no other running one, even if only one other runs."""
        targets = {link.target for link in self.failed if link.source == source}
        return bool(targets) and targets == self.running - {source}

    @property
    def suspects(self) -> Set[str]:
        """The hosts on which to look for the fault.

        Besides ``hosts``, these are the ends that all remaining links share, or else all of their ends. For
        example, only n2 and n3 of five voters can't connect to n1. The suspect is then n1.
        """
        ends = [set(link) for link in self.unexplained if self.hosts.isdisjoint(link)]
        all_ends = {end for link in ends for end in link}
        return self.hosts | (all_ends.intersection(*ends) or all_ends)


def diagnosis_of(
    running: Set[str], failed: Set[DirectedLink], witnessed: Set[str] = frozenset()
) -> LinkDiagnosis:
    """Return the explanation with the fewest faulty hosts for the ``failed`` links.

    A host can explain its links if all of them fail in one direction, and there are at least two. It is at
    fault if no other host can explain one of these links. For example, n1 and n2 accept no connections. Then
    n3 can connect to no other member either, but n1 and n2 already explain that.

    One link is enough for a target that is ``witnessed``: the sidecar of a stopped member can't connect to it
    either. For example, n3 is down, and neither n1 nor n3's sidecar can connect to n2. Then n1 is well.
    """

    def with_all_links(end: str, also: Set[str]) -> set[str]:
        ends = Counter(getattr(link, end) for link in failed)
        return {
            peer for peer, count in ends.items() if count == len(running) - 1 and (count > 1 or peer in also)
        }

    sources, targets = with_all_links("source", frozenset()), with_all_links("target", witnessed)
    explanations = {link: ({link.source} & sources) | ({link.target} & targets) for link in failed}
    hosts = {peer for peers in explanations.values() if len(peers) == 1 for peer in peers}
    unexplained = {link for link, peers in explanations.items() if hosts.isdisjoint(peers)}
    return LinkDiagnosis(running, failed, sources & hosts, targets & hosts, unexplained)


class LinkWatch:
    """Tells a failed link from a member that has just stopped or started.

    The sidecars notice such a change at different moments. So for a few seconds, one of them connects to the
    member, and another one does not. A link counts as failed only if that has lasted for twice
    ``suspect_after``, which is 4 s by default.
    """

    def __init__(self) -> None:
        self.diagnosis = LinkDiagnosis()
        self._running_since: dict[str, float] = {}

    def update(self, voter_input: VoterInput, recent_links: Callable[[], _Observed]) -> None:
        """Renew ``diagnosis``. ``recent_links`` is called only if a link fails, because it takes CPU time."""
        if not _any_link_fails(voter_input):
            self.diagnosis, self._running_since = LinkDiagnosis(), {}
            return
        observed, limits = recent_links(), voter_input.thresholds
        running_at = _behind_own_firewall(voter_input) | last_connections(observed)
        running_at |= _blocked_here(voter_input) | _followed(voter_input)
        self._running_since = {peer: self._running_since.get(peer, at) for peer, at in running_at.items()}

        def has_lasted(link: ObservedLink, target: str) -> bool:
            since = max(link.at - link.seconds, self._running_since[target])
            return min(link.at, running_at[target]) - since >= 2 * limits.suspect_after

        lasting = {
            DirectedLink(source, target)
            for source, links in observed.items()
            for target, link in links.items()
            if link.cannot_connect and target != source and target in running_at and has_lasted(link, target)
            if _has_ever_connected(source, links)
        }
        failed = {link for link in lasting if link.source in running_at}
        # A witness must connect to some member, or its own host may be at fault.
        witnessed = {
            link.target
            for link in lasting - failed
            if any(each.state is LinkState.CONNECTED for each in observed[link.source].values())
        }
        self.diagnosis = diagnosis_of(running_at.keys(), failed, witnessed)


def last_connections(observed: _Observed) -> dict[str, float]:
    """Return when any sidecar last connected to each member, which proves that its Raft port is open.

    A member is left out if its own sidecar finds the port closed, because the fault is then not in a link.
    """
    found: dict[str, float] = {}
    closed = {peer for peer, links in observed.items() if _finds_own_port_closed(peer, links)}
    for links in observed.values():
        for target, link in links.items():
            if link.state is LinkState.CONNECTED and target not in closed:
                found[target] = max(link.at, found.get(target, link.at))
    return found


def _finds_own_port_closed(source: str, links: Mapping[str, ObservedLink]) -> bool:
    """Return whether a sidecar can't connect to its own node, although it is able to open connections.

    A sidecar that can connect to no member shows nothing about its node. A rule for all outgoing connections
    to the Raft port also covers the host's own one, unless it exempts the loopback device.
    """
    fails = source in links and links[source].cannot_connect
    return fails and not (len(links) > 1 and all(link.cannot_connect for link in links.values()))


def _any_link_fails(voter_input: VoterInput) -> bool:
    """Return whether any sidecar fails to connect. This quick test saves a healthy cluster the diagnosis."""
    limits, now = voter_input.thresholds, voter_input.now
    reported = (each for received in voter_input.reports.values() for each in received.members.values())
    return any(each.unconnected is not None for each in reported) or any(
        member.unconnected_for(limits, now) is not None for member in voter_input.members.values()
    )


def _blocked_here(voter_input: VoterInput) -> dict[str, float]:
    """Return the members that count as running because this host's firewall also keeps all reports away."""
    members = voter_input.members
    hidden = [peer for peer, member in members.items() if may_be_blocked_here(voter_input, member)]
    return dict.fromkeys([*hidden, voter_input.leader.id or ""] if hidden else (), voter_input.now)


def _behind_own_firewall(voter_input: VoterInput) -> dict[str, float]:
    """Return the members that answer their own sidecars, although those can't connect to their Raft ports.

    A closed port refuses a connection, which is an answer of the host. Without any answer, a rule drops it.
    """
    limits, now, own = voter_input.thresholds, voter_input.now, voter_input.own
    found = {
        peer: contact.contact_at
        for peer, received in voter_input.reports_within(limits.gone_after).items()
        if (contact := received.members.get(peer)) and contact.unconnected is not None
        if contact.host_at < received.at - limits.suspect_after < contact.contact_at
    }
    if own and voter_input.node_up and own.unconnected_for(limits, now) and not own.evidence.refusals:
        found[own.server.id] = now
    return found


def _followed(voter_input: VoterInput) -> dict[str, float]:
    """Return the leader if it counts as running because this node still follows it."""
    members = voter_input.members.items()
    return {peer: voter_input.now for peer, member in members if is_still_followed(voter_input, member)}


def _has_ever_connected(source: str, links: Mapping[str, ObservedLink]) -> bool:
    """Return whether a sidecar has ever connected to another host. If not, only it may be blocked."""
    return not all(link.never_connected for target, link in links.items() if target != source)
