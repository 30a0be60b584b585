"""Authentication and authorization of HTTP requests (docs/api.md).

- If the web configuration file has users, each request needs a user's password or the token. Only
  the runbook needs neither, because it is the same on each sidecar.
- If the sidecars share a secret, a request for a report needs a proof of that secret or the token.
- A sidecar with a token for its server must not show everybody what that server guards. If it requires
  neither a password nor a client certificate, strangers get only ``FOR_STRANGERS`` and the runbook.
- A change always needs the token.
- A request through the Unix socket needs no credentials, because file permissions protect the socket.
"""

import ipaddress
import logging
import math
import time
from collections.abc import Callable, Container, Mapping, Sequence
from typing import Final

from aiohttp import web
from aiohttp.typedefs import Handler
from msgspec import Struct

from raft_exporter.config.web_file import WebSettings, san
from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.secret import Secret, place, secret_lines
from raft_exporter.sources.sidecars.passes import DIGEST_HEADER, PASS_HEADER
from raft_exporter.sources.sidecars.proof import (
    HEADER,
    MIN_SECRET,
    SCHEME,
    VerifiedRequest,
    exchange_token,
    verify_request,
)
from raft_exporter.web.credentials import Passwords, authorization_of, same, user_of
from raft_exporter.web.member_hosts import MemberHosts, parse_ip

_log = logging.getLogger(__name__)

HTTP_REASONS: Final = (
    "no_credentials",
    "wrong_password",
    "wrong_token",
    "wrong_proof",
    "wrong_certificate",
    "rate_limit",
)
"""The ``reason`` labels of rejected requests in ``raft_exporter_rejected_total``."""

REPORT: Final = "/api/v1/report"
FOR_STRANGERS: Final = frozenset({"/metrics", "/sd", "/-/healthy", "/-/ready"})
"""The paths that Prometheus and health probes need."""
ONLY_FOR_MEMBERS: Final = (
    "this sidecar has a token for its server, but no password, so it shows this only to the cluster's hosts. "
    "Run the command on a server, or use an SSH tunnel or kubectl port-forward. "
    "Or add TLS and a password: raft-exporter setup --tls, or web.config_file. "
    "To let everybody read it, set web.listen or --listen to an address such as 0.0.0.0:{port}"
)

_MAX_TOKEN: Final = 4096
_EXPECTED_TOKEN: Final = "expected this sidecar's bearer token"  # noqa: S105 - a message
_SIGNED_REQUEST: Final = web.RequestKey("signed_request", VerifiedRequest)
"""The key under which a request keeps its verified signature, so that the response can be signed too."""
_PASS_DIGEST: Final = web.RequestKey("pass_digest", str)
"""The key under which a request for a report keeps the digest that its response must show."""


class StrangerError(web.HTTPForbidden):
    """The refusal of a host that is not a member. ``port`` is the port that it has connected to."""

    def __init__(self, port: int) -> None:
        super().__init__(reason=ONLY_FOR_MEMBERS.format(port=port))
        self.port = port


class Rights(Struct):
    """What clients are allowed to do. Open event streams end when a reload replaces this object."""

    with_token: bool
    """Whether the sidecar has a token, with which a client can make changes such as overrides."""


def token_from(path: str | None, environment: Secret | None) -> Secret | None:
    """Return the token from the environment, else from the file, else None. StartError if it is not valid."""
    if environment is not None:
        source, lines = "RAFT_EXPORTER_TOKEN", [environment.reveal().strip()]
    elif path is not None:
        source = f"web.token_file: {place(path)}"
        try:
            lines = secret_lines(path)
        except StartError as error:
            raise StartError(f"web.token_file: {error}") from error
    else:
        return None
    text = lines[0] if len(lines) == 1 else ""
    if not text.isascii() or not text.isprintable() or " " in text or not 1 <= len(text) <= _MAX_TOKEN:
        raise StartError(f"{source}: expected a token of visible ASCII characters, got something else")
    token = Secret(text)
    if exchange_token(token) is None:
        reason = f"{source}: expected {MIN_SECRET} characters or more"
        event(_log, logging.WARNING, "overrides are not shared with other sidecars", reason=reason)
    return token


