"""The HTTP client that commands use for a running sidecar."""

import base64
import ssl
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from http import HTTPStatus
from http.client import responses
from typing import Any, Final, TypeAlias
from urllib.parse import quote

import msgspec
import requests
from msgspec import Struct
from msgspec.json import Decoder
from msgspec.structs import replace
from requests.adapters import HTTPAdapter
from urllib3.connection import HTTPConnection
from urllib3.connectionpool import HTTPConnectionPool

from raft_exporter import __version__
from raft_exporter.config.schema import TlsConfig
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import ClientError, UnknownMemberError, system_reason
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import one_line
from raft_exporter.views.api_responses import (
    AcceptanceState,
    ActiveOverrides,
    Checkup,
    Events,
    Fault,
    LossAccepted,
    OverrideCleared,
    OverrideSet,
    Uptime,
)
from raft_exporter.views.api_types import ClusterView, HealthView
from raft_exporter.views.discovery import TargetGroup
from raft_exporter.views.member_lookup import find_members
from raft_exporter.views.wording import names
from raft_exporter.web.client_tls import TlsAdapter, is_plain_to_another_host, tls_fault

_TIMEOUT: Final = 5.0
_PIECE: Final = 64 * 1024
MAX_BODY: Final = 3 * 1024 * 1024
"""The maximum size of a response, in bytes. The response for a cluster of 150 members has 2 MiB."""
_MAX_EVIDENCE: Final = 32 * 1024 * 1024
_MAX_REASON: Final = 1500
_FIRST_SECONDS: Final = 10.0
"""Seconds that a sidecar can need after its start to hear from its node and from the other sidecars."""

_HINT: Final = " (set RAFT_EXPORTER_TOKEN, or RAFT_EXPORTER_USER and RAFT_EXPORTER_PASSWORD)"
_WRONG_TOKEN: Final = (
    " (it rejects the token: set RAFT_EXPORTER_TOKEN to the content of its web.token_file, or use "  # noqa: S105
    "RAFT_EXPORTER_USER and RAFT_EXPORTER_PASSWORD instead)"
)
_WRONG_PASSWORD: Final = " (it rejects RAFT_EXPORTER_USER and RAFT_EXPORTER_PASSWORD)"  # noqa: S105
_PASSWORD_ONLY: Final = (
    " (set RAFT_EXPORTER_USER and RAFT_EXPORTER_PASSWORD: "  # noqa: S105
    "the token is not sent to another host over plain HTTP)"
)
_NO_PLAIN_CHANGES: Final = (
    "a change needs the operators' token, which is not sent to another host over plain HTTP. Run this as "
    "root on that server, without --url, to use the sidecar's socket. Or use TLS and an https:// URL: "
    "raft-exporter setup --tls converts a plain cluster"
)
_SOCKET_HINT: Final = f" (or run this as a user who may open {unix_socket.SOCKET})"
_NO_ANSWER: Final = (requests.ConnectionError, requests.Timeout)
_NO_ANSWER_HINT: Final = "Is the sidecar running? To ask another one, use --url"
"""The advice for the user if a sidecar does not answer.

It is attached to the exception as a note, and is not a part of the error message. Some commands print the
message and go on, and the advice helps only if the error ends the command.
"""

_Query: TypeAlias = Mapping[str, str | int | None]
"""The parameters of a request. Those that are None are not sent."""

# The decoders are created at import, because msgspec can crash if two threads use a type for the first time.
_CLUSTER: Final = Decoder(ClusterView)
_HEALTH: Final = Decoder(HealthView)
_EVENTS: Final = Decoder(Events)
_CHECKUP: Final = Decoder(Checkup)
_UPTIME: Final = Decoder(Uptime)
_ADVICE: Final = Decoder(RestartAdvice)
_OVERRIDES: Final = Decoder(ActiveOverrides)
_SET: Final = Decoder(OverrideSet)
_FAULT: Final = Decoder(Fault)
_TARGETS: Final = Decoder(list[TargetGroup])
_ACCEPTED: Final = Decoder(LossAccepted)
_ACCEPTANCE: Final = Decoder(AcceptanceState)
_CLEARED: Final = Decoder(OverrideCleared)


