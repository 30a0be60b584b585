"""The voters whose removal has left the cluster too small to tolerate a failure.

An autopilot also removes a server that runs, as after a wrong gossip key. That looks like an orderly leave.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from typing import Final

from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import NEVER

_MISSED_FOR: Final = 3600.0
"""Seconds for which such a voter counts as missing, like one that was removed while it was offline."""


class Departures:
    """Remembers the voters of the last configuration that tolerated a failure."""

    def __init__(self) -> None:
        self._voters: dict[str, str] = {}
        """Their names, by id."""
        self._tolerant_at = NEVER
        self.names: list[str] = []
        """Those that are no longer listed, and left without an override."""

    def update(
        self, voters: Mapping[str, str], members: Container[str], muted: Container[str], now: float
    ) -> None:
        """Add the present ``voters``: their names by id, or none without a Raft configuration."""
        if len(voters) > majority(len(voters)):
            self._voters, self._tolerant_at = dict(voters), now
        elif now - self._tolerant_at >= _MISSED_FOR:
            self._voters = {}
        self._voters = {peer: name for peer, name in self._voters.items() if peer not in muted}
        self.names = sorted(name for peer, name in self._voters.items() if peer not in members)
