"""Keeps the sidecar's token for Vault and OpenBao valid: it is renewed, or comes from a login."""

import asyncio
import logging
import re
from collections.abc import Awaitable, Callable
from http import HTTPStatus
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.json import Decoder

from raft_exporter.cluster.states import NEVER
from raft_exporter.config.schema import LoginConfig
from raft_exporter.health.inputs.limits import Limits
from raft_exporter.health.inputs.sidecar_status import LoginFailure
from raft_exporter.runtime.errors import NodeError, StartError
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.secret import Secret, secret_lines
from raft_exporter.runtime.text import one_line
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import decode
from raft_exporter.sources.node_api.client import Api

_log = logging.getLogger(__name__)

NO_FORWARDING: Final = "X-Vault-No-Request-Forwarding"
"""With this header, a standby does not forward a request to the active node."""

_RENEW: Final = "/v1/auth/token/renew-self"
_LOOKUP: Final = "/v1/auth/token/lookup-self"
_TIMEOUT: Final = 10.0
"""The timeout of a renewal or a login, in seconds. A standby has to forward these to the active node."""
_INTERVAL: Final = 5.0
"""Seconds between two checks whether the token has changed, or is due for renewal."""
_RETRY: Final = 15.0
"""Seconds until the next attempt after a failed renewal or login."""
_ON_REQUEST: Final = 2.0
"""The timeout of a renewal that a command has asked for, and the least seconds between two of them."""
_MAX_ERROR: Final = 300
_DR_SECONDARY: Final = b"path disabled in replication DR secondary mode"
_NO_ROLE: Final = re.compile(r'invalid role name|role "[^"]*" could not be found')
"""Matches the errors of the auth methods kubernetes and jwt."""
_REFUSED: Final = frozenset({400, 401, 403, 404})
"""The statuses of a login with a wrong role, account or mount. A sealed or busy server sends other ones."""


class _Auth(Struct, frozen=True):
    client_token: str
    lease_duration: int


class _Granted(Struct, frozen=True):
    auth: _Auth


class _Token(Struct, frozen=True):
    ttl: int
    creation_ttl: int = 0


class _Found(Struct, frozen=True):
    data: _Token


class _Errors(Struct, frozen=True):
    errors: list[str]


_GRANTED: Final = Decoder(_Granted)
_FOUND: Final = Decoder(_Found)
_ERRORS: Final = Decoder(_Errors)


