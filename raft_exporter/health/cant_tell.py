"""What one sidecar can't tell, and why. Its report is then no evidence that a problem has ended."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum, auto
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.checks import BY_NAME, CHECKS
from raft_exporter.health.checks.check import HealthCheck, Need, Seen
from raft_exporter.health.checks.needs import LEADERS_REPORT
from raft_exporter.health.unobserved_members import UnobservedMembers

_SLOW_CHECKS: Final = [check for check in CHECKS if check.warm_up]
_NEEDED_BY: Final = {
    need: [other for other in CHECKS if need in other.needs] for check in CHECKS for need in check.needs
} | {LEADERS_REPORT: [check for check in CHECKS if check.of_leader and check.needs_one_sidecar]}


class WhyCantTell(Enum):
    """Why a sidecar can't tell the result of a check."""

    NO_SOURCE = auto()
    """It lacks a source, on which no open problem rests. That blocks nothing."""
    WARMING_UP = auto()
    """It has not watched for long enough."""
    INTERNAL_ERROR = auto()


class CantTell:
    """The checks and the members about which this sidecar can't tell."""

    def __init__(self) -> None:
        self.missing_sources: dict[Need, list[HealthCheck]] = {}
        """The checks that each missing source limits."""
        self.errors: dict[str, Exception] = {}
        """The exception of each check that failed in the last update. The other checks go on."""
        self.members: set[str] = set()
        """The members that may have a fault which the sidecar can't observe."""
        self._checks = dict.fromkeys(BY_NAME, WhyCantTell.WARMING_UP)
        self._cold_at = dict.fromkeys(BY_NAME, NEVER)
        """When each check was last warming up."""
        self._whole_at = NEVER
        """When all members were last online."""
        self._unobserved = UnobservedMembers()

    @property
    def checks(self) -> dict[str, WhyCantTell]:
        """The reason for each check, by name."""
        return self._checks | dict.fromkeys(self.errors, WhyCantTell.INTERNAL_ERROR)

    def update(self, seen: Seen, waiting: Iterable[tuple[str, float]], *, has_started: bool) -> None:
        """Find the reasons. ``waiting`` has the check and start of each true condition that has not fired."""
        self.missing_sources = {
            need: checks for need, checks in _NEEDED_BY.items() if has_started and not need.is_met(seen)
        }
        self._checks = {
            check.name: WhyCantTell.NO_SOURCE for checks in self.missing_sources.values() for check in checks
        }
        self._checks |= dict.fromkeys(self._warming_up(seen, waiting, has_started), WhyCantTell.WARMING_UP)
        self.members = self._unobserved.update(seen)

    def _warming_up(self, seen: Seen, waiting: Iterable[tuple[str, float]], has_started: bool) -> set[str]:
        if self._may_have_missed_fault(seen):
            self._cold_at = dict.fromkeys(BY_NAME, seen.now)
        for check in _SLOW_CHECKS:
            if seen.now - seen.state.started_at <= check.warm_up and not (
                check.is_warm and check.is_warm(seen)
            ):
                self._cold_at[check.name] = seen.now
        # A condition that was true during the warm-up can be much older than this sidecar knows.
        maybe_older = {name for name, since in waiting if since <= self._cold_at[name] or not has_started}
        return {name for name, at in self._cold_at.items() if at == seen.now} | maybe_older

    def _may_have_missed_fault(self, seen: Seen) -> bool:
        """Return whether a fault from before the last start, pause or isolation could still be unnoticed."""
        state, limits = seen.state, seen.state.thresholds
        if seen.is_whole and not state.has_just_woken(seen.now):
            self._whole_at = seen.now
        slowest_detection = limits.alone_after + 2 * limits.suspect_after
        return self._whole_at <= state.woke_at and seen.now - state.woke_at < slowest_detection