class Access:
    """Accepts or rejects requests. Without a call of :meth:`take`, reading needs no credentials.

    ``rejected`` is called with one of HTTP_REASONS for each rejected request. ``clock`` returns seconds.
    """

    def __init__(self, rejected: Callable[[str], None], clock: Callable[[], float] = time.monotonic) -> None:
        self._rejected = rejected
        self._clock = clock
        self._passwords = Passwords()
        self.token: Secret | None = None
        """The token for changes, if there is one."""
        self.settings = WebSettings()
        """The web configuration in use."""
        self._secrets: Callable[[], Sequence[Secret]] | None = None
        self._requests_left = math.inf
        self._counted_at = clock()
        self.rights = Rights(with_token=False)
        self.members: MemberHosts | None = None
        """The other hosts that may read everything without credentials. None stands for all hosts."""
        self.pass_digest = ""
        """The digest of this sidecar's pass, by which the other sidecars recognize its requests."""

    def take(
        self,
        token: Secret | None,
        settings: WebSettings | None,
        secrets: Callable[[], Sequence[Secret]] | None = None,
    ) -> None:
        """Use these credentials and settings from now on. ``secrets`` returns the secrets of the sidecars."""
        self.token, self.settings, self._secrets = token, settings or WebSettings(), secrets
        self._passwords.users = self.settings.users
        self._requests_left = math.inf
        self.rights = Rights(with_token=token is not None)

    def files_changed(self) -> bool:
        """Return whether a file of the web configuration has changed since it was read."""
        return self.settings.changed()

    @property
    def headers(self) -> Mapping[str, str]:
        """The configured headers of every response. They override the default headers."""
        return self.settings.headers

    async def answer(
        self, request: web.Request, handler: Handler, public: Container[str] = ()
    ) -> web.StreamResponse:
        """Call ``handler``, or raise HTTPForbidden, HTTPUnauthorized or HTTPTooManyRequests.

        The routes with a path in ``public`` need no password.
        """
        if not came_through_socket(request):
            self._check_rate()
            self._check_certificate(request)
            route = _route_of(request)
            if route == REPORT:
                request[_PASS_DIGEST] = self.pass_digest
                self._check_sidecar(request)
            is_exempt = route in public or (route == REPORT and self._secrets is not None)
            if self.settings.users:
                if not is_exempt:
                    await self._check_user(request)
            elif self.members and not self.settings.requires_certificate and route not in public:
                await self._check_host(request, route, self.members)
        return await handler(request)

    def check_change(self, request: web.Request) -> None:
        """Raise HTTPForbidden or HTTPUnauthorized if the request may not change anything."""
        if came_through_socket(request) or self._has_token(request):
            return
        if self.token is None:
            self._rejected("no_credentials")
            raise web.HTTPForbidden(
                reason="changes over TCP need a token: set web.token_file, or use the sidecar's Unix socket"
            )
        raise self._refusal(request, "wrong_token", _EXPECTED_TOKEN, "Bearer")

    def close(self) -> None:
        """Stop the thread that compares passwords, and the lookups of the members' names."""
        self._passwords.close()
        if self.members is not None:
            self.members.close()

    def _check_rate(self) -> None:
        """Raise HTTPTooManyRequests if the rate limit is used up. All clients share one token bucket."""
        limit = self.settings.rate_limit
        if not limit.interval:
            return
        now = self._clock()
        refilled = self._requests_left + (now - self._counted_at) / limit.interval
        self._requests_left, self._counted_at = min(refilled, limit.burst), now
        if self._requests_left < 1:
            raise self._too_many((1 - self._requests_left) * limit.interval)
        self._requests_left -= 1

    def _check_certificate(self, request: web.Request) -> None:
        # Check the certificate on each request. The TLS handshake does not check its names, and the settings
        # may have changed since the handshake.
        if not self.settings.requires_certificate:
            return
        tls = request.transport.get_extra_info("ssl_object") if request.transport is not None else None
        shown = tls.getpeercert() if tls is not None else None
        sans = self.settings.allowed_sans
        names = {san(name) for _, name in (shown or {}).get("subjectAltName", ())}
        if not shown or (sans is not None and not names & sans):
            self._rejected("wrong_certificate")
            refusal = web.HTTPForbidden(reason="expected a client certificate for an allowed name")
            refusal.force_close()
            raise refusal

    def _check_sidecar(self, request: web.Request) -> None:
        """Authenticate a request for a report.

        If the sidecars share a secret, the request needs a valid signature or the token, or HTTPUnauthorized
        is raised. Without a shared secret, the signature is optional.
        """
        token = exchange_token(self.token)
        keys = self._secrets() if self._secrets is not None else () if token is None else (token,)
        signed = verify_request(request.headers.get("Authorization"), keys)
        if signed is not None:
            request[_SIGNED_REQUEST] = signed
        elif self._secrets is not None and not self._has_token(request):
            expected = "expected a proof of the secret that the sidecars share"
            raise self._refusal(request, "wrong_proof", expected, f"{SCHEME}, Bearer")

    async def _check_host(self, request: web.Request, route: str, members: MemberHosts) -> None:
        """Raise StrangerError if a stranger asks for more than it may read.

        Only the addresses of the connection count, because a client can send any ``X-Forwarded-For``.
        """
        if route in FOR_STRANGERS or self._has_token(request):
            return
        if request.method not in {"GET", "HEAD"}:
            self.check_change(request)
        own, port, *_ = request.get_extra_info("sockname", ("", 0))
        if (address := parse_ip(request.remote or "")) is not None:
            is_local = address.is_loopback or address == parse_ip(own)
            has_pass = members.is_members_pass(request.headers.get(PASS_HEADER, ""))
            if is_local or has_pass or _SIGNED_REQUEST in request or await members.include(address):
                if route == REPORT:
                    members.add_sidecar(address)
                return
        # The report of a server that knows no other member is how the others find out that it is sealed, has
        # lost its data, or has formed its own cluster. It names no other server.
        if route != REPORT or not members.is_empty():
            self._rejected("no_credentials")
            raise StrangerError(port)

    async def _check_user(self, request: web.Request) -> None:
        if self._has_token(request):
            return
        scheme, given = authorization_of(request)
        if scheme == "bearer" and "Origin" in request.headers:
            # A browser has sent a wrong token. After any status 401, it would forget its user's password.
            self._rejected("wrong_token")
            raise web.HTTPForbidden(reason=_EXPECTED_TOKEN)
        right = scheme == "basic" and await self._passwords.right(_address(request), *user_of(given))
        if right is None:
            raise self._too_many(1.0)
        if not right and scheme == "basic" and _is_from_status_page(request):
            # The password has changed. After status 401, the browser would ask for it again at each retry.
            self._rejected("wrong_password")
            raise web.HTTPForbidden(reason="the user name or the password is wrong")
        if not right:
            challenge = 'Basic realm="raft-exporter", charset="UTF-8"'
            expected = "expected a user name and password"
            raise self._refusal(request, "wrong_password", expected, challenge)

    def _has_token(self, request: web.Request) -> bool:
        scheme, given = authorization_of(request)
        return self.token is not None and scheme == "bearer" and same(given, self.token)

    def _refusal(
        self, request: web.Request, wrong: str, expected: str, challenge: str
    ) -> web.HTTPUnauthorized:
        self._rejected(wrong if "Authorization" in request.headers else "no_credentials")
        return web.HTTPUnauthorized(reason=expected, headers={"WWW-Authenticate": challenge})

    def _too_many(self, wait: float) -> web.HTTPTooManyRequests:
        self._rejected("rate_limit")
        headers = {"Retry-After": str(math.ceil(wait))}
        return web.HTTPTooManyRequests(reason="expected fewer requests", headers=headers)


