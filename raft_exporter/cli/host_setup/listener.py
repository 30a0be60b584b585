"""Finds the address at which a local server serves its API, and the TLS files that a sidecar needs.

The requests of this module carry no token.
"""

import ipaddress
import re
import ssl
import tempfile
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.files import CA, CERT, KEY, TLS_FILES, Content
from raft_exporter.cli.host_setup.processes import LocalServer
from raft_exporter.cli.host_setup.systems import ServerSystem
from raft_exporter.cluster.evidence import Sign
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import NodeError, SetupError, TlsFilesError
from raft_exporter.sources.certificate_files import is_same_certificate, names_in
from raft_exporter.sources.tls import is_plain_answer, sign_of, tls_context
from raft_exporter.web.client import cause_of

_LOCAL_NAMES: Final = {"localhost", "127.0.0.1", "::1"}
_OF_A_SERVER: Final = re.compile(r"server\.[^.]+\..+")
"""Matches a name in a server's certificate, such as ``server.dc1.consul``.

On their Raft port, Consul and Nomad treat a client as a server if its certificate has such a name.
"""


class Listener(NamedTuple):
    """The API of a local server, and the TLS ``files`` that a client needs for it."""

    api: ServerConnection
    files: Mapping[str, Content]


def find_listener(server: LocalServer, files: Mapping[str, Content]) -> Listener:
    """Return the first of the server's listeners that answers as its API.

    If none answers, raise the SetupError of the listener that most likely is the API.
    """
    system = server.system

    def order(address: tuple[str, int]) -> tuple[bool, bool, bool]:
        host, port = address
        return (
            port in system.other_ports,
            port not in system.api_ports,
            not ipaddress.ip_address(host).is_loopback,
        )

    addresses = sorted(server.listeners, key=order)
    faults = []
    for host, port in [each for each in addresses if each[1] not in system.other_ports] or addresses[:1]:
        try:
            return _listener(system, join_address(host, port), files)
        except SetupError as error:
            faults.append(error)
    raise faults[0]


def join_address(host: str, port: int) -> str:
    """Return HOST:PORT."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def refuse_certificate_of_server(client: Content, server_names: Collection[str]) -> None:
    """Raise SetupError if the certificate meant for the sidecar is in fact a server's certificate.

    Its key would let the sidecar act as a server. A certificate counts as a server's if it has one of the
    ``server_names``, or a name such as ``server.dc1.consul``.
    """
    names = [name for name in _names(client) if name not in _LOCAL_NAMES]
    if name := next((name for name in names if name in server_names or _OF_A_SERVER.fullmatch(name)), None):
        raise _is_of_server(client, name)


def _is_of_server(client: Content, name: str) -> SetupError:
    return SetupError(
        f"{client.origin} is the certificate of a server ({name}), and its key would let the sidecar act as "
        "one: use a client certificate"
    )


def _listener(system: ServerSystem, address: str, files: Mapping[str, Content]) -> Listener:
    certificate = _certificate_at(f"https://{address}", files)
    if certificate is None:
        api = ServerConnection(f"http://{address}")
        system.identity(api)
        return Listener(api, {})
    names = _names(certificate)
    if not names:
        raise SetupError(
            f"the certificate of https://{address} has no name (SAN), so no client can verify it: give the "
            "server a certificate with its host name or address, and run setup again"
        )
    api = ServerConnection(f"https://{address}", server_name=_server_name(names, f"https://{address}"))
    authorities = {CA: files[CA]} if CA in files else {}
    try:
        return Listener(with_tls(system, api, authorities), authorities)
    except TlsFilesError as error:
        if error.file == CA or CERT not in files or KEY not in files:
            raise
    if is_same_certificate(files[CERT].text.encode(), certificate.text.encode()):
        raise _is_of_server(files[CERT], api.url)
    refuse_certificate_of_server(files[CERT], names)
    return Listener(with_tls(system, api, files), files)


def with_tls(
    system: ServerSystem, api: ServerConnection, files: Mapping[str, Content], *, verify: bool = True
) -> ServerConnection:
    """Return a connection that uses these TLS files, after testing it with one request.

    TlsFilesError if the test fails in a way that a different CA or client certificate could fix.
    """
    api = api._replace(
        context=_context({name: files[name] for name in TLS_FILES if name in files}, verify=verify)
    )
    try:
        system.identity(api)
    except SetupError as error:
        cause = error.__cause__
        if isinstance(cause, ssl.SSLCertVerificationError):
            raise _untrusted(api.url, files, cause) from error
        if isinstance(cause, ssl.SSLError | ConnectionError) and not isinstance(
            cause, ConnectionRefusedError
        ):
            raise _needs_certificate(api.url, files.get(CERT)) from error
        raise
    return api


def _untrusted(url: str, files: Mapping[str, Content], cause: ssl.SSLCertVerificationError) -> SetupError:
    trusted = files[CA].origin if CA in files else "this system"
    what = f"{trusted} does not verify the certificate of {url} ({cause.verify_message})"
    if sign_of(cause) is Sign.CERTIFICATE_LACKS_NAME:
        name = _name_to_verify(url, files) or "a name in that certificate"
        return SetupError(
            f"{what}: set node.api.tls.server_name to {name} in the sidecar's configuration, "
            "restart the sidecar, and run setup again"
        )
    if sign_of(cause) is Sign.EXPIRED:
        what += ". Renew the server's certificate. Or, if the CA has expired"
    return TlsFilesError(what, CA)


def _name_to_verify(url: str, files: Mapping[str, Content]) -> str | None:
    """Return a name in the listener's certificate, or None if it has none."""
    certificate = _certificate_at(url, files)
    if not certificate or not (names := _names(certificate)):
        return None
    return _server_name(names, url) or urlsplit(url).hostname


