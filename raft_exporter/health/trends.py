"""How figures of the node change over time. The health checks use this."""

from __future__ import annotations

from collections import deque
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Timer
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.logs import LogHistory

_SLOW_COMMIT: Final = 0.1
"""Seconds. A commit that takes less is never slow."""

_MIN_COMMITS: Final = 5
_USUAL_MINUTES: Final = 5
"""The least commits in a minute, and the least minutes, after which the usual time of a commit is known."""

_LITTLE_DISK: Final = 256 * 2**20
_DISK_HOURS: Final = 12.0
"""Bytes and hours until the disk is full, below which this is a problem."""

_MIN_SPAN: Final = 600.0
"""Seconds after which the rate at which the disk fills up is known."""

_CHURN: Final = 900.0
"""Seconds in which leader changes are counted."""

_DROPPING: Final = 60.0
"""Seconds after which dropped observations no longer count."""

_RECENT: Final = 600.0
"""Seconds for which a single error of the database counts as a problem."""


class SidecarStatus(Struct, frozen=True):
    """What a sidecar reports about itself. ``store_errors`` is a counter."""

    reload_failed: bool = False
    store_errors: int = 0
    expected_voters: int | None = None
    """The configured number of voters."""
    free_disk: int | None = None
    """The free bytes of the node's data directory."""
    node_error: str = ""
    """Why the API of the node does not report its state, or an empty text."""
    refused_token: str = ""
    """What the system answers if it refuses the token of the sidecar."""
    token_ends_in: float | None = None
    """Seconds until the token of the sidecar ends, if that is soon and it can't be renewed."""
    unreported: frozenset[str] = frozenset()
    """The names of the needs that no setting meets on the system of the node."""
    server_dir: str = ""
    """The directory with the folder ``raft`` of the node, if its API reports it."""
    test_alert: bool = False
    """An operator tests the way of the alerts."""


class Counter:
    """Remembers when a counter grew."""

    def __init__(self) -> None:
        self._value = 0
        self._times: deque[float] = deque()

    def within(self, seconds: float, value: int, now: float) -> int:
        """Return how often it grew in the last ``seconds``, up to the present ``value``."""
        if value > self._value:
            self._times.append(now)
        self._value = value
        while self._times and now - self._times[0] >= seconds:
            self._times.popleft()
        return len(self._times)


class CommitTimes:
    """The mean time of the commits in each minute of the last hour."""

    def __init__(self) -> None:
        self._minutes: deque[float] = deque(maxlen=60)
        self._start = (0.0, 0, 0.0)
        self._problem = ""

    def problem(self, count: int, total: float, now: float) -> str:
        """Return what is wrong, or an empty text, after ``count`` commits that took ``total`` seconds."""
        start, count_before, total_before = self._start
        if now - start >= 60:
            self._start = now, count, total
            self._problem = self._compare(count - count_before, total - total_before)
        return self._problem

    def _compare(self, count: int, total: float) -> str:
        """Compare the commits of the last minute with the minutes before."""
        if count < _MIN_COMMITS:
            return ""
        before, latest = sorted(self._minutes), total / count
        self._minutes.append(latest)
        if len(before) < _USUAL_MINUTES:
            return ""
        usual = before[len(before) // 2]
        if latest < max(_SLOW_COMMIT, 10 * usual):
            return ""
        return f"A commit takes {latest * 1000:.0f} ms, usually {usual * 1000:.0f} ms."


class DiskHistory:
    """The free disk space in the last hour, once per minute."""

    def __init__(self) -> None:
        self._samples: deque[tuple[float, int]] = deque(maxlen=60)

    def problem(self, free: int | None, now: float) -> str:
        """Return what is wrong, or an empty text. ``free`` is the free space in bytes."""
        if free is None:
            return ""
        if not self._samples or now - self._samples[-1][0] >= 60:
            self._samples.append((now, free))
        if free < _LITTLE_DISK:
            return f"The disk has only {free // 2**20} MiB left."
        start, before = self._samples[0]
        if now - start < _MIN_SPAN or free >= before:
            return ""
        hours = free / (before - free) * (now - start) / 3600
        return f"At the present rate, the disk is full in {hours:.1f} hours." if hours < _DISK_HOURS else ""


class StateMachine:
    """Finds out since when the state machine has applied nothing, although entries wait for it."""

    def __init__(self) -> None:
        self._pending = self._applied = 0
        self._worked_at = 0.0

    def stuck_since(self, pending: int, applied: int, now: float) -> float | None:
        """Return the time, or None if no entry is ``pending``.

        ``applied`` is the last index that Raft handed over. If it grows while the queue does not, or if the
        queue gets shorter, the state machine works.
        """
        grew = applied > self._applied and pending <= self._pending
        if not pending or grew or pending < self._pending:
            self._worked_at = now
        self._pending, self._applied = pending, applied
        return self._worked_at if pending else None


class Trends:
    """All trends of one cluster, as of the last :meth:`update`."""

    def __init__(self) -> None:
        self.log = LogHistory()
        self.leader_changes = 0
        """How often the leader changed in the last 15 minutes."""
        self._voters_at: dict[int, float] = {}
        """When the cluster last had each number of voters."""
        self.dropped = 0
        """How often the observer lately dropped observations."""
        self.store_errors = 0
        """How often the database lately failed."""
        self.stuck_since: float | None = None
        """Since when the state machine has applied nothing. None: it works, or nothing waits for it."""
        self.slow_commits = ""
        self.disk = ""
        """What is wrong with the time of the commits, and with the disk. Empty: nothing."""
        self._leader_changes, self._dropped, self._store_errors = Counter(), Counter(), Counter()
        self._state_machine = StateMachine()
        self._commits = CommitTimes()
        self._disk = DiskHistory()

    @property
    def most_voters(self) -> int:
        """The highest number of voters in the last 15 minutes."""
        return max(self._voters_at, default=0)

    def update(self, state: ClusterState, now: float, sidecar: SidecarStatus) -> None:
        """Add the figures at the observed time ``now``."""
        if not state.isolated:  # all changes that an isolated node missed count as one
            self.leader_changes = self._leader_changes.within(_CHURN, state.node.leader_changes_total, now)
        recent = {count: at for count, at in self._voters_at.items() if now - at < _CHURN}
        self._voters_at = recent | {len(state.members.voters): now}
        self.dropped = self._dropped.within(_DROPPING, state.inputs.dropped, now)
        self.store_errors = self._store_errors.within(_RECENT, sidecar.store_errors, now)
        self.slow_commits = self._commits.problem(*state.node.timers.get(Timer.COMMIT, (0, 0.0)), now)
        self.disk = self._disk.problem(sidecar.free_disk, now)
        status = state.recent_status(now)
        pending, applied = (status.fsm_pending or 0, status.applied_index or 0) if status else (0, 0)
        self.stuck_since = self._state_machine.stuck_since(pending, applied, now)
        self.log.update(state, now)
