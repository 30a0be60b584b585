"""Finds the members' DNS names that lead to this host, although they are not its host name.

For example, the host ip-10-0-0-2 can have the Raft address vault-2.example.org. A Vault standby reports
neither its id nor its address, so only that name shows which member it is.
"""

import asyncio
from collections.abc import Collection
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.this_host import resolves_here

_ASKED_EVERY: Final = 30.0
"""Seconds between two lookups of the names."""


class OwnNames:
    """Looks the names up in a thread, so that a slow name server delays no poll."""

    def __init__(self) -> None:
        self._here: frozenset[str] = frozenset()
        self._lookup: asyncio.Future[dict[str, bool | None]] | None = None
        self._asked_at = NEVER

    def among(self, hosts: Collection[str]) -> frozenset[str]:
        """Return the names that led here at their last answer, and start the next lookup if it is due."""
        loop = asyncio.get_running_loop()
        if self._lookup is not None and self._lookup.done():
            answers, self._lookup = self._lookup.result(), None
            self._here = frozenset(
                host
                for host, is_here in answers.items()
                if is_here or (is_here is None and host in self._here)
            )
        if hosts and self._lookup is None and loop.time() - self._asked_at >= _ASKED_EVERY:
            self._asked_at = loop.time()
            self._lookup = loop.run_in_executor(None, lambda: {host: resolves_here(host) for host in hosts})
        return self._here
