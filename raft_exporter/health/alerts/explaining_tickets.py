"""Finds the ticket that explains a page better than the page itself.

A page covers the tickets about its members, so the operator never sees their advice. If a ticket knows
more, such as that the missing voter has a full disk, ``notifications.py`` puts its cause and step into the
page.
"""

from collections.abc import Iterable
from typing import Final

from raft_exporter.health.checks import causes, connections, leader, members, node, quorum
from raft_exporter.health.inputs.templates import IF_SAFE
from raft_exporter.health.problems.problem import Phase, Problem

_TICKETS: Final = (
    node.DISK_FULL,
    node.ADDRESS_CHANGED,
    node.NODE_REMOVED,
    members.PEER_FLAPPING,
    members.PEER_OFFLINE,
    members.PEER_STALLED,
    members.REPLICATION_STALLED,
    members.PEER_UNREACHABLE,
    members.FOLLOWER_LAGGING,
    members.TERM_TOO_HIGH,
    node.NODE_ISOLATED,
)
"""The checks whose advice a page can take over. The first that fits wins, so causes precede consequences."""
_IN_OUTAGE: Final = (node.DISK_FULL, node.ADDRESS_CHANGED, members.PEER_STALLED, members.REPLICATION_STALLED)
"""The checks whose advice a page about an outage can take over, even if their ticket names no cause.

The tickets of the other checks are of no use then. Either any outage raises them, or their advice works only
while there is a leader.
"""
_VAGUE: Final = {
    cause.name
    for cause in (causes.NOT_FOLLOWING, leader.NO_ELECTION_OR_AUDIT, leader.SHORT_LIVED, leader.RECURRING)
} | {connections.VOTERS_UNREACHABLE.name}
"""The names of the causes that only describe a symptom. A ticket with a real cause explains more."""

AFTER_TICKET: Final = {
    quorum.QUORUM_AT_RISK.name: "Do not restart {others} until {member} {is} back.",
    quorum.QUORUM_LOST.name: f"Start any voter that is down. {{unseal_too}} {quorum.LAST_RESORT}",
    leader.NO_LEADER.name: leader.NO_LEADER.step,
    leader.LEADER_UNRESPONSIVE.name: f"As a last resort, stop it with kill -9 {IF_SAFE}.",
}
"""The critical checks whose notification can take over the advice of a ticket that explains them.

The value for each check is the sentences that are added after that advice. Any other page takes over only the
ticket's cause. For example, the first step for a stalled leader is to kill it, even if its disk is full.
"""
_OF_LEADER: Final = (leader.LEADER_UNRESPONSIVE, leader.LEADER_STALLED, leader.APPLY_STALLED)
"""The pages about a leader that takes no writes. Only the leader's own full disk can explain them."""


def explaining_ticket(page: Problem, problems: Iterable[Problem]) -> Problem | None:
    """Return the ticket that explains a critical problem (``page``) better than it does itself, or None.

    The page then takes over that ticket's cause, and its advice on what to do first.
    """
    if page.abandoned or page.phase is Phase.UNVERIFIED:
        return None
    if page.check in _OF_LEADER and page.cause in {None, *leader.SYMPTOMS}:
        full_disks = (each for each in problems if each.key == (node.DISK_FULL.name, page.peer))
        return next((each for each in full_disks if each.phase is not Phase.UNVERIFIED), None)
    if page.check in _OF_LEADER or page.check.name not in AFTER_TICKET:
        return None
    tickets = (each for each in problems if _is_about(each, page) and _knows_more(each, page))
    return min(tickets, key=lambda each: (_TICKETS.index(each.check), each.peer), default=None)


def _is_about(ticket: Problem, page: Problem) -> bool:
    """Return whether a ticket is a candidate to explain a page: of a suitable check, and about its members.

    A pending ticket counts too, because the page is sent only once, and can fire before the ticket.
    """
    is_of_member = ticket.peer in page.members or not page.check.meaning.about_voters
    return is_of_member and ticket.check in _TICKETS and ticket.phase is not Phase.UNVERIFIED


def _knows_more(ticket: Problem, page: Problem) -> bool:
    """Return whether a ticket has a more useful cause or advice than the critical problem ``page``."""
    # A ticket about a full disk wins unless the page already names that cause, because no other advice helps
    # until the disk has free space.
    if ticket.check is node.DISK_FULL:
        return page.cause is None or page.cause.name != causes.FULL_DISK.name
    if page.cause and page.cause.name not in _VAGUE:
        return False
    if ticket.cause is None:
        return ticket.check in _IN_OUTAGE or not page.check.affects_writes
    if page.check.affects_writes:
        return ticket.cause in {*leader.PREVENT_ELECTIONS, causes.FROZEN}
    return ticket.cause.name not in _VAGUE and not ticket.cause.is_recovery