def _certificate_at(url: str, files: Mapping[str, Content]) -> Content | None:
    """Return the certificate of a listener without verifying it, or None if the listener has no TLS."""
    try:
        with ServerConnection(url, _context(files, verify=False)).open() as sock:
            der = sock.getpeercert(binary_form=True) if isinstance(sock, ssl.SSLSocket) else None
            return Content(ssl.DER_cert_to_PEM_cert(der), url) if der else None
    except OSError as error:
        if is_plain_answer(error):
            return None
        # Before TLS 1.3, a missing or rejected client certificate makes the handshake itself fail.
        if "ALERT" in str(getattr(error, "reason", "")):
            raise _needs_certificate(url, files.get(CERT)) from error
        raise SetupError(f"can't query {url}: {cause_of(error)}") from error


def _needs_certificate(url: str, client: Content | None) -> SetupError:
    what = f"rejects the client certificate in {client.origin}" if client else "requires a client certificate"
    return TlsFilesError(f"{url} {what}", CERT)


def _server_name(names: list[str], url: str) -> str | None:
    """Return the TLS server name that the sidecar should expect, chosen from a certificate's ``names``.

    Return None if the host of ``url`` is one of the ``names``. The default check of the host name then
    passes.
    """
    if urlsplit(url).hostname in names:
        return None
    return next((name for name in names if name not in _LOCAL_NAMES), names[0]).replace("*", "any")


def _names(chain: Content) -> list[str]:
    try:
        return names_in(chain.text.encode())
    except ValueError as error:
        raise SetupError(f"{chain.origin}: expected a certificate as PEM, but it is damaged") from error


def _context(files: Mapping[str, Content], *, verify: bool = True) -> ssl.SSLContext:
    """Return the TLS context that the sidecar will have with these files.

    They are written to a temporary folder, because the module ``ssl`` loads a key only from a file.
    """
    with tempfile.TemporaryDirectory() as folder:
        paths = {name: Path(folder, name) for name in files}
        for name, path in paths.items():
            path.write_text(files[name].text, encoding="utf-8")
        ca, cert, key = (str(paths[name]) if name in paths else None for name in (CA, CERT, KEY))
        try:
            return tls_context(TlsConfig(ca, cert, key, verify=verify))
        except NodeError as error:
            message = str(error)
            for name, path in paths.items():
                message = message.replace(str(path), files[name].origin)
            raise SetupError(message) from error
