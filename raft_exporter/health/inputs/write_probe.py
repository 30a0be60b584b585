"""The results of this sidecar's write probes, reduced to the state that its report carries.

``sources/node_api/write_probe.py`` sends the requests. ``health/history/probed_writes.py`` combines the
states of all sidecars into an answer about the cluster.
"""

from functools import partial
from typing import Final

from raft_exporter.cluster.evidence import WriteProbeState, WriteResult
from raft_exporter.cluster.states import NEVER

INTERVAL: Final = 5.0
"""Seconds between two probes. With 15 s, most pauses of an overloaded leader fall between two probes."""
SLOW_AFTER: Final = 2.0
"""Seconds after which an unanswered probe counts as slow.

A write that is sent during a short pause often succeeds before its timeout. Without this limit, such pauses
would go unnoticed.
"""
FAILED_AFTER: Final = 5.0
"""Seconds after which a probe counts as failed, even if it succeeds later. Clients have given up by then."""
BRIEF_REFUSAL: Final = 10.0
"""Seconds for which a server can reject the probe's token before the token counts as invalid.

Some servers reject valid tokens while they take over as leader.
"""


class WriteProbeLog:
    """Remembers since when the writes through this sidecar's server have worked, or have failed.

    Call :meth:`sent` and :meth:`answered` for each probe, with the present time.
    """

    def __init__(self) -> None:
        self._result = WriteResult.CANT_TELL
        self._sent_at: float | None = None
        """When the probe that has no answer yet was sent. None between two probes."""
        self._worked_at = NEVER
        self._working_since: float | None = None
        """Since when all probes have worked, and none of them was slow."""
        self._failing_since: float | None = None
        """When the first failed probe after the last success was sent."""
        self._refused_since: float | None = None
        """Since when each probe has ended with "can't tell", as when the server rejects the token."""
        self._is_received = True
        """Whether a running, unsealed server has received the last probe."""
        self._took: float | None = None
        """The seconds that the last probe which worked has needed."""
        self._late: float | None = None
        """The seconds of the last probe, if it has succeeded after more than ``FAILED_AFTER``."""

    def sent(self, now: float) -> None:
        """Record the start of a probe."""
        self._sent_at = now

    def answered(self, result: WriteResult, now: float, *, is_received: bool = True) -> None:
        """Record the result of the probe that was sent last.

        ``is_received`` is false if the probe failed without reaching a running, unsealed server. When a
        server receives the probes again, a new series of failures begins. For example, a server was down for
        an hour, and has no leader for 3 s after its start. That is no outage of an hour.

        A success after more than ``FAILED_AFTER`` counts as a failure.

        If the server rejects the probe's token, the probe can't tell whether writes work. A rejection that is
        shorter than ``BRIEF_REFUSAL`` does not interrupt a series of failures. For example, probes fail for
        20 s, a new leader rejects the token for 5 s, and probes fail again. They have then been failing for
        25 s.
        """
        sent_at = now if self._sent_at is None else self._sent_at
        if self.is_refused(now) or (is_received and not self._is_received):
            self._failing_since = None
        self._late = None
        if result is WriteResult.WORKED and now - sent_at > FAILED_AFTER:
            result, self._late = WriteResult.FAILED, now - sent_at
        self._result, self._sent_at, self._is_received = result, None, is_received
        if result is WriteResult.WORKED:
            if self._working_since is None or now - sent_at >= SLOW_AFTER:
                self._working_since = now
            self._worked_at, self._failing_since, self._refused_since = now, None, None
            self._took = now - sent_at
        elif result is WriteResult.FAILED:
            self._working_since = self._refused_since = None
            if self._failing_since is None:
                self._failing_since = sent_at
        else:
            self._working_since = None
            if self._refused_since is None:
                self._refused_since = now

    def missed(self) -> None:
        """Record that the sidecar was paused.

        Writes may have failed meanwhile, so the run of successes ends.
        """
        self._working_since = None

    def is_refused(self, now: float) -> bool:
        """Return whether all probes have had the result "can't tell" for ``BRIEF_REFUSAL`` or longer.

        A probe has that result if the server rejects its token, for example. A new leader can do so briefly.
        """
        return self._refused_since is not None and now - self._refused_since >= BRIEF_REFUSAL

    def state(self, now: float) -> WriteProbeState:
        """Return the state at the time ``now``. A probe without an answer counts as soon as it is slow."""
        worked = None if self._worked_at == NEVER else now - self._worked_at
        state = partial(WriteProbeState, worked=worked, took=self._took)
        waited = 0.0 if self._sent_at is None else now - self._sent_at
        if self._result is WriteResult.FAILED and self._failing_since is not None:
            # If the next probe waits twice as long, writes may have stopped altogether.
            late = self._late if self._late and waited < 2 * self._late else None
            lasted = now - self._failing_since
            return state(WriteResult.FAILED, lasted, is_received=self._is_received, late=late)
        if waited >= SLOW_AFTER:
            return state(WriteResult.FAILED, waited, is_only_slow=waited < FAILED_AFTER)
        if self._working_since is not None:
            return state(WriteResult.WORKED, now - self._working_since)
        return state(WriteResult.CANT_TELL)
