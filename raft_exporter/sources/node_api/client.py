"""HTTP client for the node's own API.

All responses are limited in time and size. The client does not follow redirects, since only the answer of the
node itself counts.
"""

import asyncio
import copy
import logging
import re
import ssl
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Final
from urllib.parse import urlsplit

lazy import aiohttp  # slow to import, and `raft-exporter probe` does not need it

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import NodeError, RedirectError, StartError, system_reason
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.secret import Secret, place, secret_lines
from raft_exporter.runtime.watched_files import FileState, state_of
from raft_exporter.sources.http import HttpAnswer, read_body
from raft_exporter.sources.node_api.throttle import PATIENCE, Exchange, Throttle
from raft_exporter.sources.tls import sign_of, tls_context

_log = logging.getLogger(__name__)

MAX_BODY: Final = 4 * 1024 * 1024
"""The maximum size of a response in bytes."""
REASONS: Final = (
    *("refused", "unreachable", "timeout", "broken", "tls", "redirect", "too_large", "content_type"),
    *("malformed", "status", "permission", "not_found", "sealed", "not_initialized", "token_file"),
    "removed",
)
"""The reasons for a failed request."""

TIMEOUT_SHARE: Final = 0.8
"""The maximum timeout of a poll as a share of the interval, so that one poll ends before the next."""

_TLS_REQUIRED: Final = b"Client sent an HTTP request to an HTTPS server"
"""How the answer of Go's HTTPS server to a request without TLS begins."""
_OPENSSL_CODE: Final = re.compile(r"\[SSL: ([A-Z0-9_/]+)\]")
_DOWN_AFTER: Final = 3
"""How many polls in a row must fail before an endpoint is down.

A refused connection marks the endpoint as down at once.
"""


class ConnectTimeoutError(NodeError):
    """No connection was established in time, so the server has not received the request."""

    def __init__(self, message: str) -> None:
        super().__init__("timeout", message)


def socket_of(url: str) -> str:
    """Return the path of the Unix socket in a URL, or an empty text."""
    return url.removeprefix("unix://") if url.startswith("unix://") else ""


def without_query(url: str) -> str:
    """Return a URL or path without its query, for use in a message. The query can contain a token."""
    return url.partition("?")[0]


class TokenFile:
    """A file with a token. It is read again when it changes."""

    def __init__(self, path: str | None) -> None:
        self._path = path
        self._state: FileState = ()
        self._token: Secret | None = None

    def read(self) -> Secret | None:
        """Return the token, or None without a file. NodeError if the file has no valid token."""
        if self._path is not None and (state := state_of([self._path])) != self._state:
            try:
                lines = secret_lines(self._path)
            except StartError as error:
                raise NodeError("token_file", str(error)) from error
            if len(lines) != 1 or not lines[0].isprintable():
                raise NodeError("token_file", f"{place(self._path)}: expected one line with a token")
            self._token, self._state = Secret(lines[0]), state
        return self._token


