"""Whether writes work at one moment. This is one entry of the record of writes in ``write_record.py``.

An entry has two parts. The measurement comes from the write probes. The inference comes from all other
evidence, such as leaders, logs and ports. :meth:`Writes.of` is the only place that weighs the two.
"""

from enum import StrEnum
from math import inf
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.history.probed_writes import ProbedWrites
from raft_exporter.health.inputs.write_probe import SLOW_AFTER

RECENT_COMMIT: Final = 15.0
"""Seconds for which a commit shows that writes work. Some sources report commits only every 10 s."""
_REPORTED_WITHIN: Final = 20.0
"""Seconds by which the sign of a commit can be late. The metrics that need no token can be that old."""
_RELOAD_NOTICED: Final = 5.0
"""Seconds until all sidecars know that a server has loaded a valid certificate."""


class WriteState(StrEnum):
    """What happens to a write that a client sends. The state applies to most servers, not to each one."""

    GOOD = "good"
    SLOW = "slow"
    """Writes work, but take over half a second, even if they are sent to the leader."""
    BLOCKED = "blocked"
    """Writes fail, or take over 5 s."""
    UNKNOWN = "unknown"


class Inference(Struct, frozen=True, kw_only=True):
    """What the sidecars conclude about writes without the write probes.

    Times are seconds of the sidecar's monotonic clock.
    """

    work: bool | None = None
    """Whether writes work. None if the evidence is not enough.

    While writes are blocked, the restart advice allows some restarts that it otherwise forbids. That part of
    the advice reads this field, because a failing write probe alone must not allow a restart.
    """
    is_alone: bool = False
    """Whether this sidecar finds no working majority, and too few other sidecars report to confirm that."""
    suspects_outage: bool = False
    """Whether this sidecar is alone, and has found a problem that would block writes."""
    outage_since: float | None = None
    """The start of the oldest problem that shows an outage, whether it is agreed or only suspected."""
    doubted_since: float = inf
    """The earliest time at which writes may have stopped, according to a firing or pending problem.

    An outage is detected with a delay, so the entries since then may wrongly say that writes worked.
    """
    blocked_until: float | None = None
    """Until when it is proven that writes were blocked. None without such proof.

    That is some seconds ago, because a problem keeps firing for a moment after its fault has ended.
    """
    has_proof_of_work: bool = False
    """Whether writes work, and the sidecar would notice if the leader hung."""
    claimed_at: float = inf
    """When the newest problem began that would block writes, pending or not. Infinite without one."""
    spared_since: float | None = None
    """Since when new connections to the leader fail, if requests still reach it over the open ones."""
    refutes_lost_quorum: bool = False
    """Whether entries are committed, although too few voters answer. See ``verdict/quorum_proof.py``."""
    is_blind: bool = False
    """Whether the sidecars would miss a leader that hangs: its sidecar is gone, or the token is rejected."""
    committed_at: float = NEVER
    """The last sign of a commit that this sidecar's node has given."""
    expired_since: float | None = None
    """Since when most servers present an expired certificate, so that no new client can write."""

    def has_recent_commit(self, now: float) -> bool:
        """Return whether this sidecar's node has just shown a commit."""
        return now - self.committed_at < RECENT_COMMIT


class Writes(Struct, frozen=True, kw_only=True):
    """Whether writes work at the time ``at``, with the measurement and the inference that show it."""

    at: float = NEVER
    state: WriteState = WriteState.UNKNOWN
    probes: ProbedWrites = ProbedWrites()
    inference: Inference = Inference()
    may_stop: bool = False
    """Whether writes work, although a problem is open that usually blocks them.

    For example, a new firewall spares the open connections. The problem still pages.
    """

    @classmethod
    def of(cls, at: float, probes: ProbedWrites, inference: Inference, *, has_just_failed: bool) -> Writes:
        """Weigh the measurement against the inference.

        The probes refute an inferred outage only if they have worked again since its problem began. A success
        from just before a crash would soften a true page. A problem dates its start only to about 2 s, so the
        success must be that much later. The entry then keeps the inference as unknown.

        ``has_just_failed`` is whether the probes have lately measured an outage. Slow successes then prove no
        repair. For example, if writes take about 5 s, a few of them are in time now and then.
        """
        if inference.expired_since is not None:
            return cls._without_new_clients(at, probes, inference, inference.expired_since)
        may_fail_again = has_just_failed and probes.lack_quick_write
        if probes.work and probes.proven_at > inference.claimed_at + SLOW_AFTER and not may_fail_again:
            state = WriteState.SLOW if probes.are_slow else WriteState.GOOD
            return cls(at=at, state=state, probes=probes, may_stop=True)
        is_unproven = not probes.work and not inference.has_recent_commit(at)
        if inference.work and inference.is_blind and is_unproven:
            # Writes may have stopped just after the last commit, even before that commit was reported.
            doubted_since = min(inference.doubted_since, at - RECENT_COMMIT - _REPORTED_WITHIN)
            inference = replace(inference, work=None, has_proof_of_work=False, doubted_since=doubted_since)
        if probes.fail or inference.work is False:
            state = WriteState.BLOCKED
        elif inference.work is None or probes.suspected_since is not None or may_fail_again:
            state = WriteState.UNKNOWN
        elif probes.are_slow:
            state = WriteState.SLOW
        else:
            state = WriteState.GOOD
        if inference.spared_since is not None and state in {WriteState.GOOD, WriteState.SLOW}:
            # The restart advice reads the inference. Behind a firewall, a working voter can look dead.
            return cls(
                at=at, state=state, probes=probes, inference=replace(inference, work=None), may_stop=True
            )
        return cls(at=at, state=state, probes=probes, inference=inference)

    @classmethod
    def _without_new_clients(
        cls, at: float, probes: ProbedWrites, inference: Inference, since: float
    ) -> Writes:
        """Return the entry while new connections to most servers fail.

        The failed tests of new connections are the measurement. A probe that works over its open connection
        shows nothing about a new client.
        """
        if not probes.fail:
            probes = ProbedWrites(
                is_on=probes.is_on, can_tell=probes.can_tell, failing_since=since, interrupted_since=since
            )
        inference = replace(
            inference,
            work=False if inference.work is False else None,
            has_proof_of_work=False,
            blocked_until=at - _RELOAD_NOTICED,
        )
        return cls(at=at, state=WriteState.BLOCKED, probes=probes, inference=inference)

    @property
    def work(self) -> bool | None:
        """Whether new clients can write through most servers, even if slowly. None if that is unknown."""
        return None if self.state is WriteState.UNKNOWN else self.state is not WriteState.BLOCKED

    @property
    def refutes_lost_quorum(self) -> bool:
        """Whether writes commit through at least one server, although a problem suggests that they can't."""
        return self.may_stop or self.inference.refutes_lost_quorum

    @property
    def latency(self) -> float | None:
        """The seconds that a write takes at present. None unless writes work, and a probe measures them."""
        return self.probes.latency if self.work else None

    @property
    def are_suspected_blocked(self) -> bool:
        """Whether this sidecar sees an outage, but lacks the reports that would confirm it.

        Prometheus then decides, because it also scrapes the other sidecars.
        """
        if self.inference.is_alone:
            return self.inference.suspects_outage
        return self.probes.suspected_since is not None
