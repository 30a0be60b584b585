"""Whether the node's state machine applies the entries that wait for it."""

from __future__ import annotations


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
