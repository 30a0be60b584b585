"""Authentication between sidecars with a secret that is never sent (docs/development/protocols.md).

A request has a random nonce and an HMAC of it. The response has an HMAC of the nonce, the status and the
body. So a host with the address of a member can neither learn the secret, nor forge or replay a response.
Requests and responses use different keys, so that an HMAC of a request is not valid in a response. Without a
shared secret, the operators' token takes its place, and authenticates only the overrides.
"""

import hashlib
import hmac
import re
import secrets
from collections.abc import Sequence
from typing import Final, TypeAlias

from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.secret import Secret, place, secret_lines
from raft_exporter.runtime.watched_files import WatchedFiles

SCHEME: Final = "Raft-Report"
"""The scheme of the request's Authorization header."""
HEADER: Final = "Raft-Report-Proof"
"""The response header with the HMAC."""

_REQUEST_LABEL: Final = b"raft-exporter report question 1"
_ANSWER: Final = b"raft-exporter report answer 1"
_OVERRIDES: Final = b"raft-exporter overrides 1"
_INTRODUCTION: Final = b"raft-exporter introduction 1"
_NONCE_BYTES: Final = 16
MIN_SECRET: Final = 16
"""The minimum length of a secret. The receiver of a signed request could guess a shorter one offline."""
_MAX_SECRET: Final = 1024
_AUTHORIZATION: Final = re.compile(
    rf"(?i:{SCHEME}) nonce=([0-9a-f]{{32}}), proof=([0-9a-f]{{64}})(?:, previous=([0-9a-f]{{64}}))?"
)

Secrets: TypeAlias = Sequence[Secret]
"""The current secret and, during a rotation, the previous one."""


class OutgoingRequest:
    """The client's side of one signed request: its ``authorization`` header, and the check of the response.

    ``keys`` are the secrets to sign with.
    """

    __slots__ = ("_asked", "authorization")

    def __init__(self, keys: Secrets, nonce: str | None = None) -> None:
        nonce = nonce or secrets.token_hex(_NONCE_BYTES)
        about = nonce.encode()
        self._asked = [VerifiedRequest(about, secret) for secret in keys]
        proofs = ", previous=".join(_mac(secret, _REQUEST_LABEL, about) for secret in keys)
        self.authorization = f"{SCHEME} nonce={nonce}, proof={proofs}"

    def is_answered_by(self, proof: str, status: int, body: bytes) -> bool:
        """Return whether the HMAC of a response is valid for one of the secrets."""
        return any(_same(proof, asked.proof(status, body)) for asked in self._asked)

    def prove_introduction(self, header: str) -> str:
        """Return the HMACs that bind a ``Raft-Member`` header to this request, one for each secret."""
        return ",".join(asked.introduction_proof(header) for asked in self._asked)


class VerifiedRequest:
    """A request whose signature is valid. The server uses it to sign its response with the same secret."""

    __slots__ = ("_about", "_secret")

    def __init__(self, about: bytes, secret: Secret) -> None:
        self._about = about
        self._secret = secret

    def proof(self, status: int, body: bytes) -> str:
        """Return the HMAC for the response header :data:`HEADER`."""
        return _mac(self._secret, _ANSWER, b"%s\n%d\n%s" % (self._about, status, body))

    def introduction_proof(self, header: str) -> str:
        """Return the HMAC of a ``Raft-Member`` header in this request."""
        text = header.encode("utf-8", "surrogateescape")
        return _mac(self._secret, _INTRODUCTION, b"%s\n%s" % (self._about, text))

    def proves_introduction(self, header: str, proofs: str) -> bool:
        """Return whether one of the HMACs is valid for a ``Raft-Member`` header in this request."""
        expected = self.introduction_proof(header)
        return any(_same(proof, expected) for proof in proofs.split(","))


def verify_request(authorization: str | None, keys: Secrets) -> VerifiedRequest | None:
    """Return the authenticated request. None if its HMAC is not valid."""
    found = _AUTHORIZATION.fullmatch(authorization or "")
    if found is None:
        return None
    nonce, *proofs = found.groups("")
    about = nonce.encode()
    for secret in keys:
        expected = _mac(secret, _REQUEST_LABEL, about)
        if any(_same(proof, expected) for proof in proofs):
            return VerifiedRequest(about, secret)
    return None


def exchange_token(token: Secret | None) -> Secret | None:
    """Return the operators' token if it can authenticate overrides. A short one could be guessed offline."""
    return token if token is not None and len(token.reveal()) >= MIN_SECRET else None


def prove_overrides(overrides: bytes, token: Secret) -> str:
    """Return the HMAC of the encoded overrides, keyed with the operators' token.

    The reader uses it if the response as a whole has no valid proof. The HMAC has no nonce, so it does not
    prove that the overrides are recent.
    """
    return _mac(token, _OVERRIDES, overrides)


def overrides_are_proved(proof: str, overrides: bytes, token: Secret) -> bool:
    """Return whether the HMAC of encoded overrides is valid."""
    return _same(proof, prove_overrides(overrides, token))


def secrets_from(path: str) -> WatchedFiles[Secrets]:
    """Return the secrets in a file, which is read again when it changes. StartError if it is not valid."""
    return WatchedFiles("reports.token_file", (path,), lambda: _read(path))


def _read(path: str) -> Secrets:
    lines = secret_lines(path)
    if not 1 <= len(lines) <= 2 or not all(map(_is_secret, lines)):
        raise StartError(
            f"{place(path)}: expected one secret of {MIN_SECRET} to {_MAX_SECRET} visible ASCII characters, "
            "and optionally the previous secret on a second line"
        )
    return tuple(map(Secret, lines))


def _is_secret(line: str) -> bool:
    return (
        MIN_SECRET <= len(line) <= _MAX_SECRET and line.isascii() and line.isprintable() and " " not in line
    )


def _mac(secret: Secret, purpose: bytes, text: bytes) -> str:
    key = hmac.digest(secret.reveal().encode(), purpose, hashlib.sha256)
    return hmac.digest(key, text, hashlib.sha256).hex()


def _same(given: str, expected: str) -> bool:
    return hmac.compare_digest(given.encode("utf-8", "surrogateescape"), expected.encode())
