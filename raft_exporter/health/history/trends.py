"""How figures of the node change over time. The health checks use this."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Sign, Timer
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.history.departures import Departures
from raft_exporter.health.history.elections import Elections
from raft_exporter.health.history.log_lag import LogHistory
from raft_exporter.health.inputs.certificates import Certificate, CertificateHistory
from raft_exporter.health.inputs.profile import GO_SERVICE, Profile

SEALED_FAILURES: Final = frozenset({"sealed", "not_initialized", "removed"})
"""The reasons for a failed request to a sealed server. A new or removed server is sealed, too."""

CLOCK_DIFFERENCE: Final = 10.0
"""Seconds of difference from which the clocks of two hosts are out of sync."""

_SLOW_COMMIT: Final = 0.1
"""Seconds. A commit that takes less is never slow."""

_ALWAYS_SLOW: Final = 0.5
"""Seconds. A healthy cluster commits faster, also across continents."""

_MIN_COMMITS: Final = 5
_COMMIT_SPAN: Final = 15.0
"""A mean time covers at least this many commits and seconds, and at most a minute."""
_USUAL_SPANS: Final = 20
"""The number of mean times for a leader's own baseline. With fewer, that of earlier leaders applies."""

_SETTLED_VOTERS: Final = 3600.0
"""Seconds after which more than three voters are the usual size. Replacing hosts adds voters briefly."""
_REMEMBERED_VOTERS: Final = 86_400.0
"""Seconds after which a smaller cluster is accepted, if it has the size that the servers expect."""
FAULT_TOLERANT_VOTERS: Final = 3
"""The smallest number of voters that tolerates a failure."""

_LITTLE_DISK: Final = 256 * 2**20
_DISK_HOURS: Final = 12.0
"""Bytes and hours until the disk is full, below which this is a problem."""

_FEWEST_SAMPLES: Final = 11
"""The rate at which the disk fills up is known after ten minutes."""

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
    data_bytes: Mapping[str, int] = {}
    """The size of each part of the node's Raft data."""
    api_certificate: Certificate | None = None
    api_sign: Sign | None = None
    """What the node's API shows about a fault of the server."""
    unix_time: float = 0.0
    node_error: str = ""
    """Why the API of the node does not report its state, or an empty text."""
    refused_token: str = ""
    """What the system answers if it refuses the token of the sidecar."""
    token_ends_in: float | None = None
    """Seconds until the token of the sidecar ends, if that is soon and it can't be renewed."""
    advice: Mapping[str, str] = {}
    """How to meet a need on the system of the node, by its name, if that is not the usual way."""
    server_dir: str = ""
    """The directory with the folder ``raft`` of the node, if it is known."""
    data_owner: str = ""
    """The user who owns that folder."""
    profile: Profile = GO_SERVICE
    auto_unseal: bool | None = None
    """Whether the server unseals itself when it starts. None if that is unknown."""
    host: str = ""
    """The name of this host."""
    api_may_wait: bool = False
    """The endpoint of the node can wait for other members before it answers."""
    node_failure: str = ""
    """The kind of ``node_error``, such as ``sealed``."""
    clocks: Mapping[str, float] = {}
    """By how many seconds the clock of each member's sidecar is ahead."""
    booted_at: float = 0.0
    """The Unix time at which this host booted, or 0."""
    uses_reports: bool = True
    """False if the configuration turns the reports off."""
    test_alert: bool = False
    """An operator tests alert delivery."""
    disabled: frozenset[str] = frozenset()
    """The names of the checks that the configuration turns off."""

    @property
    def is_sealed(self) -> bool:
        """Whether the server answers that it is sealed."""
        return self.node_failure in SEALED_FAILURES


