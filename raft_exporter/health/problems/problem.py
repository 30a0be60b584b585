"""The record of one problem. Checks, vote, ledger, advice and views all use this type."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.health.checks.check import Cause, HealthCheck, Key, Restart, Severity


class Phase(Enum):
    """Where a problem is in its life."""

    PENDING = auto()
    """Its condition is true, but not yet for long enough."""
    FIRING = auto()
    UNVERIFIED = auto()
    """It was firing, and no sidecar can tell whether it has ended. It still notifies."""
    RESOLVED = auto()


class WhyCantTell(Enum):
    """Why a sidecar can't tell the result of a check."""

    NO_SOURCE = auto()
    """It lacks a source, on which no open problem rests. That blocks nothing."""
    WARMING_UP = auto()
    """It has not watched for long enough."""
    SOURCE_LOST = auto()
    """It has lost the source on which an open problem rests."""
    INTERNAL_ERROR = auto()


class Problem(Struct, frozen=True, kw_only=True):
    """A check that fails for a member, or for the cluster (``peer`` is empty). Times are observed times."""

    check: HealthCheck
    peer: str = ""
    phase: Phase = Phase.FIRING
    since: float = 0.0
    raise_after: float = 0.0
    """It fires when its condition has been true for so many seconds."""

    # What the check has found. ``Finding`` describes these fields.
    cause: Cause | None = None
    members: Sequence[str] = ()
    missing: str = ""
    mixed_step: str = ""
    detail: str = ""
    abandoned: bool = False
    latest: Problem | None = None
    """What the check finds at present, while these fields keep an earlier cause. Notifications use it."""

    # What the vote adds.
    sidecars: frozenset[str] = frozenset()
    """The members whose sidecars have found it."""
    disabled: bool = False
    """All of these sidecars have turned its check off."""
    own: bool = False
    """This sidecar has found it, too."""
    missing_ids: tuple[str, ...] = ()
    """For ``quorum_at_risk``: the voters that most of these sidecars name. Its alert has them as a label."""
    leader: str = ""
    """The leader at that time."""
    blocks_writes: bool | None = False
    """Whether it proves that writes through most servers fail. None: it only suggests that."""

    cant_tell: WhyCantTell | None = None
    """Why this sidecar can't tell whether an unverified problem has ended."""

    # What ``alerts/notifications.py`` adds.
    peer_label: str = ""
    """``peer`` for its alert. Without an id, a node has the one that the other sidecars expect."""
    name: str = ""
    title: str = ""
    """The effect, the members and the cause: all that a locked phone shows."""
    summary: str = ""
    """What is wrong, with the details that this sidecar knows."""
    text: str = ""
    """What a notification says between title and step: the details, and whether writes work."""
    effect: str = ""
    step: str = ""
    """The first thing to do."""
    muted: bool = False
    waits_for: float = 0.0
    """The seconds until it notifies, because its members may only be restarting."""
    is_mending: bool = False
    """All the voters that it misses are on their way back."""
    part_of: Key | None = None
    """The problem that notifies in its place."""

    # What the ledger adds.
    notified_at: float | None = None
    """When it first notified. A relapse keeps that time."""
    resolved_at: float = 0.0
    replaced_by: str = ""
    """The check that it turned into, if it has ended without a repair."""

    @property
    def key(self) -> Key:
        """What identifies it at all sidecars."""
        return self.check.name, self.peer

    @property
    def present(self) -> Problem:
        """The problem with the cause that it has now."""
        return self.with_cause_of(self.latest) if self.latest else self

    def with_cause_of(self, other: Problem, latest: Problem | None = None) -> Problem:
        """Return it with what the check has found at another time."""
        return replace(
            self,
            cause=other.cause,
            members=other.members,
            missing=other.missing,
            mixed_step=other.mixed_step,
            detail=other.detail,
            latest=latest,
        )

    @property
    def notifies(self) -> bool:
        """Whether it is a reason for a notification of its own."""
        return not (self.muted or self.waits_for) and self.part_of is None

    def alerted_for(self, until: float) -> float | None:
        """Return the seconds since it first notified. None if it has not."""
        return None if self.notified_at is None else max(until - self.notified_at, 0.0)

    @property
    def pages(self) -> bool:
        """Whether it is critical, and not muted."""
        return self.check.severity is Severity.CRITICAL and not self.muted

    @property
    def restart(self) -> Restart:
        """What it means for restarts."""
        return self.check.restart if self.cause is None or self.cause.urgent else Restart.ANY
