"""Passes, by which sidecars without a shared secret recognize each other (docs/development/protocols.md).

A member can connect from an unknown address, for example through NAT. So each sidecar generates a random
pass, and sends it only with its requests to the other members. Its responses contain the digest of that
pass, which is public. A sidecar accepts a pass if its digest is the one that a member has responded with.
"""

import hashlib
import secrets
from typing import Final

PASS_HEADER: Final = "Raft-Pass"  # noqa: S105 - a header's name
DIGEST_HEADER: Final = "Raft-Pass-Digest"


def new_pass() -> str:
    """Return a random pass. It is too long to be guessed from its digest."""
    return secrets.token_hex(16)


def digest_of(shown: str) -> str:
    """Return the digest of a pass, or of any text that a client sends in its place."""
    return hashlib.sha256(shown.encode("utf-8", "surrogateescape")).hexdigest()
