"""Clients that write to a cluster."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import Final

import aiohttp

from tests.systems.server import Server

_SIZE: Final = 50_000
"""Bytes of a write. On a full disk, a log store first uses the free space in its file, up to 16 MB."""


@contextmanager
def writes(servers: Iterable[Server], size: int = _SIZE, interval: float = 0.25) -> Iterator[None]:
    """Write to each server while the context is open. Without writes, no server uses its disk."""
    stopped = threading.Event()

    async def write(server: Server) -> None:
        method, path, body = server.write_request("x" * size)
        timeout = aiohttp.ClientTimeout(total=1)
        async with aiohttp.ClientSession(server.url, headers=server.headers, timeout=timeout) as session:
            while not stopped.is_set():
                await asyncio.sleep(interval)
                with suppress(aiohttp.ClientError, TimeoutError):
                    async with session.request(method, path, json=body) as response:
                        await response.read()

    async def write_all() -> None:
        await asyncio.gather(*map(write, servers))

    thread = threading.Thread(target=asyncio.run, args=(write_all(),))
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()