class Credentials(Struct, frozen=True):
    """The credentials of requests. The token overrides the user and password."""

    token: Secret | None = None
    user: str | None = None
    password: Secret | None = None

    def authorization(self) -> str | None:
        """Return the value of the ``Authorization`` header, or None."""
        if self.token is not None:
            return f"Bearer {self.token.reveal()}"
        if self.user is None or self.password is None:
            return None
        pair = f"{self.user}:{self.password.reveal()}".encode()
        return f"Basic {base64.b64encode(pair).decode()}"


_NO_CREDENTIALS: Final = Credentials()


class _SocketAdapter(HTTPAdapter):
    """Sends all requests of a session through one Unix socket."""

    def __init__(self, path: str) -> None:
        super().__init__()

        class Connection(HTTPConnection):
            def connect(self) -> None:
                self.sock = unix_socket.connect(path, _TIMEOUT)

        self._pool = HTTPConnectionPool("localhost")
        self._pool.ConnectionCls = Connection

    def get_connection_with_tls_context(self, *_: object, **__: object) -> HTTPConnectionPool:
        """Return the connections to the socket for every URL."""
        return self._pool


class SidecarClient:
    """Sends requests to one sidecar. ``url`` is its base URL, or ``unix:/path`` for its socket.

    All methods raise ClientError if the request fails.

    Plain HTTP to another host is readable on the network, so these rules apply to such a URL:

    - The token is never sent, and a change fails without a request.
    - The password is sent only after the sidecar has answered with status 401. ``warn`` then gets a warning.
    """

    def __init__(
        self,
        url: str,
        credentials: Credentials = _NO_CREDENTIALS,
        tls: TlsConfig | None = None,
        warn: Callable[[str], None] = lambda _: None,
    ) -> None:
        self._session = requests.Session()
        self._session.trust_env = False  # ignore proxies and .netrc
        self._session.headers["User-Agent"] = f"raft-exporter/{__version__}"
        self._send_to(url)
        self.label = unix_socket.sidecar_at(self.url)
        """How an error names this sidecar."""
        self.system = ""
        """The name with which the option ``--system`` selects this sidecar among those on its host.

        Empty unless the command has looked up the host's sidecars by system.
        """
        self._session.mount("https://", TlsAdapter(self.url, tls))
        self.for_others: Callable[[], tuple[Credentials, TlsConfig]] = lambda: (
            credentials,
            tls or TlsConfig(),
        )
        """Returns the credentials and the TLS settings with which :meth:`sidecars` connects."""
        self._warn = warn
        self._is_exposed = is_plain_to_another_host(self.url)
        self._credentials = replace(credentials, token=None) if self._is_exposed else credentials
        self._authorization = None if self._is_exposed else credentials.authorization()
        """The ``Authorization`` header of the next request."""

    def _send_to(self, url: str) -> None:
        self.url: str = url.rstrip("/")
        self._base = self.url
        if url.startswith("unix:"):
            self._base = "http://localhost"
            self._session.mount(self._base, _SocketAdapter(url.removeprefix("unix:")))

    def change_refusal(self) -> ClientError | None:
        """Return the error with which each change fails before it is sent. None if changes are sent."""
        if not self._is_exposed:
            return None
        return ClientError(f"can't send a change to {self.label}: {_NO_PLAIN_CHANGES}", HTTPStatus.FORBIDDEN)

    def cluster(self) -> ClusterView:
        """Return the state of the cluster."""
        return self._request("GET", "cluster", _CLUSTER)

    def name_of(self, peer: str) -> str:
        """Return the name of a member, or its id if the sidecar does not give one. This never fails."""
        return self._names.get(peer, peer)

    @cached_property
    def _names(self) -> Mapping[str, str]:
        try:
            return names(self.cluster())
        except ClientError:
            return {}

    def health(self) -> HealthView:
        """Return the active health checks."""
        return self._request("GET", "health", _HEALTH)

    def first_seconds_left(self) -> float:
        """Return the seconds that the sidecar may still need after its start to collect its first evidence.

        The result is 0 if the sidecar has run for ``_FIRST_SECONDS`` already, or if the request fails.
        """
        try:
            uptime = self._request("GET", "uptime", _UPTIME).seconds
        except ClientError:
            return 0.0
        return min(max(_FIRST_SECONDS - uptime, 0.0), _FIRST_SECONDS)

    def events(self, after: int, limit: int, peer: str | None) -> Events:
        """Return the latest ``limit`` events after the event number ``after``, of all members or of one."""
        return self._request("GET", "events", _EVENTS, query={"after": after, "limit": limit, "peer": peer})

    def checkup(self) -> Checkup:
        """Return the diagnostics of the sidecar."""
        return self._request("GET", "checkup", _CHECKUP)

    def restart_advice(self, peer: str) -> RestartAdvice:
        """Return whether a member may be restarted now. UnknownMemberError if the name is wrong."""
        try:
            return self._request("GET", f"safe-to-restart/{quote(peer, safe='')}", _ADVICE)
        except ClientError as error:
            if peer and error.status in {400, 404} and self._is_wrong_name(peer):
                raise UnknownMemberError(str(error), error.status) from error
            raise

    def _is_wrong_name(self, name: str) -> bool:
        try:
            members = self.cluster().members
        except ClientError:
            return False
        # Call the name wrong only if the sidecar knows other members. Just after its start, it may know only
        # its own node.
        return any(not each.own for each in members) and len(find_members(members, name)) != 1

    def document(self, path: str) -> bytes:
        """Return the body of the answer to a GET request, such as that for ``/metrics``."""
        return self._fetch("GET", path, limit=_MAX_EVIDENCE)

    def sidecars(self) -> dict[str, SidecarClient]:
        """Return a client for the sidecar of each member, by the member's id.

        A client gets credentials only if its connection uses HTTPS, and verifies the certificate.
        """
        given, tls = self.for_others()
        clients = {}
        for group in self._targets():
            peer, scheme = group.labels.get("__meta_raft_peer", ""), group.labels.get("__scheme__", "http")
            credentials = given if scheme == "https" and tls.verify else _NO_CREDENTIALS
            if group.targets:
                clients[peer] = SidecarClient(f"{scheme}://{group.targets[0]}", credentials, tls)
        return clients

    def member_addresses(self) -> list[str]:
        """Return the Raft addresses of the members, even if the sidecar takes this host for a stranger."""
        try:
            return [member.address for member in self.cluster().members]
        except ClientError as error:
            if error.status != HTTPStatus.FORBIDDEN:
                raise
        return [group.labels.get("__meta_raft_address", "") for group in self._targets()]

    def _targets(self) -> list[TargetGroup]:
        try:
            return _TARGETS.decode(self.document("/sd"))
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise ClientError(self._not_a_sidecar(str(error))) from error

    def renew_token(self) -> None:
        """Let the sidecar renew its token for Vault or OpenBao, which adds one entry to the Raft log."""
        self._fetch("POST", "/api/v1/renew-token")

    def start_test_alert(self) -> None:
        """Raise the test alert."""
        self._fetch("POST", "/api/v1/test-alert")

    def end_test_alert(self) -> None:
        """End the test alert."""
        self._fetch("DELETE", "/api/v1/test-alert")

    def overrides(self) -> ActiveOverrides:
        """Return the active overrides."""
        return self._request("GET", "overrides", _OVERRIDES)

    def set_override(
        self, peer: str, state: str, seconds: float, author: str, reason: str, *, until_online: bool = False
    ) -> OverrideSet:
        """Override the state of a member. ``state`` can also be "ignore"."""
        body: dict[str, object] = {"state": state, "for_seconds": seconds, "author": author, "reason": reason}
        if until_online:
            body["until_online"] = True
        return self._request("PUT", f"overrides/{quote(peer, safe='')}", _SET, body=body)

    def clear_override(self, peer: str, author: str, reason: str | None) -> OverrideCleared:
        """Clear the override of a member."""
        query = {"author": author, "reason": reason}
        return self._request("DELETE", f"overrides/{quote(peer, safe='')}", _CLEARED, query=query)

    def accept_loss(self, author: str, reason: str, *, announce: bool) -> LossAccepted:
        """Accept the open loss of data, or announce one."""
        body = {"author": author, "reason": reason, "announce": announce}
        return self._request("POST", "accept-loss", _ACCEPTED, body=body)

    def accept_missing_volume(self, author: str, reason: str) -> LossAccepted:
        """Accept that the data directory on the sidecar's host has left its volume."""
        body = {"author": author, "reason": reason, "volume": True}
        return self._request("POST", "accept-loss", _ACCEPTED, body=body)

    def acceptance(self) -> AcceptanceState:
        """Return which other sidecars lack the last acceptance of a loss."""
        return self._request("GET", "accept-loss", _ACCEPTANCE)

    def _request[A: Struct](
        self,
        method: str,
        path: str,
        answer: Decoder[A],
        *,
        query: _Query | None = None,
        body: Mapping[str, object] | None = None,
    ) -> A:
        content = self._fetch(method, f"/api/v1/{path}", query=query, body=body)
        try:
            return answer.decode(content)
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise ClientError(self._not_a_sidecar(str(error))) from error

    def _fetch(self, method: str, path: str, **request: Any) -> bytes:
        """Return the body of the response. ``request`` has the keywords of :meth:`_send`."""
        if method != "GET" and (refusal := self.change_refusal()):
            raise refusal
        try:
            return self._send(method, path, **request)
        except ClientError as error:
            has_unsent_password = self._authorization != self._credentials.authorization()
            if error.status != HTTPStatus.UNAUTHORIZED or not has_unsent_password:
                raise
        url = one_line(self.url)
        self._warn(f"RAFT_EXPORTER_PASSWORD travels unencrypted to {url}. Use TLS, or run this on that host")
        self._authorization = self._credentials.authorization()
        return self._send(method, path, **request)

    def _send(
        self,
        method: str,
        path: str,
        *,
        query: _Query | None = None,
        body: Mapping[str, object] | None = None,
        limit: int = MAX_BODY,
    ) -> bytes:
        try:
            with self._session.request(
                method,
                f"{self._base}{path}",
                params=query,
                headers={"Authorization": self._authorization} if self._authorization else None,
                json=body,
                timeout=_TIMEOUT,
                allow_redirects=False,
                stream=True,
            ) as response:
                content = _read(response, limit, self.label)
                if (status := response.status_code) != HTTPStatus.OK:
                    raise ClientError(self._refusal(method, status, _reason(content)), status)
                return content
        # Catch OSError: the exceptions of the library ``requests`` are its subclasses, and the library can
        # also raise a plain OSError.
        except OSError as error:
            of_tls = tls_fault(self.url, _original(error))
            failure = ClientError(f"can't query {self.label}: {of_tls or cause_of(error)}")
            is_tls = bool(of_tls) or isinstance(error, requests.exceptions.SSLError)
            if isinstance(error, _NO_ANSWER) and not is_tls:
                failure.add_note(_NO_ANSWER_HINT)
            raise failure from error

    def _refusal(self, method: str, status: int, reason: str) -> str:
        """Return the error message for a response with the HTTP status ``status``.

        ``reason`` is the error text in the response. A sidecar always sends one, so without it, some other
        program has answered.
        """
        phrase = responses.get(status, str(status))
        if status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
            return f"{self.label} denies access: {reason or phrase}{self._hint(method, status)}"
        if not reason:
            return self._not_a_sidecar(phrase)
        if status == HTTPStatus.NOT_FOUND and reason == phrase:
            return f"{self.label} does not know this request. Check --url, and the sidecar's version"
        if status in {HTTPStatus.BAD_REQUEST, HTTPStatus.NOT_FOUND}:
            # The sidecar rejects an argument of the command, such as a member's name. Its error text is shown
            # as it is, without naming the sidecar.
            return reason
        return f"{self.label} can't answer now: {reason}"

    def _not_a_sidecar(self, detail: str) -> str:
        return f"expected the answer of {self.label}, got something else ({detail}). Check --url"

    def _hint(self, method: str, status: int) -> str:
        hint = ""
        if status == HTTPStatus.UNAUTHORIZED and self._is_exposed:
            hint = _WRONG_PASSWORD if self._authorization else _PASSWORD_ONLY
        elif status == HTTPStatus.UNAUTHORIZED:
            # A password never allows a change, so it is not called wrong then.
            is_wrong_password = self._credentials.user is not None and method == "GET"
            hint = (
                _WRONG_TOKEN if self._credentials.token else _WRONG_PASSWORD if is_wrong_password else _HINT
            )
        refused = method != "GET" and status in {401, 403} and self.url == unix_socket.LOCAL_URL
        return hint + _SOCKET_HINT if refused and isinstance(unix_socket.fault(), PermissionError) else hint


