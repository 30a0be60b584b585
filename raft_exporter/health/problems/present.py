"""The record of one problem, and what the finders of problems share."""

from math import inf
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import LocalFault
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks.check import Cause, HealthCheck
from raft_exporter.health.checks.members import VOTERS_MISSING
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.past import Past, Topic

_AFTER_MUTE: Final = 10
"""Seconds that a problem waits after the end of its mute."""

WRITES: Final = "writes"
RISK: Final = "risk"
LINKS: Final = "links"
"""The subjects besides the members and the local faults."""


class PresentProblem(NamedTuple):
    """Something that is wrong in one second."""

    subject: str
    check: HealthCheck
    gravity: Gravity
    since: float
    """When the fault began."""
    due_in: float
    """The seconds until a person must hear of it, if it lasts. Infinite while that is not in sight."""
    peer: str = ""
    """The member in the alert's label ``peer``."""
    missing: tuple[str, ...] = ()
    """The voters in the alert's label ``missing``."""
    joined: tuple[str, ...] = ()
    """Those of ``missing`` that have joined since the problem began, such as a server with a new id."""
    cause: Cause | None = None
    """Only if the members' faults do not explain the problem."""
    members: tuple[str, ...] = ()
    """The other members that its details name, such as those whose requests fail."""
    kinds: tuple[tuple[str, Kind], ...] = ()
    """Each of its members with the kind of its fault, which says what can show that the fault has ended."""
    local: tuple[str, LocalFault] | None = None
    """For a fault that only single sidecars see: the node of one of them, and that fault."""

    active_in: float | None = None
    """The seconds until the views call it a problem, if that is sooner. Until then, it is being confirmed."""
    restart_in: float = 0.0
    """The seconds that its members still have for a restart."""
    is_muted: bool = False
    is_disabled: bool = False
    """Whether its check is turned off. It is then muted too."""

    @property
    def is_due(self) -> bool:
        """Whether a person must hear of it, unless another alert covers it."""
        return self.due_in <= 0 and not self.is_muted

    @property
    def confirmed_in(self) -> float:
        """The seconds until the views call it a problem."""
        return self.due_in if self.active_in is None else min(self.active_in, self.due_in)

    @property
    def key(self) -> tuple[str, str]:
        """The name of the check, and the id of the member."""
        return self.check.name, self.peer

    @property
    def faulty(self) -> tuple[str, ...]:
        """The members whose return ends the problem."""
        return self.missing or ((self.peer,) if self.subject == self.peer else ())

    @property
    def is_due_at_start(self) -> bool:
        """Whether a cluster that is only starting can't explain the problem."""
        return self.gravity in {Gravity.INDEPENDENT, Gravity.UNKNOWN}

    def is_told_by(self, earlier: PresentProblem) -> bool:
        """Return whether the alert of an ``earlier`` problem has said all that this one would."""
        if self.local:  # if the hosts share a repair, it does not matter which of them was named
            return self.subject == earlier.subject
        is_same = (self.key, self.gravity) == (earlier.key, earlier.gravity)
        return is_same and set(self.missing) <= {*earlier.missing, *self.joined}


def mute_left(peer: str, check: HealthCheck, moment: ClusterMoment, past: Past) -> float:
    """Return the seconds for which an override still delays a member's problem. Infinite while it lasts.

    A maintenance mutes only what a restart can cause.
    """
    if check.is_muted_by_maintenance:
        muted = past.of(Topic.MUTED, peer)
        return inf if muted.is_true else _AFTER_MUTE - muted.calm
    return inf if any(peer in seen.overridden for seen in moment.witnesses.seen.values()) else -inf


def with_mute(problem: PresentProblem, moment: ClusterMoment, past: Past) -> PresentProblem:
    """Return a problem that is muted while its member has an override, and waits for a moment after that."""
    peers = {problem.peer}
    if problem.check is VOTERS_MISSING:  # it is about the voters that have left
        peers = {*moment.seats} - {*moment.witnesses.voters} or peers
    left = min(mute_left(peer, problem.check, moment, past) for peer in peers)
    if left == inf:
        return problem._replace(is_muted=True)
    return problem._replace(due_in=max(problem.due_in, left), active_in=problem.confirmed_in)


def cause_named(check: HealthCheck, name: str) -> Cause | None:
    """Return the cause of a check that has this name."""
    return next((cause for cause in check.causes if cause.name == name), None)


def is_only_blind(moment: ClusterMoment) -> bool:
    """Return whether these sidecars can't check writes, while those that they do not hear may well do so.

    Prometheus then usually overrules their page. So that page must not hide the ticket about its cause.
    """
    return moment.is_in_doubt and not moment.is_proven
