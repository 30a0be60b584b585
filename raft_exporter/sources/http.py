"""The HTTP sessions and responses of all sources."""

from msgspec import Struct
lazy import aiohttp  # slow to import, and `raft-exporter probe` does not need it
lazy from aiohttp.abc import AbstractResolver


class HttpAnswer(Struct, frozen=True):
    """A response of the node, with any status except a redirect."""

    status: int
    content_type: str
    body: bytes


def open_session(socket: str = "", resolver: AbstractResolver | None = None) -> aiohttp.ClientSession:
    """Create a session without proxy, cookies and decompression.

    If ``socket`` is the path of a Unix socket, the session connects only to that socket. ``resolver``
    replaces aiohttp's lookup of host names.
    """
    connector = aiohttp.UnixConnector(socket) if socket else aiohttp.TCPConnector(limit=0, resolver=resolver)
    return aiohttp.ClientSession(
        connector=connector,
        cookie_jar=aiohttp.DummyCookieJar(),
        auto_decompress=False,
        trust_env=False,
    )


async def read_body(response: aiohttp.ClientResponse, limit: int) -> bytes | None:
    """Return the body of a response, or None if it has more than ``limit`` bytes."""
    body = bytearray()
    async for piece in response.content.iter_chunked(64 * 1024):
        body += piece
        if len(body) > limit:
            return None
    return bytes(body)