class Growth:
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
    """The mean times of the commits in the last hour in which this node led, without the slow ones."""

    def __init__(self) -> None:
        self._means: deque[float] = deque(maxlen=round(3600 / _COMMIT_SPAN))
        self._start = (0.0, 0, 0.0)
        self._problem = ""
        self.usual: float | None = None
        """Their median in seconds."""

    def problem(self, count: int, total: float, now: float, before: float | None = None) -> str:
        """Return what is wrong, or an empty text, after ``count`` commits that took ``total`` seconds.

        ``before`` is the usual time of the earlier leaders.
        """
        start, count_before, total_before = self._start
        new = count - count_before
        if new >= _MIN_COMMITS and now - start >= _COMMIT_SPAN:
            self._problem = self._compare((total - total_before) / new, before)
        elif now - start >= 60:
            self._problem = ""
        else:
            return self._problem
        self._start = now, count, total
        return self._problem

    def _compare(self, latest: float, before: float | None) -> str:
        is_known = len(self._means) >= _USUAL_SPANS
        usual = self.usual if is_known else before
        took = f"A commit takes {latest * 1000:.0f} ms"
        if usual is not None and latest >= max(_SLOW_COMMIT, 10 * usual):
            return f"{took}, {'usually' if is_known else 'with an earlier leader'} {usual * 1000:.0f} ms."
        if latest >= _ALWAYS_SLOW:
            return f"{took}."
        self._means.append(latest)
        self.usual = sorted(self._means)[len(self._means) // 2]
        return ""


class VoterCounts:
    """How many voters the cluster has had."""

    def __init__(self) -> None:
        self.usual = 0
        """The highest lasting number of voters. Time alone does not lower it."""
        self._seen_at: dict[int, float] = {}
        """When the cluster last had each number."""
        self._present, self._present_since = 0, 0.0

    def update(self, voters: int, now: float, expected: int | None = None) -> None:
        """Add the present number of voters. ``expected`` is that of the setting or of the servers."""
        if voters != self._present:
            self._present, self._present_since = voters, now
        self._seen_at[voters] = now
        lasted = now - self._present_since
        if voters == expected and lasted >= _REMEMBERED_VOTERS:
            self.usual = voters
        elif lasted >= _SETTLED_VOTERS:
            self.usual = max(self.usual, voters)
        else:  # voters beyond the third may be there only while hosts are replaced
            self.usual = max(self.usual, min(voters, FAULT_TOLERANT_VOTERS))

    def most(self, now: float) -> int:
        """Return the highest number in the last 15 minutes."""
        return max((count for count, at in self._seen_at.items() if now - at < _CHURN), default=0)


class DiskHistory:
    """The free disk space in the last hour, once per minute."""

    def __init__(self) -> None:
        self._samples: deque[tuple[float, int]] = deque(maxlen=60)
        self._rate = 0.0
        """The bytes per second by which it shrinks."""

    def problem(self, free: int | None, now: float) -> str:
        """Return what is wrong, or an empty text. ``free`` is the free space in bytes."""
        if free is None:
            return ""
        if not self._samples or now - self._samples[-1][0] >= 60:
            self._samples.append((now, free))
            samples = list(self._samples)
            self._rate = max(_steady_rate(samples), _steady_rate(samples[-_FEWEST_SAMPLES:]))
        if free < _LITTLE_DISK:
            return f"Only {free // 2**20} MiB are left."
        if free >= self._rate * _DISK_HOURS * 3600:
            return ""
        return f"At the current rate, the disk will be full in {free / self._rate / 3600:.1f} hours."


def _steady_rate(samples: Sequence[tuple[float, int]]) -> float:
    """Return the bytes per second in the slowest third of the time, so that one large file does not count."""
    if len(samples) < _FEWEST_SAMPLES:
        return 0.0
    bounds = (samples[(len(samples) - 1) * third // 3] for third in range(4))
    return min((before - after) / (end - start) for (start, before), (end, after) in pairwise(bounds))


class ApplyProgress:
    """Finds out since when the state machine has applied nothing, although entries wait for it."""

    def __init__(self) -> None:
        self.stuck_since: float | None = None
        """None: no entry is known to wait."""
        self.has_worked = False
        """Whether it has been seen to work since its source was last missing."""
        self._last: tuple[int, int] | None = None
        """The entries that waited, and the applied index."""
        self._worked_at = 0.0

    def update(self, pending: int | None, applied: int, now: float) -> None:
        """Add the number of entries that are ``pending``, or None if it is unknown.

        ``applied`` is the last index that Raft handed over. If it grows while the queue does not, or if the
        queue gets shorter, the state machine works.
        """
        if pending is None:
            self.stuck_since, self.has_worked, self._last, self._worked_at = None, False, None, now
            return
        pending_before, applied_before = self._last or (pending, applied)
        works = (
            not pending
            or pending < pending_before
            or (pending == pending_before and applied > applied_before)
        )
        self.has_worked |= works
        self._last = pending, applied
        self._worked_at = now if works else self._worked_at
        self.stuck_since = self._worked_at if pending else None


class Trends:
    """All trends of one cluster, as of the last :meth:`update`."""

    def __init__(self) -> None:
        self.log = LogHistory()
        self.leader_changes = 0
        """How often the leader changed in the last 15 minutes."""
        self.elections = Elections()
        self.voters = VoterCounts()
        self.departures = Departures()
        self.dropped = 0
        """How often the observer lately dropped observations."""
        self.store_errors = 0
        """How often the database lately failed."""
        self.state_machine = ApplyProgress()
        self.slow_commits = ""
        self.disk = ""
        """What is wrong with the time of the commits, and with the disk. Empty: nothing."""
        self._leader_changes, self._dropped, self._store_errors = Growth(), Growth(), Growth()
        self._commits = CommitTimes()
        self._disk = DiskHistory()
        self.certificate_change: Sign | None = None
        """What is new about the certificate of the node since it last had a leader."""
        self._certificates = CertificateHistory()

    @property
    def usual_commit(self) -> float | None:
        """The usual seconds of a commit while this node leads. None if it has not led."""
        return self._commits.usual

    def update(self, state: ClusterState, now: float, sidecar: SidecarStatus) -> None:
        """Add the figures at the observed time ``now``."""
        if not state.isolated:  # all changes that an isolated node missed count as one
            self.leader_changes = self._leader_changes.within(_CHURN, state.node.leader_changes_total, now)
        expected_voters = sidecar.expected_voters or state.node.opinion.expected_voters
        self.voters.update(len(state.members.voters), now, expected_voters)
        self.dropped = self._dropped.within(_DROPPING, state.inputs.dropped, now)
        self.store_errors = self._store_errors.within(_RECENT, sidecar.store_errors, now)
        reported = (received.report.commit_seconds for received in state.reports.latest().values())
        before = max((seconds for seconds in reported if seconds is not None), default=None)
        self.slow_commits = self._commits.problem(*state.node.timers.get(Timer.COMMIT, (0, 0.0)), now, before)
        self.disk = self._disk.problem(sidecar.free_disk, now)
        status = state.recent_status(now)
        pending, applied = (status.fsm_pending, status.applied_index or 0) if status else (None, 0)
        self.state_machine.update(pending, applied, now)
        if sidecar.profile.raft_uses_api_certificate:
            has_leader = status is not None and state.node.has_leader
            self.certificate_change = self._certificates.change(
                sidecar.api_certificate, has_leader=has_leader
            )
        self.elections.update(state, now)
        self.departures.update(state, now)
        self.log.update(state, now)
