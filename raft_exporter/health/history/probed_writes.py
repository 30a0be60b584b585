"""Counts the write probes of all sidecars. The result is the measurement in the record of writes.

Each sidecar probes only its own server, and reports the result. This module decides which of those results
speak for the cluster, and whether they are enough to show an outage.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

from msgspec import Struct

from raft_exporter.cluster.evidence import WriteProbeState, WriteResult
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS, Limits
from raft_exporter.health.inputs.write_probe import INTERVAL

_QUICK: Final = 1.0
"""Seconds within which a write counts for ``quick_at``. Between distant regions, it needs up to 0.7 s."""


class ProbedWrites(Struct, frozen=True):
    """What the write probes show at one moment.

    Times are seconds of the sidecar's monotonic clock. By default, no probe runs.
    """

    is_on: bool = False
    """At least one sidecar has the write probe turned on, even if its result is "can't tell"."""
    can_tell: bool = False
    """At least one probe that speaks for the cluster works, fails or is slow."""
    failing_since: float | None = None
    """Since when the probes through most voters fail."""
    interrupted_since: float | None = None
    """Since when the probes through most voters fail, or have waited for over 2 s."""
    suspected_since: float | None = None
    """Since when probes fail and none works, while the reports that could confirm or refute that are missing.

    For example, the cluster has only one sidecar. Its server may be the only one that fails.
    """
    none_works_since: float | None = None
    """Since when no probe works, and at least one fails or is slow, even if no server receives it."""
    is_leaderless: bool = False
    """A server says that it has no leader, no sidecar sees one, and no probe works."""
    worked: tuple[float, float] | None = None
    """Two times about the probes that work at present, or None if no probe works.

    The first is the earliest time since which one of them has been working. The second is the time of the
    latest successful write.
    """
    quick_at: float = NEVER
    """The latest quick success among the probes that work at present. ``NEVER`` if all of them were slow."""
    proven_at: float = NEVER
    """The latest time at or after which the probes through most voters have worked, each twice in a row."""
    latency: float | None = None
    """The seconds that a write takes through the median voter. None if no probe has measured that."""
    are_slow: bool = False
    """Writes are slow for the whole cluster, and not only through one server or a distant follower."""
    late: float | None = None
    """The median seconds of the failing probes, if most of them do succeed, but after more than 5 s."""

    @property
    def fail(self) -> bool:
        """Whether the probes through most voters fail."""
        return self.failing_since is not None

    @property
    def work(self) -> bool:
        """Whether a probe works, and the others show no interruption."""
        return self.worked is not None and self.interrupted_since is None

    @property
    def lack_quick_write(self) -> bool:
        """Whether the probes have results, but show an interruption, or no write within a second."""
        return self.interrupted_since is not None or (self.worked is not None and self.quick_at == NEVER)

    @property
    def struggle(self) -> bool:
        """Whether writes are slow for the whole cluster, may be failing, or no probe shows a quick one."""
        return self.are_slow or self.lack_quick_write or self.suspected_since is not None


class VoterProbe(NamedTuple):
    """The state of the write probe through one voter, with times of this sidecar's clock in place of ages.

    ``since`` is when the present result began, ``worked_at`` is the last success, and ``leads`` is whether
    that voter is the leader.
    """

    state: WriteProbeState
    since: float
    worked_at: float | None
    leads: bool
    is_out: bool
    """The voter's server is sealed or isolated, or its API does not answer. That explains a failed probe."""
    refuses_clients: bool
    """New connections to the voter's server fail, so the probe works only over its open connection."""

    @classmethod
    def of(
        cls, state: WriteProbeState, at: float, *, leads: bool, is_out: bool, refuses_clients: bool = False
    ) -> VoterProbe:
        """Return the probe that had this state at the time ``at``."""
        worked_at = None if state.worked is None else at - state.worked
        return cls(state, at - state.lasted, worked_at, leads, is_out, refuses_clients)

    @property
    def has_worked_twice(self) -> bool:
        """Whether the present run of successes has more than one probe."""
        return (self.worked_at or self.since) - self.since >= INTERVAL / 2

    @property
    def latency(self) -> float | None:
        """The seconds of the last write, or of a slow one that still waits. None if the probe has failed."""
        state = self.state
        if state.is_only_slow:
            return max(state.lasted, state.took or 0.0)
        return state.took if state.result is WriteResult.WORKED else None


