"""Finds the addresses of the other sidecars for aiohttp, even while the name server fails."""

import socket
from typing import Final

from aiohttp import ThreadedResolver
from aiohttp.abc import ResolveResult

from raft_exporter.sources.name_lookups import NameLookups

_PATIENCE: Final = 0.5
"""Seconds after which a lookup counts as unanswered. That is a probe's shortest default timeout."""


class SidecarResolver(ThreadedResolver):
    """Asks ``lookups``, and falls back on aiohttp's own resolver if the name server is only slow."""

    def __init__(self, lookups: NameLookups) -> None:
        super().__init__()
        self._lookups = lookups

    async def resolve(
        self, host: str, port: int = 0, family: socket.AddressFamily = socket.AF_INET
    ) -> list[ResolveResult]:
        """Return the addresses of a name. OSError without any."""
        try:
            found = await self._lookups.look_up(host, port, _PATIENCE)
        except socket.gaierror as error:
            if error.errno != socket.EAI_AGAIN:
                raise
            # aiohttp's own lookup has no timeout, so a slow name server is enough for reports.
            return await super().resolve(host, port, family)
        return [
            ResolveResult(hostname=host, host=address[0], port=port, family=its_family, proto=proto, flags=0)
            for its_family, _, proto, _, address in found
        ]