class Api:
    """Sends requests to one node.

    ``timeout`` is the limit in seconds for one response. ``headers`` is sent with each request. If ``url``
    has the form ``unix:///path/of/socket``, the session must connect to this socket.
    """

    throttle: Throttle | None = None
    """Tracks open and rate-limited requests across polls.

    Without a throttle, a request is cancelled at its timeout.
    """
    late_answers: list[Exchange] | None = None
    """If this is a list, :meth:`get` does not wait, but returns the answer to an earlier poll's request.

    It adds each answer that it returns to the list. Without a recent one, it raises TimeoutError, like the
    timeout of a poll.
    """
    _joins = _is_apart = False

    def __init__(
        self,
        session: aiohttp.ClientSession,
        url: str,
        timeout: float,
        *,
        headers: Mapping[str, str],
        tls: TlsConfig,
        context: ssl.SSLContext | None,
    ) -> None:
        self._session = session
        self.is_socket = bool(socket_of(url))
        self._url = "http://localhost" if self.is_socket else url
        self.timeout = timeout
        self._headers = {"Accept-Encoding": "identity", **headers}
        self._tls = tls
        self._context = context

    @property
    def host(self) -> str:
        """The host of the node's URL."""
        return urlsplit(self._url).hostname or ""

    @property
    def backs_off(self) -> bool:
        """Whether the server has lately been slow or rate-limiting, so that it gets fewer requests."""
        return self.throttle is not None and bool(self.throttle.reason)

    def sends(self, header: str) -> bool:
        """Return whether each request has this header."""
        return header in self._headers

    def without(self, header: str) -> Api:
        """Return the same API without this header."""
        other = copy.copy(self)
        other._headers = {name: value for name, value in self._headers.items() if name != header}
        return other

    def at(self, url: str, timeout: float) -> Api | None:
        """Return the API of another server, without the token. None if the session is bound to a socket."""
        if self.is_socket:
            return None
        return Api(self._session, url, timeout, headers={}, tls=TlsConfig(), context=self._context)

    def patient(self, timeout: float) -> Api:
        """Return the same API with a longer timeout, for a request that may outlast its poll.

        If an equal request is already open, the returned API waits for that answer instead of sending
        another.
        """
        other = copy.copy(self)
        other.timeout, other._joins, other.late_answers = timeout, True, None
        return other

    def apart(self, timeout: float) -> Api:
        """Return the same API like :meth:`patient`, for requests that no request of a poll may wait for."""
        other = self.patient(timeout)
        other._is_apart = True
        return other

    async def get(self, path: str) -> HttpAnswer:
        """Send a GET request. NodeError if it fails, or if the response is a redirect or too large."""
        if self.throttle is None:
            return await self._send("GET", path, self.timeout)
        request = partial(self._send, "GET", path, max(self.timeout, PATIENCE))
        key = path, self._is_apart, *self._headers
        if self.late_answers is not None:
            if (exchange := self.throttle.latest(key, request)) is None:
                raise TimeoutError
            self.late_answers.append(exchange)
            return exchange.request.result()
        try:
            async with asyncio.timeout(self.timeout):
                return await self.throttle.send(key, request, joins=self._joins)
        except TimeoutError as error:
            raise NodeError(
                "timeout", f"{without_query(path) or 'the request'}: no answer within {self.timeout:g} s"
            ) from error

    async def post(self, path: str, body: object) -> HttpAnswer:
        """Send a POST request with a JSON body. NodeError as for :meth:`get`."""
        return await self.send("POST", path, body)

    async def send(
        self, method: str, path: str, body: object = None, connect_timeout: float | None = None
    ) -> HttpAnswer:
        """Send a request without the throttle, with an optional JSON body. NodeError as for :meth:`get`.

        ConnectTimeoutError if a new connection and its TLS handshake take over ``connect_timeout`` s.
        """
        return await self._send(method, path, self.timeout, body, connect_timeout)

    async def _send(
        self,
        method: str,
        path: str,
        seconds: float,
        body: object = None,
        connect_timeout: float | None = None,
    ) -> HttpAnswer:
        name = without_query(path) or "the request"
        try:
            async with self._session.request(
                method,
                self._url + path,
                json=body,
                headers=self._headers,
                allow_redirects=False,
                timeout=aiohttp.ClientTimeout(total=seconds, sock_connect=connect_timeout),
                ssl=self._context if self._context is not None else True,
                server_hostname=self._tls.server_name,
            ) as response:
                if 300 <= response.status < 400:
                    message = f"{name}: expected no redirect, got status {response.status}"
                    raise RedirectError(message, response.headers.get("Location", ""))
                body = await read_body(response, MAX_BODY)
                if body is None:
                    raise NodeError("too_large", f"{name}: expected at most {MAX_BODY} bytes, got more")
                if response.status == 400 and body.startswith(_TLS_REQUIRED):
                    raise NodeError("tls", f"{name}: the server requires TLS: start the URL with https:")
                return HttpAnswer(response.status, response.content_type, body)
        except aiohttp.ConnectionTimeoutError as error:
            raise ConnectTimeoutError(
                f"{name}: no connection within {connect_timeout or seconds:g} s"
            ) from error
        except TimeoutError as error:
            raise NodeError("timeout", f"{name}: no answer within {seconds:g} s") from error
        except (aiohttp.ClientSSLError, ssl.SSLError) as error:
            raise NodeError("tls", f"{name}: {self._tls_fault(error)}") from error
        except aiohttp.ClientConnectorError as error:
            refused = isinstance(error.os_error, ConnectionRefusedError)
            reason = "refused" if refused else "unreachable"
            hint = self._client_hint if isinstance(error.os_error, ConnectionResetError) else ""
            raise NodeError(
                reason, f"{name}: {system_reason(error.os_error)}{hint}", refused=refused
            ) from error
        except (aiohttp.ClientError, OSError, ValueError) as error:
            # Do not show the text of the error: it can contain a part of the response, and so a token.
            if not isinstance(error, aiohttp.ClientConnectionError | ConnectionError):
                raise NodeError("broken", f"{name}: expected an HTTP response, got something else") from None
            if _OPENSSL_CODE.search(str(error)):  # with TLS 1.3, an alert arrives after the handshake
                raise NodeError("tls", f"{name}: {self._tls_fault(error)}") from None
            raise NodeError(
                "broken", f"{name}: the server closed the connection{self._client_hint}"
            ) from None

    @property
    def _client_hint(self) -> str:
        """The advice about client certificates, for the error when a TLS server drops the connection."""
        if self._context is None:
            return ""
        if self._tls.cert_file is None:
            return ". If it requires a client certificate, set node.api.tls.cert_file and key_file"
        return ". If this persists, check that it trusts the certificate in node.api.tls.cert_file"

    def _tls_fault(self, error: Exception) -> str:
        """Return why TLS has failed, with the setting that helps."""
        cause = getattr(error, "certificate_error", error)
        if isinstance(cause, ssl.SSLCertVerificationError):
            setting = "" if "expired" in cause.verify_message else ": set node.api.tls.ca_file"
            if "mismatch" in cause.verify_message:
                setting = ": set node.api.tls.server_name to one of its names"
            return f"the certificate is not trusted ({cause.verify_message.rstrip('.')}){setting}"
        code = _OPENSSL_CODE.search(str(error))
        words = code[1].replace("_", " ").lower() if code else "the handshake failed"
        if words == "wrong version number":
            return "the server answers without TLS: start the URL with http:"
        return f"the server refuses TLS ({words}){self._client_hint}" if "alert" in words else f"TLS: {words}"


