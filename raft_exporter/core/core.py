"""Connects the layers for one sidecar."""

from typing import NamedTuple

from raft_exporter.core.alerts import Labels
from raft_exporter.core.local_faults import local_faults
from raft_exporter.core.log import Author, Log, Streams
from raft_exporter.core.observer import observe
from raft_exporter.core.past import Past
from raft_exporter.core.series import ExportedAlert, next_series
from raft_exporter.core.story import Second, Story
from raft_exporter.health.checks.check import CheckInput


class Copy(NamedTuple):
    """A sidecar's log at the time ``now`` of its clock, for another sidecar or for the database."""

    node: str
    now: float
    streams: Streams


class Core:
    """The log of one sidecar, and what follows from it.

    ``number`` is random, and tells this process from earlier ones. Times are seconds of a monotonic clock
    that goes on during a pause.
    """

    def __init__(self, number: int) -> None:
        self.second = Second(Past(0, 0))
        self.series: dict[Labels, ExportedAlert] = {}
        self._number, self._node = number, ""
        self._log, self._story = Log(), Story()

    def copy(self, now: float) -> Copy:
        """Return the log."""
        return Copy(self._node, now, dict(self._log.streams))

    def receive(self, copy: Copy, age: float, now: float, *, is_trusted: bool) -> None:
        """Take a log that is ``age`` seconds old.

        The observations that it passes on count only if it ``is_trusted``: it comes from the database, or
        from a sidecar that has the shared secret.
        """
        streams = {key: each for key, each in copy.streams.items() if is_trusted or key.node == copy.node}
        self._log.merge(streams, now - age - copy.now)

    def update(self, inputs: CheckInput, now: float) -> None:
        """Add what this sidecar sees at present, and draw the conclusions."""
        state, log = inputs.state, self._log
        self._node = own = state.node.id or inputs.sidecar.introduction.id
        # After a start, the sources have not all answered yet.
        if inputs.now - state.started_at < state.thresholds.unit:
            return
        details = local_faults(inputs, own)
        seen = observe(inputs, own)._replace(
            hears=log.heard(now) | {own}, faults=frozenset(details), minutes=self.second.past.minutes
        )
        log.add(Author(own, self._number), seen, now)
        before, self.second = self.second, self._story.until(log, now)
        if self.second is not before:
            log.forget({own, *self.second.moment.sights}, now)
            self.series = next_series(self.series, self.second, own, inputs, details)
