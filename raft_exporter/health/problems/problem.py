"""The record of one problem. Checks, vote, ledger, advice and views all use this type."""

from collections.abc import Mapping, Sequence
from enum import Enum, auto
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.health.checks.check import Cause, HealthCheck, Key, Restart, Severity

OVERRIDE: Final = "override"
"""The value of ``replaced_by`` for a problem that an override has ended, although its members still fail."""


class Phase(Enum):
    """Where a problem is in its life."""

    PENDING = auto()
    """The condition is true, but has not been true for long enough to fire."""
    FIRING = auto()
    UNVERIFIED = auto()
    """The problem was firing, and no sidecar can tell whether it has ended. Its alert keeps firing."""
    RESOLVED = auto()


class WhyCantTell(Enum):
    """Why a sidecar can't tell the result of a check."""

    NO_SOURCE = auto()
    """The sidecar has no data source for the check, and no open problem was found with such a source.

    With this reason, the sidecar's report can still resolve a problem of the cluster or of a member.
    """
    WARMING_UP = auto()
    """The sidecar has not watched for long enough, as after its start."""
    SOURCE_LOST = auto()
    """The sidecar has lost the data source that showed a problem that is still open."""
    INTERNAL_ERROR = auto()


class OpenedAlert(Struct, frozen=True, omit_defaults=True):
    """An alert that the sidecars have opened for a problem. With other labels, it is another notification."""

    title: str
    """The title that the alert had when the problem got it."""
    missing: tuple[str, ...] = ()
    """The ids of the voters in the label ``missing``."""
    worsened: bool = False
    """Whether the alert has the label ``worsened``."""
    age: float = 0.0
    """Seconds from the start of the alert until the end of the problem, or else until now."""


class Problem(Struct, frozen=True, kw_only=True):
    """A check that fails for a member, or for the cluster (``peer`` is empty).

    Times are seconds of the sidecar's monotonic clock.
    """

    check: HealthCheck
    peer: str = ""
    phase: Phase = Phase.FIRING
    since: float = 0.0
    raise_after: float = 0.0
    """Seconds for which the condition must be true before the problem fires."""

    # The fields in this group hold what the check has found. ``Finding`` describes them.
    cause: Cause | None = None
    members: Sequence[str] = ()
    specific_summary: str = ""
    specific_step: str = ""
    diagnosis: str = ""
    detail: str = ""
    abandoned: bool = False
    latest: Problem | None = None
    """This problem with its newest cause, while ``cause`` still has the previous one. Otherwise None.

    When the check finds a new cause, ``cause_debounce.py`` keeps the previous one in ``cause`` until the new
    one is stable. Notifications use the newest cause at once.
    """

    # The fields in this group are set when the sidecars vote on the problem (``verdict/vote.py``).
    sidecars: frozenset[str] = frozenset()
    """The ids of the members whose sidecars have found the problem."""
    disabled: bool = False
    """Whether all sidecars that have found the problem have turned its check off."""
    own: bool = False
    """Whether this sidecar has found the problem itself, and does not only know it from reports."""
    missing_ids: tuple[str, ...] = ()
    """For ``quorum_at_risk``: the voters that most of the ``sidecars`` name.

    The alert has these ids in its label ``missing``.
    """
    leader: str = ""
    """The id of the leader when the sidecars last agreed on the problem. Empty if there was none."""
    blocks_writes: bool | None = False
    """Whether the problem proves that writes through most servers fail. None: it only suggests that."""

    cant_tell: WhyCantTell | None = None
    """Why this sidecar can't tell whether the problem has ended. Set only in the phase ``UNVERIFIED``."""

    # The fields in this group are for notifications. ``alerts/notifications.py`` sets them.
    peer_label: str = ""
    """The label ``peer`` of the alert. A node without an id gets the id that the other sidecars expect."""
    name: str = ""
    title: str = ""
    """The notification's title, with the effect, the members and the cause: all that a locked phone shows."""
    summary: str = ""
    """What is wrong, with the details that this sidecar knows."""
    text: str = ""
    """What a notification says between its title and its advice: the details, and whether writes work."""
    effect: str = ""
    """The sentence about writes, as the record of writes confirms it."""
    step: str = ""
    """The advice in the notification: the first thing that the operator should do."""
    muted: bool = False
    waits_for: float = 0.0
    """The seconds until the problem notifies. It waits because its members may only be restarting."""
    last_failure_at: float | None = None
    """For a ``quorum_at_risk`` that rests only on past failures: when one of its voters last went offline.

    Those voters work at present, but have gone offline too often to count. None for any other problem.
    """
    part_of: Key | None = None
    """The problem that notifies in place of this one, because this one is its consequence or milder form."""

    # The fields in this group are set by the ledger, which tracks each problem until it is resolved.
    alerts: Mapping[float, OpenedAlert] = {}
    """The problem's own alerts, by the time at which each began. Empty if another alert covers it."""
    resolved_at: float = 0.0
    replaced_by: str = ""
    """For a problem that has ended without a repair: the check that has taken its place, or ``OVERRIDE``."""

    @property
    def key(self) -> Key:
        """The name of the check and the id of the member, which identify the problem at all sidecars."""
        return self.check.name, self.peer

    @property
    def present(self) -> Problem:
        """This problem with its newest cause, even if ``cause_debounce.py`` still keeps the previous one."""
        return self.with_cause_of(self.latest) if self.latest else self

    def with_cause_of(self, other: Problem, latest: Problem | None = None) -> Problem:
        """Return a copy of this problem with the cause, the members and the details of ``other``."""
        return replace(
            self,
            cause=other.cause,
            members=other.members,
            specific_summary=other.specific_summary,
            specific_step=other.specific_step,
            diagnosis=other.diagnosis,
            detail=other.detail,
            latest=latest,
        )

    @property
    def notifies(self) -> bool:
        """Whether the problem may get its own alert: it is not muted, waiting, or part of another."""
        return not (self.muted or self.waits_for) and self.part_of is None

    def alerted_for(self, until: float) -> float | None:
        """Return the seconds from the problem's first notification to ``until``. None if it had none."""
        return max(until - min(self.alerts), 0.0) if self.alerts else None

    def alerts_until(self, until: float) -> tuple[OpenedAlert, ...]:
        """Return the problem's alerts, oldest first, with their ages at the time ``until``."""
        return tuple(replace(self.alerts[at], age=max(until - at, 0.0)) for at in sorted(self.alerts))

    @property
    def pages(self) -> bool:
        """Whether the problem is critical, and not muted."""
        return self.check.severity is Severity.CRITICAL and not self.muted

    @property
    def blames_member(self) -> bool:
        """Whether the problem is a fault of the member that it names."""
        return self.cause is None or self.cause.blames_member

    @property
    def restart(self) -> Restart:
        """Which members ``safe-to-restart`` allows to restart while this problem fires.

        Normally, the problem's check sets this rule. For example, a leader that blocks writes must be
        restarted before all other members.

        Some causes are not fixed by a restart. With such a cause, the problem forbids no restart. For
        example, a leader behind a firewall would still be behind it after a restart, so it need not be
        restarted first.
        """
        return self.check.restart if self.cause is None or self.cause.restart_helps else Restart.ANY