def came_through_socket(request: web.Request) -> bool:
    """Return whether a request came through the Unix socket, the only socket whose name is a path."""
    transport = request.transport
    return transport is not None and isinstance(transport.get_extra_info("sockname"), str)


def signature_of(request: web.Request) -> VerifiedRequest | None:
    """Return the verified signature of a request for a report. None if it has none."""
    return request.get(_SIGNED_REQUEST)


@web.middleware
async def prove_answer(request: web.Request, handler: Handler) -> web.StreamResponse:
    """Add the digest of the pass to a report, and sign it if the request was signed. That includes errors."""
    response = await handler(request)
    if digest := request.get(_PASS_DIGEST):
        response.headers[DIGEST_HEADER] = digest
    signed = signature_of(request)
    if signed is not None and isinstance(response, web.Response) and isinstance(response.body, bytes):
        response.headers[HEADER] = signed.proof(response.status, response.body)
    return response


def _is_from_status_page(request: web.Request) -> bool:
    """Return whether the status page has sent a request in the background."""
    headers = request.headers
    return headers.get("X-Requested-With") == "status-page" or headers.get("Accept") == "text/event-stream"


def _route_of(request: web.Request) -> str:
    """Return the path of the route that will handle a request. Empty if no route has its path and method."""
    resource = request.match_info.route.resource
    return "" if resource is None else resource.canonical


def _address(request: web.Request) -> str:
    """Return the client's address. For IPv6, return its /64 network, which a single host can use."""
    address = ipaddress.ip_address(request.remote or "::")
    return str(address if address.version == 4 else ipaddress.ip_network((int(address), 64), strict=False))
