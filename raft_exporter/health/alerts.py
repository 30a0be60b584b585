"""The problems of the verdict with their finished texts, and what has become of earlier ones."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Final, NamedTuple

from raft_exporter.health.checks.check import Cause, HealthCheck, Key, Restart, Subject
from raft_exporter.health.checks.node import NODE_ISOLATED, TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.parts import is_form, is_part

HELD = 20.0
"""Seconds for which Prometheus still gets a problem that has ended."""
SHORTEST = 60.0
"""Seconds for which Prometheus gets a problem at least, so that a slow scrape does not miss it."""
_NOT_HELD: Final = (TEST_ALERT, NODE_ISOLATED)
"""An isolation must end with the lost quorum that it suggests, which the next verdict outvotes at once."""


def held_until(check: HealthCheck, began: float, ended: float) -> float:
    """Return until when Prometheus gets a problem that was active between two observed times."""
    return ended if check in _NOT_HELD else max(ended + HELD, began + SHORTEST)


def keep_firing(check: HealthCheck) -> int:
    """Return the ``keep_firing_for`` of the alert of a check, in seconds.

    A lost quorum inhibits all tickets. If its alert ended first, Alertmanager would send them.
    """
    return 60 if check is QUORUM_LOST else 45


class Alert(NamedTuple):
    """A problem on which the sidecars agree. ``peer`` and ``name`` are empty if it is about the cluster."""

    check: HealthCheck
    peer: str
    name: str
    cause: Cause | None
    title: str
    """The members, the cause and the effect: all that a locked phone shows."""
    summary: str
    """What is wrong, with the details that this sidecar knows."""
    step: str
    """The first thing to do."""
    since: float
    raise_after: float
    own: bool
    """This sidecar has detected it, too."""
    blocks_writes: bool | None = False
    """Whether it proves that writes through most servers fail. None: too few sidecars have it."""
    muted: bool = False
    part_of: Key | None = None
    """The problem that notifies in its place."""
    text: str = ""
    """What a notification says between title and step: the details, and whether writes work."""

    @property
    def key(self) -> Key:
        """What identifies it at all sidecars."""
        return self.check.name, self.peer

    @property
    def notifies(self) -> bool:
        """Whether it is a reason for a notification of its own."""
        return not self.muted and self.part_of is None

    @property
    def restart(self) -> Restart:
        """What it means for restarts."""
        return self.check.restart if self.cause is None or self.cause.urgent else Restart.ANY


def with_parts(alerts: Sequence[Alert]) -> tuple[Alert, ...]:
    """Mark each problem that is a part of another one. A muted problem hides no other one."""
    wholes = [each.key for each in alerts if not each.muted]
    return tuple(
        each._replace(part_of=next((whole for whole in wholes if is_part(each.key, whole)), None))
        for each in alerts
    )


class Cleared(NamedTuple):
    """A problem that ended at the observed time ``at``."""

    alert: Alert
    at: float
    replaced_by: str = ""
    """The check that it turned into, if it is not solved."""

    @property
    def ends_at(self) -> float:
        """When its alert ends."""
        alert = self.alert
        return held_until(alert.check, alert.since + alert.raise_after, self.at) + keep_firing(alert.check)


class AlertHistory:
    """Compares each verdict with the one before."""

    def __init__(self) -> None:
        self.since: dict[Key, float] = {}
        """When each present problem began."""
        self._active: dict[Key, Alert] = {}
        self._notified: set[Key] = set()
        """Each problem that has notified, while it lasts and while its alert ends."""
        self._ending: dict[Key, Cleared] = {}

    @property
    def is_empty(self) -> bool:
        """Whether there is nothing to remember."""
        return not (self.since or self._notified)

    @property
    def active(self) -> Collection[Key]:
        """The problems of the last verdict."""
        return self._active.keys()

    @property
    def ending(self) -> list[Cleared]:
        """What is solved, although there is still an alert."""
        return [each for each in self._ending.values() if not each.replaced_by]

    def update(
        self,
        agreed: Sequence[Alert],
        suspected: Sequence[Alert],
        confirming: Sequence[Alert],
        blinded_by: str,
        now: float,
    ) -> tuple[list[Alert], list[Cleared]]:
        """Return the problems that began and those that ended.

        ``blinded_by`` is the check that keeps the sidecar from knowing whether a problem is solved.
        """
        active = [*suspected, *agreed]
        present = [each.key for each in (*active, *confirming)]

        def replacement(alert: Alert) -> str:
            if blinded_by and alert.check.subject is not Subject.NODE:
                return blinded_by
            return next((whole[0] for whole in present if is_form(alert.key, whole)), "")

        before, self._active = self._active, {each.key: each for each in active}
        self.since = {each.key: each.since for each in (*confirming, *active)}
        cleared = [
            Cleared(each, now, replacement(each)) for key, each in before.items() if key not in self._active
        ]
        self._ending |= {each.alert.key: each for each in cleared if each.alert.key in self._notified}
        self._ending = {
            key: each._replace(replaced_by=replacement(each.alert))
            for key, each in self._ending.items()
            if each.ends_at > now and key not in self._active
        }
        self._notified |= {each.key for each in agreed if each.notifies}
        self._notified &= {*self._active, *self._ending}
        return [each for each in active if each.key not in before], cleared