def counted(
    reported: Sequence[VoterProbe | None],
    voters: int,
    *,
    is_leaderless: bool = False,
    limits: Limits = DEFAULT_LIMITS,
) -> ProbedWrites:
    """Combine the write probes of the voters into one result for the cluster.

    ``reported`` has one item for each voter whose sidecar reports, and None if that sidecar has no probe.
    ``voters`` is the number of all voters. ``is_leaderless`` is whether a server says that it has no leader,
    and no sidecar sees one.

    A sidecar abstains if it has no probe, or if its probe proves nothing about writes. The majority is
    counted without the sidecars that abstain. So if only two of five sidecars have the probe, their failures
    are enough.

    A sidecar that sends no report does not abstain, because it may belong to a working majority from which
    this sidecar is cut off.
    """
    probes = [probe for probe in reported if probe is not None]
    if not probes:
        return ProbedWrites()
    working = [probe for probe in probes if probe.state.result is WriteResult.WORKED]
    unsuccessful = [probe for probe in probes if probe.state.result is WriteResult.FAILED]
    troubled = [probe for probe in unsuccessful if _speaks_for_cluster(probe, any_works=bool(working))]
    failing = [probe for probe in troubled if probe.state.has_failed]
    silent = voters - len(reported)
    count = _Count(voters, len(working) + len(troubled) + silent, is_leaderless and not working)
    failing_since = count.since_most(failing)
    unexplained = [probe for probe in failing if not probe.is_out]
    is_suspected = bool(unexplained and silent) and not working and failing_since is None
    successes = [(probe.worked_at or probe.since, probe.state.took or 0.0) for probe in working]
    timed = [(probe.latency, probe.leads) for probe in (*working, *troubled) if probe.latency is not None]
    late = sorted(probe.state.late for probe in failing if probe.state.late)
    return ProbedWrites(
        is_on=True,
        can_tell=bool(working or troubled),
        failing_since=failing_since,
        interrupted_since=count.since_most(troubled),
        suspected_since=_start(unexplained) if is_suspected else None,
        none_works_since=_start(unsuccessful) if unsuccessful and not working else None,
        is_leaderless=count.is_leaderless,
        worked=(min(probe.since for probe in working), max(successes)[0]) if working else None,
        quick_at=max((at for at, took in successes if took <= _QUICK), default=NEVER),
        proven_at=_proven_at(working, voters),
        latency=_median(timed) if timed else None,
        are_slow=bool(timed) and _are_slow(timed, limits),
        late=late[len(late) // 2] if 2 * len(late) > len(failing) else None,
    )


def _proven_at(working: Sequence[VoterProbe], voters: int) -> float:
    """Return the value of ``ProbedWrites.proven_at``.

    Sidecars without a probe count against it. For example, the leader's own probe works even if no other
    server can forward a write. So do the servers that a new client can't reach.
    """
    usable = (probe for probe in working if not probe.refuses_clients)
    times = (probe.worked_at for probe in usable if probe.worked_at and probe.has_worked_twice)
    newest_first = sorted(times, reverse=True)[majority(voters) - 1 :]
    return newest_first[0] if newest_first else NEVER


def _median(timed: Sequence[tuple[float, bool]]) -> float:
    return sorted(timed)[len(timed) // 2][0]


def _are_slow(timed: Sequence[tuple[float, bool]], limits: Limits) -> bool:
    """Return whether writes are slow. Each item has a probe's latency, and whether its server leads.

    The leader's probe and the median probe must both be slow. The median alone would blame a healthy cluster
    that spans regions, and the leader's probe alone a fault of that sidecar. The fastest probe is no better
    measure: if a disk pauses for 1.5 s at a time, one of three probes is often lucky.

    Without the leader's probe, all others must be slow, even for a distant follower.
    """
    of_leader = [latency for latency, leads in timed if leads]
    if of_leader:
        return min(*of_leader, _median(timed)) > limits.slow_write
    return min(timed)[0] > limits.slow_forwarded_write


def _speaks_for_cluster(failed: VoterProbe, *, any_works: bool) -> bool:
    """Return whether a failed probe is evidence about the cluster, and not only about its own server.

    A running, unsealed server must have received the probe. If the server's API does not answer at all, that
    is uncertain: the server may hang with the others, or a firewall may drop the sidecar's requests. Such a
    probe counts only while no other probe works.
    """
    return failed.state.is_received and not (failed.is_out and any_works)


class _Count(NamedTuple):
    """Decides how many failed probes show an outage. ``voting`` are the ``voters`` that do not abstain."""

    voters: int
    voting: int
    is_leaderless: bool

    def since_most(self, failing: Sequence[VoterProbe]) -> float | None:
        """Return when the outage began that the ``failing`` probes show. None if too few of them fail.

        The probes that have failed for longest count first.
        """
        oldest_first = sorted(failing, key=lambda probe: probe.since)
        for count in range(1, len(failing) + 1):
            if self._are_most(oldest_first[:count]):
                return _start(oldest_first[:count])
        return None

    def _are_most(self, failing: Sequence[VoterProbe]) -> bool:
        """Return whether these failures show that the cluster takes no writes."""
        if len(failing) >= majority(self.voters):
            return True
        if self.is_leaderless:
            return len(failing) >= majority(self.voting)  # the missing leader explains them all
        unexplained = [probe for probe in failing if not probe.is_out]
        if len(unexplained) == 1 and not unexplained[0].leads:
            return False  # one follower may just be unable to forward its requests
        return len(unexplained) >= majority(self.voting)


def _start(failing: Sequence[VoterProbe]) -> float:
    """Return when these probes began to fail together.

    Take the last time at which any of these probes still worked. The result is the first failure after that
    time. For example, the probe through n3 has failed since 11:00, and the one through n2 worked until 12:00.
    The result is then the first failure through n2, just after 12:00.
    """
    last_good = max(probe.since if probe.worked_at is None else probe.worked_at for probe in failing)
    return min((probe.since for probe in failing if probe.since >= last_good), default=last_good)
