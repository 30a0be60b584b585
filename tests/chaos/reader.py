"""Reads the reports of all sidecars."""

import http.client
import json
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any, Final, Self

from msgspec import Struct

from lab.network import enter
from lab.raftnodes.hosts import Host

_TIMEOUT: Final = 1.0


class SidecarReport(Struct, frozen=True):
    """The report of one sidecar, requested at the monotonic time ``at``. The keys are member ids."""

    at: float
    isolated: bool
    leader: str | None
    states: dict[str, str]
    reasons: dict[str, str]
    overrides: dict[str, str]
    """The reason of each active override."""

    @classmethod
    def of(cls, at: float, answer: dict[str, Any]) -> Self:
        """Create the report from the answer to ``/api/v1/cluster``."""
        node, members = answer.get("node") or {}, answer.get("members") or []
        return cls(
            at=at,
            isolated=bool(node.get("isolated")),
            leader=node.get("leader"),
            states={member["id"]: member["judged_state"] for member in members},
            reasons={member["id"]: member["reason"] for member in members},
            overrides={
                member["id"]: member["override"]["reason"] for member in members if member["override"]
            },
        )


class Reader:
    """Requests the cluster state from each sidecar, in one thread per host.

    It passes each report to ``take``, with the id of the host.
    """

    def __init__(
        self, hosts: Sequence[Host], interval: float, take: Callable[[str, SidecarReport], None]
    ) -> None:
        self._interval = interval
        self._take = take
        self._stopped = threading.Event()
        self._threads = [threading.Thread(target=self._read, args=(host,)) for host in hosts]

    def start(self) -> None:
        """Start the threads."""
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        """Stop the threads."""
        self._stopped.set()
        for thread in self._threads:
            if thread.ident is not None:
                thread.join()

    def _read(self, host: Host) -> None:
        enter(host.namespace)
        connection = http.client.HTTPConnection(host.sidecar.address, timeout=_TIMEOUT)
        before = time.monotonic()
        while not self._stopped.wait(max(before + self._interval - time.monotonic(), 0)):
            before = time.monotonic()
            try:
                connection.request("GET", "/api/v1/cluster")
                answer = json.loads(connection.getresponse().read())
            except OSError, http.client.HTTPException, ValueError:
                connection.close()
                continue
            self._take(host.id, SidecarReport.of(before, answer))
        connection.close()
