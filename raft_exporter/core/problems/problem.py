"""The record of one problem, and what the finders of problems share."""

from typing import Final, NamedTuple

from raft_exporter.core.moment import ClusterMoment
from raft_exporter.core.observation import LocalFault
from raft_exporter.core.past import Past, Topic
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks.check import Cause, HealthCheck

TICKET_WAIT: Final = 30
"""Seconds that a ticket waits, because a page about the same fault may follow."""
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
    is_due: bool
    peer: str = ""
    """The member in the alert's label ``peer``."""
    missing: tuple[str, ...] = ()
    """The voters in the alert's label ``missing``."""
    cause: Cause | None = None
    """Only if the members' faults do not explain the problem."""
    members: tuple[str, ...] = ()
    """The members that its texts are about, if that is not ``peer``."""
    local: tuple[str, LocalFault] | None = None
    """For a fault that only single sidecars see: the node of one of them, and that fault."""

    @property
    def key(self) -> tuple[str, str]:
        """The name of the check, and the id of the member."""
        return self.check.name, self.peer

    @property
    def is_due_at_start(self) -> bool:
        """Whether a cluster that is only starting can't explain the problem."""
        return self.gravity in {Gravity.INDEPENDENT, Gravity.UNKNOWN}

    def is_told_by(self, earlier: PresentProblem) -> bool:
        """Return whether the alert of an ``earlier`` problem has said all that this one would."""
        if self.local:  # if the hosts share a repair, it does not matter which of them was named
            return self.subject == earlier.subject
        is_same = (self.key, self.gravity) == (earlier.key, earlier.gravity)
        return is_same and set(self.missing) <= set(earlier.missing)


def is_muted(peer: str, check: HealthCheck, moment: ClusterMoment, past: Past) -> bool:
    """Return whether an override mutes a check for a member. A maintenance mutes only a restart."""
    if check.meaning.caused_by_restart and not check.affects_writes:
        return past.of(Topic.MUTED, peer).calm < _AFTER_MUTE
    return any(peer in seen.overridden for seen in moment.witnesses.seen.values())


def cause_named(check: HealthCheck, name: str) -> Cause | None:
    """Return the cause of a check that has this name."""
    return next((cause for cause in check.causes if cause.name == name), None)
