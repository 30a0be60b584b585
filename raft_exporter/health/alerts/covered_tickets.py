"""A page hides the tickets about its members. If one of them knows more, the page takes over its advice."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from raft_exporter.health.checks import causes, leader, members, node, quorum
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
"""A cause comes before its consequences."""
_IN_OUTAGE: Final = (node.DISK_FULL, node.ADDRESS_CHANGED, members.PEER_STALLED, members.REPLICATION_STALLED)
"""The others follow from any outage, or their steps need a leader."""
_VAGUE: Final = {
    cause.name
    for cause in (causes.NOT_FOLLOWING, leader.NO_ELECTION_OR_AUDIT, leader.SHORT_LIVED, leader.RECURRING)
}
"""These causes only describe what is observed."""

AFTER_TICKET: Final = {
    quorum.QUORUM_AT_RISK.name: "Do not restart {others} until {member} {is} back.",
    quorum.QUORUM_LOST.name: f"Start any voter that is down. {{unseal_too}} {quorum.LAST_RESORT}",
    leader.NO_LEADER.name: leader.NO_LEADER.step,
}
"""The pages that hide such tickets, each with what it adds to the step of a ticket."""


def explaining_ticket(page: Problem, problems: Iterable[Problem]) -> Problem | None:
    """Return the ticket whose cause and first step a page takes over, if there is one."""
    if page.check.name not in AFTER_TICKET or page.abandoned or page.phase is Phase.UNVERIFIED:
        return None
    tickets = (each for each in problems if _is_about(each, page) and _knows_more(each, page))
    return min(tickets, key=lambda each: (_TICKETS.index(each.check), each.peer), default=None)


def _is_about(ticket: Problem, page: Problem) -> bool:
    """A pending ticket counts: the page is sent once, and can be faster."""
    is_of_member = ticket.peer in page.members or not page.check.about_voters
    return is_of_member and ticket.check in _TICKETS and ticket.phase is not Phase.UNVERIFIED


def _knows_more(ticket: Problem, page: Problem) -> bool:
    if ticket.check is node.DISK_FULL:  # no other step helps before that one
        return page.cause is None or page.cause.name != causes.FULL_DISK.name
    if page.cause and page.cause.name not in _VAGUE:
        return False
    if ticket.cause is None:
        return ticket.check in _IN_OUTAGE or not page.check.affects_writes
    if page.check.affects_writes:
        return ticket.cause in {*leader.PREVENT_ELECTIONS, causes.FROZEN}
    return ticket.cause.name not in _VAGUE and not ticket.cause.is_recovery
