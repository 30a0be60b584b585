"""A problem as people get it, with its texts. The alerts, the views and the restart advice use this type."""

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
    """The fault exists, but has not lasted long enough to count."""
    FIRING = auto()
    UNVERIFIED = auto()
    """The problem was firing, and no sidecar can tell whether it has ended. Its alert keeps firing."""
    RESOLVED = auto()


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

    Times are seconds of the sidecar's observed clock.
    """

    check: HealthCheck
    peer: str = ""
    phase: Phase = Phase.FIRING
    since: float = 0.0
    active_in: float = 0.0
    """The seconds until a pending problem fires."""
    cause: Cause | None = None
    members: Sequence[str] = ()
    """The members that the texts are about."""
    abandoned: bool = False
    """Whether a recovery with ``peers.json`` has left one of them out."""
    blocks_writes: bool | None = False
    """Whether the problem proves that writes through most servers fail. None: it only suggests that."""

    name: str = ""
    """The name of ``peer``."""
    title: str = ""
    """The notification's title, with the effect, the members and the cause: all that a locked phone shows."""
    summary: str = ""
    """What is wrong, with the details that this sidecar knows."""
    text: str = ""
    """What a notification says between its title and its advice: the details, and whether writes work."""
    effect: str = ""
    """The sentence about writes."""
    step: str = ""
    """The advice in the notification: the first thing that the operator should do."""

    muted: bool = False
    waits_for: float = 0.0
    """The seconds until the problem notifies. It waits because its members may only be restarting."""
    part_of: Key | None = None
    """The problem that notifies in place of this one, because this one is its consequence or milder form."""
    alerts: Mapping[float, OpenedAlert] = {}
    """The problem's own alerts, by the time at which each began. Empty if another alert covers it."""
    resolved_at: float = 0.0
    """When the problem has ended. Only a resolved one has this time."""
    replaced_by: str = ""
    """For a problem that has ended without a repair: the check that has taken its place, or ``OVERRIDE``."""

    @property
    def key(self) -> Key:
        """The name of the check and the id of the member, which identify the problem at all sidecars."""
        return self.check.name, self.peer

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
