"""Passes, by which sidecars without a shared secret recognize each other (docs/development/protocols.md).

The address of a request proves nothing if its host has several, or is behind NAT. So each process makes up a
pass, and sends it only to the members' sidecars. Its own answers have the digest of that pass, and anybody
may read it. A request is a member's if its pass has the digest that a member's address has answered with.
"""

import hashlib
import secrets
from typing import Final

PASS_HEADER: Final = "Raft-Pass"  # noqa: S105 - a header's name
DIGEST_HEADER: Final = "Raft-Pass-Digest"


def new_pass() -> str:
    """Return a pass that nobody can guess from its digest."""
    return secrets.token_hex(16)


def digest_of(shown: str) -> str:
    """Return the digest of a pass, or of any text that a client sends in its place."""
    return hashlib.sha256(shown.encode("utf-8", "surrogateescape")).hexdigest()
