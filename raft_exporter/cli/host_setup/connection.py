"""Sends the requests of ``setup`` to a server's API.

They use no proxy and follow no redirect, so a token reaches no other host.
"""

import http.client
import json
import socket
import ssl
from collections.abc import Mapping
from contextlib import closing, suppress
from typing import Any, Final, NamedTuple
from urllib.parse import urlsplit

from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import one_line
from raft_exporter.web.client import cause_of

_TIMEOUT: Final = 5.0
_ANSWER_TIMEOUT: Final = 20.0
"""Seconds to wait for a response. Consul and Nomad hold a request for a while if they have no leader."""
_MAX_BODY: Final = 4 << 20


class ServerAnswer(NamedTuple):
    """The status of a response, and its decoded JSON. If the body is not JSON, ``body`` is its text."""

    status: int
    body: Any


class ServerConnection(NamedTuple):
    """An API, and the token for it. ``context`` and ``server_name`` apply to an https URL."""

    url: str
    context: ssl.SSLContext | None = None
    server_name: str | None = None
    token_header: str = ""
    token: Secret | None = None

    def open(self) -> socket.socket:
        """Connect, and complete the TLS handshake. OSError if that fails."""
        url = urlsplit(self.url)
        if url.scheme == "unix":
            return unix_socket.connect(url.path, _TIMEOUT)
        is_tls = url.scheme == "https"
        sock = socket.create_connection((url.hostname, url.port or (443 if is_tls else 80)), _TIMEOUT)
        if not is_tls:
            return sock
        # Closing the plain socket is safe, because the TLS socket takes over its file descriptor.
        with sock:
            context = self.context or ssl.create_default_context()
            return context.wrap_socket(sock, server_hostname=self.server_name or url.hostname)

    def send(self, method: str, path: str, body: object = None) -> ServerAnswer:
        """Return the answer to a request, with any status. SetupError if there is none."""
        url = urlsplit(self.url)
        headers = {self.token_header: self.token.reveal()} if self.token else {}
        prefix = url.path if url.netloc else ""
        try:
            with closing(http.client.HTTPConnection(url.netloc or "localhost")) as connection:
                connection.sock = self.open()
                connection.sock.settimeout(_ANSWER_TIMEOUT)
                connection.request(method, prefix + path, json.dumps(body) if body else None, headers)
                response = connection.getresponse()
                text = response.read(_MAX_BODY).decode(errors="replace")
        except OSError as error:
            raise SetupError(f"can't query {self.url}: {cause_of(error)}") from error
        except http.client.HTTPException as error:
            raise SetupError(f"{self.url} does not answer with HTTP") from error
        with suppress(ValueError, RecursionError):
            return ServerAnswer(response.status, json.loads(text))
        return ServerAnswer(response.status, text)

    def call(self, method: str, path: str, body: Mapping[str, object] | None = None) -> Any:
        """Return the JSON of a successful request. SetupError otherwise."""
        return self.accepted(path, self.send(method, path, body))

    def accepted(self, path: str, answer: ServerAnswer) -> Any:
        """Return the JSON of an answer. SetupError with the server's reason if the request has failed."""
        if 200 <= answer.status < 300:
            return answer.body
        errors = answer.body.get("errors") if isinstance(answer.body, dict) else None
        reason = " ".join(str(errors[0] if errors and isinstance(errors, list) else answer.body).split())
        reason = reason.replace(self.token.reveal(), "***") if self.token else reason
        if 300 <= answer.status < 400:
            reason = "it redirects to another server, and setup does not follow"
        elif "No cluster leader" in reason:
            reason = "the cluster has no leader, and setup needs one: repair the cluster, and run setup again"
        raise SetupError(one_line(f"{self.url}{path}: status {answer.status}: {reason[:200]}"), answer.status)


def field(body: Any, *path: str) -> Any:
    """Return a value in a JSON answer. SetupError if it is missing."""
    for key in path:
        if not isinstance(body, dict) or body.get(key) is None:
            raise SetupError(f"expected {'.'.join(path)} in the server's answer")
        body = body[key]
    return body
