"""TLS for the commands' client: the connections, and what their errors mean for the user."""

import socket
import ssl
from contextlib import suppress
from functools import cached_property
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from requests.adapters import HTTPAdapter
from urllib3.connectionpool import HTTPSConnectionPool

from raft_exporter.cluster.evidence import Sign
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import ClientError, NodeError
from raft_exporter.runtime.text import one_line
from raft_exporter.runtime.this_host import is_this_host
from raft_exporter.runtime.unix_socket import LOCAL_URL
from raft_exporter.sources.certificate_files import names_in
from raft_exporter.sources.tls import is_plain_answer, sign_of, tls_context, unverified_context

_TIMEOUT: Final = 3.0
_MAX_NAMES: Final = 10


class TlsAdapter(HTTPAdapter):
    """Sends the requests of a session to ``url``, and verifies its certificate as the sidecars do.

    The library's own adapter differs from them. For example, it does not trust an intermediate CA alone.
    """

    def __init__(self, url: str, tls: TlsConfig | None) -> None:
        super().__init__()
        self._url, self._tls = url, tls

    @cached_property
    def _pool(self) -> HTTPSConnectionPool:
        tls = self._tls or TlsConfig()
        try:
            context = tls_context(tls)
        except NodeError as error:
            raise ClientError(str(error)) from error
        parts = urlsplit(self._url)
        return HTTPSConnectionPool(
            parts.hostname or "",
            parts.port or 443,
            cert_reqs=context.verify_mode,
            ssl_context=context,
            server_hostname=tls.server_name,
        )

    def get_connection_with_tls_context(self, *_: object, **__: object) -> HTTPSConnectionPool:
        """Return the connections to the one URL."""
        return self._pool

    def cert_verify(self, *_: object, **__: object) -> None:
        """Keep the library from adding its own list of CAs."""


class TlsGreeting(NamedTuple):
    """The answer of a port that speaks TLS. ``names`` are those in its certificate, which is not verified."""

    names: list[str]


def tls_greeting(host: str, port: int) -> TlsGreeting | None:
    """Start a TLS handshake, and send nothing else. Return None if the port does not answer with TLS."""
    context = unverified_context()
    with suppress(OSError, ValueError), socket.create_connection((host, port), _TIMEOUT) as plain:
        try:
            with context.wrap_socket(plain, server_hostname=host) as sock:
                pem = ssl.DER_cert_to_PEM_cert(sock.getpeercert(binary_form=True) or b"")
        except ssl.SSLError as error:
            return TlsGreeting([]) if "ALERT" in (error.reason or "") else None
        with suppress(ValueError):
            return TlsGreeting(names_in(pem.encode()))
        return TlsGreeting([])
    return None


def is_plain_to_another_host(url: str) -> bool:
    """Return whether requests to ``url`` can cross the network without TLS. True for an invalid URL."""
    if url.startswith(("https:", "unix:")):
        return False
    with suppress(OSError, ValueError):
        host = urlsplit(url).hostname or ""
        if is_this_host(host):
            # The name alone is no proof: on the host vault-1, vault-1.dc2.example.org can be another host.
            return not all(is_this_host(str(address[0])) for *_, address in socket.getaddrinfo(host, None))
    return True


def tls_fault(url: str, cause: BaseException) -> str:
    """Return why a request to ``url`` has failed, and what to do, if TLS is the reason. Otherwise empty.

    ``cause`` is the original error. A port with TLS closes a plain connection without any answer, so the
    function then connects once more, to find out whether the port speaks TLS.
    """
    if is_plain_answer(cause):
        return "it answers without TLS. Use http://, or set up TLS there"
    sign = sign_of(cause)
    if sign is Sign.OTHER_CA:
        return "its certificate is not trusted: it is from an unknown CA. Name that CA with --ca-file"
    if sign is Sign.EXPIRED:
        return "its certificate is not trusted: it, or its CA, has expired"
    was_closed = url.startswith("http:") and isinstance(cause, ConnectionResetError)
    if not was_closed and sign is not Sign.CERTIFICATE_LACKS_NAME:
        return ""
    parts = urlsplit(url)
    greeting = tls_greeting(parts.hostname or "", parts.port or (80 if was_closed else 443))
    if greeting is None:
        return ""
    names = one_line(", ".join(greeting.names[:_MAX_NAMES]))
    if not was_closed:
        return f"its certificate is not trusted: it has the wrong name. It is valid for {names or 'no name'}"
    if url == LOCAL_URL:
        return "it requires TLS. Run this as root, or use --url with https:// and --ca-file"
    return f"it requires TLS. Use {parts._replace(scheme='https').geturl()}, and --ca-file"
