"""Whether the node's state machine (FSM) applies the committed entries that wait in its queue."""


class ApplyProgress:
    """Finds out since when the state machine has applied nothing, although entries wait for it."""

    def __init__(self) -> None:
        self.stuck_since: float | None = None
        """When the state machine last made progress, while entries wait for it.

        None: no entry is known to wait.
        """
        self.has_worked = False
        """Whether the state machine has been seen working: its queue was empty, or it made progress.

        This becomes False again whenever the length of the queue is unknown.
        """
        self._last: tuple[int, int] | None = None
        """The queue length and the applied index at the previous update."""
        self._worked_at = 0.0

    def update(self, pending: int | None, applied: int, now: float) -> None:
        """Record the length of the state machine's queue, ``pending``, or None if it is unknown.

        ``applied`` is the last index that Raft has handed to that queue. The state machine works if the queue
        is empty or gets shorter, or if ``applied`` grows while the queue does not.
        """
        if pending is None:
            self.stuck_since, self.has_worked, self._last, self._worked_at = None, False, None, now
            return
        pending_before, applied_before = self._last or (pending, applied)
        keeps_pace = pending == pending_before and applied > applied_before
        works = not pending or pending < pending_before or keeps_pace
        self.has_worked |= works
        self._last = pending, applied
        self._worked_at = now if works else self._worked_at
        self.stuck_since = self._worked_at if pending else None
