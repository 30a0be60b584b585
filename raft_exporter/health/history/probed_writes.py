"""Whether writes work, according to the write probes of all sidecars.

Each sidecar probes only its own server, and reports the result. This module counts those results. The
verdict, the page about a leader that serves no writes, and the window of interruptions all use that count.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from msgspec import Struct

from raft_exporter.cluster.evidence import WriteProbeState, WriteResult
from raft_exporter.cluster.quorum import majority


class ProbedWrites(Struct, frozen=True):
    """What the write probes show at one moment.

    Times are seconds of the sidecar's monotonic clock. By default, no probe runs.
    """

    is_on: bool = False
    """At least one sidecar has the write probe turned on, even if its result is "can't tell"."""
    work: bool = False
    """More probes work than fail or are slow."""
    failing_since: float | None = None
    """Since when the probes through most voters fail."""
    interrupted_since: float | None = None
    """Since when the probes through most voters fail or are slow."""
    none_works_since: float | None = None
    """Since when at least one probe fails or is slow, while no probe through any other voter works."""
    worked: tuple[float, float] | None = None
    """Two times about the probes that work at present, or None if no probe works.

    The first is the earliest time since which one of them has been working. The second is the time of the
    latest successful write.
    """

    @property
    def fail(self) -> bool:
        """Whether the probes through most voters fail."""
        return self.failing_since is not None

    @property
    def can_tell(self) -> bool:
        """Whether any probe works, fails or is slow."""
        return self.worked is not None or self.none_works_since is not None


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
    """The voter's server is down, sealed or isolated. So its failed probe says nothing about the cluster."""

    @classmethod
    def of(cls, state: WriteProbeState, at: float, *, leads: bool, is_out: bool) -> VoterProbe:
        """Return the probe that had this state at the time ``at``."""
        worked_at = None if state.worked is None else at - state.worked
        return cls(state, at - state.lasted, worked_at, leads, is_out)


def counted(reported: Sequence[VoterProbe | None], voters: int) -> ProbedWrites:
    """Combine the write probes of the voters into one result for the cluster.

    ``reported`` has one item for each voter whose sidecar reports, and None if that sidecar has no probe.
    ``voters`` is the number of all voters.
    """
    probes = [probe for probe in reported if probe is not None]
    if not probes:
        return ProbedWrites()
    working = [probe for probe in probes if probe.state.result is WriteResult.WORKED]
    troubled = [probe for probe in probes if probe.state.result is WriteResult.FAILED]
    failing = [probe for probe in troubled if probe.state.has_failed]
    abstentions = len(reported) - len(working) - len(troubled)
    last_success = max((probe.worked_at or probe.since for probe in working), default=None)
    return ProbedWrites(
        is_on=True,
        work=len(working) > len(troubled),
        failing_since=_since_most(failing, voters, abstentions),
        interrupted_since=_since_most(troubled, voters, abstentions),
        none_works_since=_start(troubled) if troubled and not working else None,
        worked=None if last_success is None else (min(probe.since for probe in working), last_success),
    )


def _since_most(failing: Sequence[VoterProbe], voters: int, abstentions: int) -> float | None:
    """Return when the outage began that the ``failing`` probes show. None if too few of them fail.

    :func:`_are_most` decides how many failing probes show an outage. The probes that have failed for longest
    count first.
    """
    oldest_first = sorted(failing, key=lambda probe: probe.since)
    for count in range(1, len(failing) + 1):
        if _are_most(oldest_first[:count], voters, abstentions):
            return _start(oldest_first[:count])
    return None


def _are_most(failing: Sequence[VoterProbe], voters: int, abstentions: int) -> bool:
    """Return whether these failures show that the cluster takes no writes.

    A sidecar abstains if it has no probe, or if its probe proves nothing about writes. The majority is
    counted without the sidecars that abstain. So if only two of five sidecars have the probe, their failures
    are enough.

    A sidecar that sends no report does not abstain, because it may belong to a working majority from which
    this sidecar is cut off.
    """
    if len(failing) >= majority(voters):
        return True
    unexplained = [probe for probe in failing if not probe.is_out]
    if len(unexplained) == 1 and not unexplained[0].leads:
        return False  # one follower may just be unable to forward its requests
    return bool(unexplained) and len(unexplained) >= majority(voters - abstentions)


def _start(failing: Sequence[VoterProbe]) -> float:
    """Return when these probes began to fail together.

    Take the last time at which any of these probes still worked. The result is the first failure after that
    time. For example, the probe through n3 has failed since 11:00, and the one through n2 worked until 12:00.
    The result is then the first failure through n2, just after 12:00.
    """
    last_good = max(probe.since if probe.worked_at is None else probe.worked_at for probe in failing)
    return min((probe.since for probe in failing if probe.since >= last_good), default=last_good)
