"""The command ``healthcheck``, for containers and service managers.

It runs every few seconds, so it imports only what it needs and uses ``http.client``.
"""

import contextlib
import http.client
import ipaddress
import signal
import ssl
from collections.abc import Iterator
from typing import Final
from urllib.parse import SplitResult, urlsplit

import click

from raft_exporter.runtime.errors import ClientError, system_reason
from raft_exporter.runtime.unix_socket import LOCAL_URL, connect, local_url, sidecar_at

_PATH: Final = "/-/healthy"
_TIMEOUT: Final = 2.0
_HEALTHY: Final = {200, 401, 429}
"""The HTTP statuses that count as healthy.

A sidecar that rejects a request for missing credentials or a rate limit still responds.
"""


def _base_url(_: click.Context, __: click.Parameter, text: str) -> SplitResult:
    printable = text.isascii() and text.isprintable() and " " not in text
    with contextlib.suppress(ValueError):  # an invalid host name or port
        url = urlsplit(text)
        if url.scheme == "unix" and not url.netloc and url.path.startswith("/"):
            return url
        name = (url.hostname or "").encode("idna")
        if printable and url.scheme in {"http", "https"} and name and url.port != 0 and "@" not in url.netloc:
            return url
    raise click.BadParameter(f"expected a URL such as {LOCAL_URL}, without a password")


@click.command(epilog="Example: raft-exporter healthcheck")
@click.option(
    "--url",
    default=local_url,
    callback=_base_url,
    help="URL of the sidecar, or unix:/path of its socket. Default: the sidecar on this host. On loopback "
    "addresses, the certificate is not verified. For others, SSL_CERT_FILE can name the CA.",
)
def healthcheck(url: SplitResult) -> None:
    """Check that a sidecar responds.

    For containers. The exit code is 0 if it responds within 2 seconds, and 1 otherwise.
    """
    shown = url._replace(path=url.path.rstrip("/") + _PATH).geturl()
    failed = f"{sidecar_at(url.geturl())} is not healthy"
    try:
        with _time_limit(_TIMEOUT):
            fault = _request(url)
    except TimeoutError as error:
        raise ClientError(f"{failed}: no answer within {_TIMEOUT:g} s") from error
    except http.client.HTTPException as error:
        raise ClientError(f"{failed}: not an HTTP response; try https") from error
    except OSError as error:
        raise ClientError(f"{failed}: {_reason(error)}") from error
    if fault is not None:
        raise ClientError(f"{failed}: {fault}")
    click.echo(f"{shown}: ok")


def _request(url: SplitResult) -> str | None:
    """Send a request, and return what is wrong with the response, or None if the sidecar is healthy.

    OSError or HTTPException if there is no response.
    """
    host = url.hostname or ""
    if url.scheme == "unix":
        over_socket = http.client.HTTPConnection("localhost")
        over_socket.sock = connect(url.path)
        return _check_status(over_socket, "")
    if url.scheme == "http":
        try:
            return _check_status(http.client.HTTPConnection(host, url.port), url.path)
        except ConnectionResetError:
            # A port with TLS closes a plain connection without an answer.
            if not _speaks_tls(host, url.port or http.client.HTTP_PORT):
                raise
            if url.geturl() != LOCAL_URL:
                return "it requires TLS; try https"
    connection = http.client.HTTPSConnection(host, url.port, context=_tls_context(host))
    try:
        return _check_status(connection, url.path)
    except ssl.SSLEOFError, ssl.SSLZeroReturnError, ConnectionResetError, BrokenPipeError:
        # A sidecar that requires a client certificate closes the connection in this way, because asyncio
        # sends no TLS alert. Closing the connection needs a running event loop, so the sidecar is healthy.
        return None
    except ssl.SSLError as error:
        if "_ALERT_" in (error.reason or ""):
            return None
        raise


def _check_status(connection: http.client.HTTPConnection, path: str) -> str | None:
    with contextlib.closing(connection):
        connection.request("GET", path.rstrip("/") + _PATH, headers={"Connection": "close"})
        status = connection.getresponse().status
    return None if status in _HEALTHY else f'it answers "{http.client.responses.get(status, status)}"'


def _speaks_tls(host: str, port: int) -> bool:
    with contextlib.closing(http.client.HTTPSConnection(host, port, context=_unverified())) as connection:
        try:
            connection.connect()
        except ssl.SSLError, ConnectionError:
            return False
    return True


def _tls_context(host: str) -> ssl.SSLContext:
    if _is_loopback(host):
        # The certificate is for the name that other hosts use, and nothing can intercept a loopback
        # connection.
        return _unverified()
    context = ssl.create_default_context()
    # Accept the same CAs as the sidecars, such as an intermediate one without its root.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


def _unverified() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _reason(error: OSError) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"its certificate is not trusted: {error.verify_message}"
    if isinstance(error, ssl.SSLError) and error.reason == "WRONG_VERSION_NUMBER":
        return "not a TLS response; try http"
    return system_reason(error)


@contextlib.contextmanager
def _time_limit(seconds: float) -> Iterator[None]:
    """Raise TimeoutError after so many seconds in total; a socket timeout applies to each read only."""

    def end(_: int, __: object) -> None:
        raise TimeoutError

    before = signal.signal(signal.SIGALRM, end)
    signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)
