"""Which network links between followers are broken, and whether the next election could fail because of them.

Followers do not contact each other while there is a leader, so a broken link between them does no harm yet.
But if the leader fails, a candidate needs that link to collect votes. ``quorum_at_risk`` uses this module to
decide whether such a link pages.
"""

from collections.abc import Collection, Set
from typing import TypeAlias

from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.health.voters.participation import may_be_blocked_here
from raft_exporter.health.voters.voter_input import VoterInput

Ends: TypeAlias = frozenset[str]
"""The ids of the members at both ends of a link."""


def broken_links(voter_input: VoterInput, voters: Set[str]) -> dict[Ends, float]:
    """Return each broken link between two ``voters`` that do not lead, with the seconds since it broke.

    A link is broken if the sidecar at one end has failed to connect for ``gone_after``, and no recent report
    from the other end shows that the opposite direction works.
    """
    followers, unconnected = voters - {voter_input.any_leader}, failed_connections(voter_input)
    recent = {voter_input.own_id, *recent_reports(voter_input)}
    broken: dict[Ends, float] = {}
    for source in followers & unconnected.keys():
        for target, seconds in unconnected[source].items():
            if not seconds or seconds < voter_input.thresholds.gone_after:
                continue
            works_back = target in recent and unconnected.get(target, {}).get(source, 0.0) is None
            if target in followers and not works_back:
                ends = frozenset((source, target))
                broken[ends] = max(seconds, broken.get(ends, 0.0))
    return broken


def recent_reports(voter_input: VoterInput) -> dict[str, ReceivedReport]:
    """Return the reports that are recent enough to show that a link works.

    The limit is the long ``alone_after``, because a report that is late on a busy host must not cause a page.
    """
    return voter_input.reports_within(voter_input.thresholds.alone_after)


def survives_any_failure(voters: Set[str], broken: Collection[Ends], quorum: int) -> bool:
    """Return whether a leader can still be elected after any one of these ``voters`` fails.

    That needs a remaining voter that reaches ``quorum`` voters, itself included, without the ``broken``
    links.
    """
    reached = {
        candidate: {voter for voter in voters if frozenset((candidate, voter)) not in broken}
        for candidate in voters
    }
    return all(
        any(len(reached[candidate] - {failed}) >= quorum for candidate in voters - {failed})
        for failed in voters
    )


def failed_connections(voter_input: VoterInput) -> dict[str, dict[str, float | None]]:
    """Return the seconds for which each sidecar has failed to connect to each other member.

    The result is indexed by the sidecar's node, then by the member. None means that the sidecar connects.
    Each sidecar's last report counts, even if it is old. A sidecar that has never connected to any other
    member is left out, because a firewall may block only the sidecar, and not its server.
    """
    found = {}
    for reporter, received in voter_input.reports.items():
        contacts = {peer: contact for peer, contact in received.members.items() if peer != reporter}
        if not all(contact.never_connected for contact in contacts.values()):
            # A report has a row for each member to which its sidecar fails to connect. It can lack the row of
            # a member whose port accepts the connections, but answers only other servers.
            found[reporter] = dict.fromkeys(voter_input.members.keys() - {reporter}) | {
                peer: contact.unconnected for peer, contact in contacts.items()
            }
    others = {peer: member for peer, member in voter_input.members.items() if member is not voter_input.own}
    if not all(member.never_connected for member in others.values()):
        found[voter_input.own_id or ""] = {
            peer: member.unconnected_for(voter_input.thresholds, voter_input.now)
            for peer, member in others.items()
            if not may_be_blocked_here(voter_input, member)
        }
    return found
