"""What this node's process is doing while its API refuses connections.

A closed API usually means that the process has ended. But a server opens its Raft port before its API, so it
can also be starting. And a server that never opens its API can still vote. ``ClusterState`` passes the probes
of the node's own Raft port to :class:`ClosedApi`, and what the other members know about the node.
"""

from typing import Final

from raft_exporter.cluster.evidence import Outcome, ProbeResult
from raft_exporter.cluster.states import NEVER

_UNCERTAIN: Final = 3.0
"""Seconds before and after the API has closed in which evidence can be about the old or the new process."""
_VOTE_VALID: Final = 30.0
"""Seconds for which a sign that the node takes part in Raft stays valid.

Only a leader supplies these signs, so the time must bridge an election and the new leader's first reports.
"""


class ClosedApi:
    """Tells a starting server, and one that votes without its API, from one that has ended."""

    def __init__(self) -> None:
        self._closed_since: float | None = None
        self._is_silent = False
        """Whether the Raft port accepts connections, and answers no probe."""
        self._refused_at = self._took_part_at = NEVER

    def update(self, now: float, *, is_closed: bool) -> None:
        """Record whether the node's API refuses connections."""
        if not is_closed:
            self._closed_since, self._is_silent = None, False
        elif self._closed_since is None:
            self._closed_since = now

    def add_probe(self, result: ProbeResult, now: float) -> None:
        """Record a probe of the node's own Raft port.

        A probe that can't connect does not end the silence: clients fill the queue of a starting server's
        port. It does not begin one either, because the host may have lost its address.
        """
        if result.outcome is Outcome.REFUSED:
            self._refused_at = now - result.age
        if result.outcome is not Outcome.TIMEOUT or self._closed_since is None:
            self._is_silent = False
        elif result.host_age is not None:
            connected_at = now - result.age - result.host_age
            self._is_silent |= connected_at > self._closed_since - _UNCERTAIN

    def add_part(self, at: float) -> None:
        """Record that the node took part in Raft at the time ``at``, according to another member."""
        self._took_part_at = max(self._took_part_at, at)

    @property
    def has_taken_part(self) -> bool:
        """Whether the present process has taken part in Raft although its API is closed."""
        if self._closed_since is None:
            return False
        return self._took_part_at > max(self._closed_since + _UNCERTAIN, self._refused_at)

    def takes_part(self, now: float) -> bool:
        """Return whether the node has lately taken part in Raft although its API is closed."""
        return self.has_taken_part and now - self._took_part_at < _VOTE_VALID

    @property
    def is_starting(self) -> bool:
        """Whether the server has not finished starting: its Raft port is open, but nothing serves it.

        A paused server differs in that its API times out. The result does not show whether the start makes
        progress: a server that waits for a locked file looks the same.

        The first silent probe is enough. That probe also makes the server look hung, and a page that is sent
        in that moment keeps its text.
        """
        return self._is_silent and not self.has_taken_part
