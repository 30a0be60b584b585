"""Whether a Consul or Nomad follower can forward its clients' requests to the leader.

Working replication does not prove that forwarding works. The leader opens the connections for Raft, whereas
the followers open those for forwarding. So a firewall that blocks only one direction can break only the
forwarding.
"""

from http import HTTPStatus
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.patient_request import PatientRequest

_INTERVAL: Final = 5.0
"""Seconds between two reads that test the forwarding. The server logs each read that fails."""
_LASTING: Final = 5.0
"""Seconds for which the reads must fail or hang, under one leader, before forwarding counts as broken."""
_SETTLING: Final = 15.0
"""Seconds after an election in which no failure counts.

If the old leader's host is off, a read can wait until a connection to that host has timed out, after 10 s.
"""


class AgentForwarding:
    """Tests the forwarding in the background, with a read of ``path`` that only the leader answers.

    If the server refuses the token, the read still counts as answered.
    """

    def __init__(self, path: str) -> None:
        self._path = path
        self._leader, self._request, self._due = "", PatientRequest(path), NEVER
        self._elected_at = NEVER
        self.worked_at = NEVER
        """When the last read was sent that the leader has answered."""
        self.is_refused = False
        """Whether the last read was refused, so that no read can prove anything."""

    def fails(self, api: Api, leader: str, now: float) -> bool:
        """Send the read that tests the forwarding, if it is due. Return whether these reads keep failing.

        ``leader`` is the address of the node's leader. Pass an empty one unless the node is a follower.
        """
        if leader != self._leader:  # just after an election, reads fail in a healthy cluster too
            self._elected_at = now if self._due > NEVER else NEVER  # the first leader follows no election
            self._leader, self._request, self._due = leader, PatientRequest(self._path), now + _INTERVAL
        if late := self._request.late(now):
            answer, asked_ago = late
            self.is_refused = answer.status == HTTPStatus.FORBIDDEN
            if answer.status == HTTPStatus.OK:
                self.worked_at = now - asked_ago
        if leader and now >= self._due:
            self._due = now + _INTERVAL
            self._request.send(api, now)
        result = self._request.result(now)
        return result is not None and result.waiting >= _LASTING and now - self._elected_at >= _SETTLING
