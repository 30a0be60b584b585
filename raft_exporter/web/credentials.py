"""Checks passwords and tokens of requests."""

import asyncio
import base64
import binascii
import hashlib
import hmac
import secrets
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Final
from weakref import WeakValueDictionary

import bcrypt
from aiohttp import web

from raft_exporter.runtime.secret import Secret
from raft_exporter.web.server import MAX_CONNECTIONS

MAX_KNOWN: Final = 256
"""The size of the cache of password comparisons. When it is full, the wrong passwords are dropped."""
MAX_WAITING: Final = MAX_CONNECTIONS
"""How many requests of one client address can wait for their password to be compared.

A request keeps waiting after its client has disconnected, so that the client's next request finds the result
in the cache.
"""

_BCRYPT_BYTES: Final = 72
"""The longest password in bytes. bcrypt ignores anything beyond that, so a longer one is rejected."""


def authorization_of(request: web.Request) -> tuple[str, str]:
    """Return the scheme, in lower case, and the credentials from the ``Authorization`` header.

    Both are empty if the request has no such header, or more than one.
    """
    given = request.headers.getall("Authorization", ())
    if len(given) != 1:
        return "", ""
    scheme, _, rest = given[0].partition(" ")
    return scheme.lower(), rest.strip()


def user_of(credentials: str) -> tuple[str, bytes]:
    """Decode the name and password of basic credentials (RFC 7617). Both are empty if they are invalid."""
    try:
        name, _, password = base64.b64decode(credentials, validate=True).partition(b":")
        return name.decode(), password
    except binascii.Error, ValueError:
        return "", b""


def same(given: str, right: Secret) -> bool:
    """Compare a token with the right one in constant time."""
    return hmac.compare_digest(given.encode("utf-8", "surrogateescape"), right.reveal().encode())


class Passwords:
    """Compares passwords with the bcrypt hashes of ``users``, in a separate thread.

    Each result is cached under a keyed hash of the credentials, so that a client waits for bcrypt only once.
    The thread's queue has at most one comparison for each client address. So an address that sends many
    guesses delays other clients by only one comparison.
    """

    def __init__(self) -> None:
        self.users: Mapping[str, bytes] = {}
        self._key = secrets.token_bytes(32)
        self._results: dict[bytes, bool] = {}
        self._turns: WeakValueDictionary[str, _Turn] = WeakValueDictionary()
        self._thread = ThreadPoolExecutor(max_workers=1, thread_name_prefix="bcrypt")

    async def right(self, address: str, name: str, password: bytes) -> bool | None:
        """Return whether the password is correct, or None if too many requests of this address wait."""
        # An unknown user is compared with a dummy hash, so that the response time does not show whether a
        # user exists.
        stored = self.users.get(name) or b"$2b$%b$%b" % (self._highest_cost(), b"." * 53)
        # The cache key includes the name, because all unknown users have the same dummy hash. A name has no
        # colon, so the key is unambiguous.
        digest = hashlib.blake2b(b"%b%b:%b" % (stored, name.encode(), password), key=self._key).digest()
        if digest not in self._results:
            turn = self._turns.setdefault(address, _Turn())
            if turn.waiting == MAX_WAITING:
                return None
            turn.waiting += 1
            try:
                async with turn:
                    if digest not in self._results:
                        await self._compare(digest, password, stored)
            finally:
                turn.waiting -= 1
        return self._results[digest] and self.users.get(name) == stored

    def close(self) -> None:
        """Stop the thread."""
        self._thread.shutdown(wait=False, cancel_futures=True)

    async def _compare(self, digest: bytes, password: bytes, stored: bytes) -> None:
        loop = asyncio.get_running_loop()
        fits = len(password) <= _BCRYPT_BYTES and await loop.run_in_executor(
            self._thread, bcrypt.checkpw, password, stored
        )
        # When the cache is full, keep only the correct passwords, which are few.
        if len(self._results) >= MAX_KNOWN:
            self._results = {each: right for each, right in self._results.items() if right}
        self._results[digest] = fits

    def _highest_cost(self) -> bytes:
        return max((stored[4:6] for stored in self.users.values()), default=b"10")


class _Turn(asyncio.Lock):
    """The lock that lets one client address have only one password compared at a time."""

    waiting = 0