class LocalClient(SidecarClient):
    """Sends requests to the default port of this host, and to the default socket as soon as that opens.

    After a reboot, a command that waits can start before the sidecar, and needs the socket for its changes.
    """

    def _fetch(self, method: str, path: str, **request: Any) -> bytes:
        if self.url == unix_socket.LOCAL_URL:
            self._send_to(unix_socket.local_url())
        return super()._fetch(method, path, **request)


class FailoverClient(SidecarClient):
    """Sends requests to one of several sidecars of a cluster, and turns to the next if a request fails.

    It stays with a sidecar that answers. So a refused restart is never asked of another sidecar, and a host
    that is off costs only one timeout. ``url`` and ``label`` are those of the present sidecar.
    """

    def __init__(self, clients: Sequence[SidecarClient]) -> None:
        super().__init__(clients[0].url)
        self._clients = [*clients]

    def change_refusal(self) -> ClientError | None:
        """Return the present sidecar's error if changes are sent to none of the sidecars. Otherwise None."""
        refusals = [each.change_refusal() for each in self._clients]
        return refusals[0] if all(refusals) else None

    def _fetch(self, method: str, path: str, **request: Any) -> bytes:
        failures = []
        for position, client in enumerate(self._clients):
            try:
                content = client._fetch(method, path, **request)
            except ClientError as error:
                failures.append(error)
                continue
            self._clients = self._clients[position:] + self._clients[:position]
            self.url, self.label, self.for_others = client.url, client.label, client.for_others
            return content
        # A sidecar's own answer, such as that a name is wrong, says more than the silence of the others.
        answered = (each for each in failures if each.status is not None)
        raise next(answered, ClientError("; ".join(map(str, failures))))


def _reason(body: bytes) -> str:
    """Return the error text of the response, or an empty text."""
    try:
        text = one_line(_FAULT.decode(body).error)
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        return ""
    return text[:_MAX_REASON]


def _read(response: requests.Response, limit: int, sender: str) -> bytes:
    body = bytearray()
    for piece in response.iter_content(_PIECE):
        body += piece
        if len(body) > limit:
            raise ClientError(f"{sender} sends too much: expected at most {limit} bytes")
    return bytes(body)


def _original(error: BaseException) -> BaseException:
    while (inner := error.__cause__ or error.__context__) is not None:
        error = inner
    return error


def cause_of(error: OSError) -> str:
    """Return the original error in one line, without the text that requests and urllib3 add."""
    if isinstance(error, requests.Timeout):
        return f"no answer within {_TIMEOUT:g} s"
    cause = _original(error)
    if isinstance(cause, ssl.SSLCertVerificationError):
        return one_line(f"its certificate is not trusted: {cause.verify_message}")
    if isinstance(cause, ssl.SSLError):
        return one_line(f"TLS: {system_reason(cause)}")
    return one_line(system_reason(cause) if isinstance(cause, OSError) else str(cause))
