"""A name server that a test controls, in place of the event loop's lookups."""

import asyncio
import socket
from collections import Counter

SILENT = "silent"


class NameServer:
    """``records`` has the IP address of each name, or else the code of its error, or ``SILENT``."""

    def __init__(self, monkeypatch, **records):
        self.records = records
        self.asked = Counter()
        self._changed = asyncio.Event()
        monkeypatch.setattr(asyncio.get_running_loop(), "getaddrinfo", self._look_up)

    def change(self, **records):
        """Change some records. The lookups that still wait get the new ones."""
        self.records |= records
        self._changed.set()
        self._changed = asyncio.Event()

    def fail(self, how):
        self.change(**dict.fromkeys(self.records, how))

    async def _look_up(self, name, port, **_):
        self.asked[name] += 1
        while (record := self.records[name]) == SILENT:
            await self._changed.wait()
        if not isinstance(record, str):
            raise socket.gaierror(record, "no address")
        return socket.getaddrinfo(record, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
