"""Signs that a Consul or Nomad cluster still commits, for a sidecar whose token is rejected.

Without a token, an agent keeps naming a leader whose disk hangs. These two requests need no token, and tell
such a leader from one that works. They are sent only while the token is rejected.
"""

from abc import ABC, abstractmethod
from typing import ClassVar, Final

import msgspec
from msgspec import Struct
from msgspec.json import Decoder

from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.patient_request import PatientRequest

_INTERVAL: Final = 5.0
"""Seconds between two requests."""


class CommitSign(ABC):
    """Repeats one request in the background, and remembers when its answer last showed a working leader."""

    path: ClassVar[str]

    def __init__(self) -> None:
        self._request = PatientRequest(self.path)
        self._due = self._shown_at = NEVER

    def age(self, api: Api, now: float) -> float | None:
        """Send the request if it is due. Return the seconds since the last sign, or None without one."""
        if late := self._request.late(now):
            answer, asked_ago = late
            if answer.status == 200 and self._shows_commit(answer):
                self._shown_at = now - asked_ago
        if now >= self._due:
            self._due = now + _INTERVAL
            self._request.send(api, now)
        return None if self._shown_at == NEVER else now - self._shown_at

    @abstractmethod
    def _shows_commit(self, answer: HttpAnswer) -> bool:
        """Return whether a successful answer is such a sign."""


class ConsistentRead(CommitSign):
    """Consul answers a consistent read only after the leader's main loop has confirmed its majority.

    The read asks for a node that does not exist, so that the answer is small even in a large catalog.
    """

    path = "/v1/catalog/node/raft-exporter?consistent"

    def _shows_commit(self, answer: HttpAnswer) -> bool:
        return True


class _Gauge(Struct, frozen=True, rename="pascal"):
    name: str
    value: float


class _Metrics(Struct, frozen=True, rename="pascal"):
    gauges: tuple[_Gauge, ...] | None = None


_METRICS: Final = Decoder(_Metrics)


class AppliedIndex(CommitSign):
    """Nomad's metrics have the applied index of up to 20 s ago. It grows only if clients write."""

    path = "/v1/metrics"

    def __init__(self) -> None:
        super().__init__()
        self._index = 0.0

    def _shows_commit(self, answer: HttpAnswer) -> bool:
        try:
            gauges = _METRICS.decode(answer.body).gauges or ()
        except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
            return False
        before = self._index
        self._index = next((each.value for each in gauges if each.name.endswith("raft.appliedIndex")), before)
        return self._index > before > 0
