"""Whether a Consul or Nomad follower can forward requests to its leader.

Raft does not show that: the leader opens its connections, and the followers open those for requests.
"""

from __future__ import annotations

from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.patient_request import PatientRequest

_INTERVAL: Final = 5.0
"""Seconds between two reads. The server logs each one that fails."""
_LASTING: Final = 5.0
"""Seconds for which reads must fail, or hang, under the same leader."""


class AgentForwarding:
    """Sends a read that only the leader answers, in the background. A refusal is an answer too."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._leader, self._request, self._due = "", PatientRequest(path), NEVER

    def fails(self, api: Api, leader: str, now: float) -> bool:
        """Send the read if it is due, and return whether reads fail. Only a follower has a ``leader``."""
        if leader != self._leader:  # just after an election, reads fail in a healthy cluster too
            self._leader, self._request, self._due = leader, PatientRequest(self._path), now + _INTERVAL
        if leader and now >= self._due:
            self._due = now + _INTERVAL
            self._request.send(api, now)
        result = self._request.result(now)
        return result is not None and result.waiting >= _LASTING