class Poller(ABC):
    """Polls one URL of the node. Failures are counted in ``inputs`` under ``source``."""

    def __init__(
        self,
        session: aiohttp.ClientSession,
        url: str,
        tls: TlsConfig,
        *,
        inputs: InputCounters,
        source: str,
        reasons: Iterable[str],
        is_limited: Callable[[HttpAnswer], bool],
    ) -> None:
        self._session = session
        self._url = url
        self._tls = tls
        self._inputs = inputs
        self._source = source
        self._context: ssl.SSLContext | None = None
        self.throttle = Throttle(is_limited, inputs)
        self._failures = 0
        self._logged = ""
        self.error = ""
        """The error of the latest poll, or an empty text."""
        self.failure = ""
        """The reason for ``error``: one of :data:`REASONS`, or an empty text."""
        self.failure_sign: Sign | None = None
        inputs.up[source] = False
        for reason in reasons:
            inputs.rejected.setdefault((source, reason), 0)

    async def run(self) -> None:
        """Poll until cancelled."""
        loop = asyncio.get_running_loop()
        try:
            while True:
                due = loop.time() + self._interval()
                try:
                    await self.poll()
                except Exception as error:
                    # An unexpected exception in a poll is a bug of the exporter. It must not end the polling.
                    self._log_change(logging.ERROR, "internal error in a request to the node", repr(error))
                await asyncio.sleep(max(due - loop.time(), 0.0))
        finally:
            self.throttle.close()

    async def poll(self) -> None:
        """Poll once."""
        try:
            await self._request()
        except NodeError as error:
            self._failed(error)
            return
        self._failures, self.error, self.failure, self.failure_sign = 0, "", "", None
        if not self._inputs.up[self._source]:
            self._inputs.up[self._source] = True
            self._log_change(logging.INFO, "node endpoint up")

    @abstractmethod
    def _interval(self) -> float:
        """Return the time in seconds from the start of one poll to the start of the next."""

    @abstractmethod
    async def _request(self) -> None:
        """Send the requests of one poll, and evaluate the responses. NodeError if that fails."""

    def _lost(self) -> None:  # noqa: B027 - not all endpoints need it
        """React when the endpoint goes down. By default, do nothing."""

    async def _api(self, patience: float, headers: Mapping[str, str]) -> Api:
        if self._context is None and self._url.startswith("https:"):
            # Create the TLS context in a thread: reading the system's certificates takes too long for the
            # event loop.
            self._context = await asyncio.to_thread(tls_context, self._tls)
        api = Api(self._session, self._url, patience, headers=headers, tls=self._tls, context=self._context)
        api.throttle = self.throttle
        return api

    def _failed(self, error: NodeError) -> None:
        self._inputs.rejected[self._source, error.reason] += 1
        self._failures += 1
        self.error, self.failure = str(error), error.reason
        self.failure_sign = Sign.REMOVED if error.reason == "removed" else sign_of(error)
        if error.reason == "tls":
            self._context = None  # the next poll reads the TLS files again
        if self._inputs.up[self._source] and (error.refused or self._failures >= _DOWN_AFTER):
            self._inputs.up[self._source] = False
            self._lost()
        if not self._inputs.up[self._source]:
            self._log_change(logging.WARNING, "node endpoint down", str(error))

    def _log_change(self, level: int, message: str, error: str = "") -> None:
        """Log a message, unless it is the same as the last one."""
        if self._logged != message + error:
            self._logged = message + error
            event(_log, level, message, url=without_query(self._url), error=error)
