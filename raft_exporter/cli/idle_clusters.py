"""Gets the one entry that a yes needs in an idle cluster, for the commands that wait for a restart."""

import time
from collections.abc import Mapping
from http import HTTPStatus
from typing import Final

from raft_exporter.cli.output import show
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.runtime.errors import ClientError
from raft_exporter.web.client import SidecarClient

_PAUSE: Final = 2.0
"""Seconds between two requests to one sidecar."""
_DENIED: Final = {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}
_UNSUPPORTED: Final = HTTPStatus.CONFLICT
"""The answer of a sidecar whose system has no token to renew."""


class IdleClusters:
    """Asks the sidecars of idle clusters to renew their token. ``clients`` has the sidecar of each system."""

    def __init__(self, clients: Mapping[str, SidecarClient]) -> None:
        self._clients = clients
        self._due: dict[str, float] = {}
        self._shown: set[str] = set()

    def wake(self, advice: dict[str, RestartAdvice]) -> dict[str, RestartAdvice]:
        """Ask for an entry in each system whose ``advice`` needs a write, and return that advice."""
        now = time.monotonic()
        for system, client in self._clients.items():
            if system in advice and advice[system].needs_write and now >= self._due.get(system, NEVER):
                self._due[system] = now + _PAUSE
                try:
                    client.renew_token()
                except ClientError as error:
                    self._failed(system, error)
        return advice

    def _failed(self, system: str, error: ClientError) -> None:
        if error.status in {*_DENIED, _UNSUPPORTED}:
            self._due[system] = float("inf")
        if error.status != _UNSUPPORTED and system not in self._shown:
            self._shown.add(system)
            show(f"raft-exporter: warning: can't cause a write in the idle cluster: {error}", err=True)