class TokenKeeper:
    """Renews the configured token before it expires, or logs in again to get a new one.

    ``connect`` returns the API with the headers for a token. ``configured`` returns the configured token.
    """

    def __init__(
        self,
        login: LoginConfig,
        connect: Callable[[float, Secret | None], Awaitable[Api]],
        configured: Callable[[], Secret | None],
    ) -> None:
        self._login = login
        self._connect = connect
        self._configured = configured
        self._token: Secret | None = None
        """The token that ``_ends_at`` and ``_lifetime`` describe."""
        self._due = 0.0
        self._ends_at: float | None = None
        self._lifetime = 0.0
        self._requested_at = NEVER
        self._request_error = ""
        self.login: Secret | None = None
        """The token that the last login returned. None before a login, or if the server refuses it."""
        self.refusal = ""
        """Why the login fails, if a retry is not likely to help. Otherwise empty."""
        self._error = ""

    @property
    def hint(self) -> str:
        """Why the login fails and what to check, or an empty text."""
        if self.refusal:
            return f"{self.refusal}; check node.api.login, and the role {self._login.role} at the server"
        return self._error if self._login.role else ""

    @property
    def login_failure(self) -> LoginFailure | None:
        """Why the server refuses the login. None if it does not."""
        if not self.refusal:
            return None
        return LoginFailure.NO_ROLE if _NO_ROLE.search(self.refusal) else LoginFailure.REFUSED

    def ends_in(self, limits: Limits) -> float | None:
        """Seconds until the token expires, if that is soon and it was not renewed. Otherwise None."""
        if self._ends_at is None:
            return None
        left = self._ends_at - asyncio.get_running_loop().time()
        return left if limits.is_token_due(left, self._lifetime) else None

    async def run(self) -> None:
        """Keep the token valid until cancelled."""
        while True:
            token = self.login if self._login.role else self._configured()
            if token is not self._token or asyncio.get_running_loop().time() >= self._due:
                try:
                    await self._keep(token)
                    self._error = ""
                except NodeError as error:
                    self._failed(str(error))
            await asyncio.sleep(_INTERVAL)

    async def renew_now(self) -> None:
        """Renew the token in use, which adds one entry to the Raft log. NodeError if that fails.

        A call that follows another one within ``_ON_REQUEST`` sends nothing, and has the last known result.
        """
        now = asyncio.get_running_loop().time()
        if now - self._requested_at >= _ON_REQUEST:
            self._requested_at = now
            self._request_error = await self._why_not_renewed()
        if self._request_error:
            raise NodeError("status", f"{_RENEW}: {self._request_error}")

    async def _why_not_renewed(self) -> str:
        if (token := self._configured()) is None:
            return "the sidecar has no token"
        try:
            async with asyncio.timeout(_ON_REQUEST):
                api = (await self._connect(_ON_REQUEST, token)).without(NO_FORWARDING)
                status = (await api.post(_RENEW, {})).status
        except TimeoutError:
            return f"no answer within {_ON_REQUEST:g} s"
        except NodeError as error:
            return str(error).removeprefix(f"{_RENEW}: ")
        if status in _REFUSED:
            return f"status {status}: the sidecar's token is not renewable, or lacks this permission"
        return "" if status == HTTPStatus.OK else f"expected status 200, got {status}"

    def refused(self) -> None:
        """Log in again, because the server refuses the token of the login."""
        self.login = None

    async def _keep(self, token: Secret | None) -> None:
        if token is not self._token:
            self._ends_at, self._lifetime = None, 0.0
        self._token, self._due = token, asyncio.get_running_loop().time() + _RETRY
        if self._login.role:
            await self._log_in(self._login.role)
        elif token is not None:
            await self._renew(token)

    async def _renew(self, token: Secret) -> None:
        api = (await self._connect(_TIMEOUT, token)).without(NO_FORWARDING)
        # If the renewal is forbidden or the token is not renewable, the lookup below still finds its expiry.
        renewed = await api.post(_RENEW, {})
        if renewed.status == HTTPStatus.OK:
            knows_lifetime = self._lifetime > 0
            self._note(decode(_RENEW, renewed, _GRANTED).auth.lease_duration)
            # After the first renewal, go on to the lookup, which returns the token's full lifetime. The
            # renewal does not show it reliably, because it grants less time when the token is near its
            # maximum TTL.
            if knows_lifetime:
                return
        found = await api.get(_LOOKUP)
        if found.status == HTTPStatus.OK:
            data = decode(_LOOKUP, found, _FOUND).data
            self._note(data.ttl, data.creation_ttl)

    async def _log_in(self, role: str) -> None:
        api = (await self._connect(_TIMEOUT, None)).without(NO_FORWARDING)
        try:
            (account,) = secret_lines(self._login.jwt_file) or ("",)
        except (StartError, ValueError) as error:
            self.refusal = f"{self._login.jwt_file}: expected one line: {error}"
            raise NodeError("token_file", self.refusal) from None
        path = f"/v1/auth/{self._login.mount}/login"
        answer = await api.post(path, {"role": role, "jwt": account})
        if _DR_SECONDARY in answer.body[:_MAX_ERROR]:
            self.refusal = ""
            return  # a DR secondary accepts logins only after its promotion, so keep retrying
        if answer.status != HTTPStatus.OK:
            failure = f"{path}: {_refusal(answer)}"
            if answer.status in _REFUSED:
                self.refusal = failure
            raise NodeError("permission", failure)
        auth = decode(path, answer, _GRANTED).auth
        self.login = self._token = Secret(auth.client_token)
        self.refusal = ""
        self._note(auth.lease_duration)

    def _note(self, ttl: float, lifetime: float = 0.0) -> None:
        """Record that the token expires in ``ttl`` seconds, and schedule its renewal for half of that time.

        A ``ttl`` of 0 means that the token never expires. The token's lifetime is the highest ``ttl`` or
        ``lifetime`` seen so far, because renewals grant less and less time as the token nears its maximum
        TTL.
        """
        now = asyncio.get_running_loop().time()
        self._lifetime = max(self._lifetime, ttl, lifetime)
        self._ends_at = now + ttl if ttl else None
        self._due = now + max(ttl / 2, _INTERVAL) if ttl else float("inf")

    def _failed(self, error: str) -> None:
        if error != self._error:
            self._error = error
            event(_log, logging.WARNING, "the token of the sidecar is not kept valid", error=error)


def _refusal(answer: HttpAnswer) -> str:
    """Return why a login failed.

    The server's error is safe to show: it names the role or claim that is wrong, but never the signed token.
    """
    try:
        errors = ", ".join(_ERRORS.decode(answer.body).errors)
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        errors = ""
    return one_line(errors[:_MAX_ERROR]) or f"expected status 200, got {answer.status}"
