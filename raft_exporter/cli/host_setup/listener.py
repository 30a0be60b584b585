"""Finds the listener with the API of a local server, and what a sidecar needs for it. It sends no token."""

from __future__ import annotations

import ipaddress
import re
import ssl
import tempfile
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.files import CA, CERT, KEY, Content
from raft_exporter.cli.host_setup.processes import LocalServer
from raft_exporter.cli.host_setup.systems import ServerSystem
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import NodeError, SetupError
from raft_exporter.sources.certificate_files import names_in
from raft_exporter.sources.tls import tls_context
from raft_exporter.web.client import cause_of

_LOCAL_NAMES: Final = {"localhost", "127.0.0.1", "::1"}
_OF_A_SERVER: Final = re.compile(r"server\.[^.]+\..+")
"""With this name, Consul and Nomad accept a certificate on their Raft port."""
_NO_TLS: Final = {"WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "PACKET_LENGTH_TOO_LONG"}
"""How OpenSSL fails if the answer is plain HTTP."""


class Listener(NamedTuple):
    """The API of a local server. ``files`` are the TLS files that it needs."""

    api: ServerConnection
    files: Mapping[str, Content]


def find_listener(server: LocalServer, files: Mapping[str, Content]) -> Listener:
    """Return the first listener that answers. SetupError with the fault of the most likely one."""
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
    """Raise SetupError if a client certificate has the name of a server."""
    names = [name for name in names_in(_first_certificate(client)) if name not in _LOCAL_NAMES]
    if name := next((name for name in names if name in server_names or _OF_A_SERVER.fullmatch(name)), None):
        raise _is_of_server(client, name)


def _is_of_server(client: Content, name: str) -> SetupError:
    return SetupError(
        f"{client.origin} is the certificate of a server ({name}), and its key would let the sidecar act as "
        "one: use a client certificate"
    )


def _listener(system: ServerSystem, address: str, files: Mapping[str, Content]) -> Listener:
    certificate = _certificate_at(system, f"https://{address}", files)
    if certificate is None:
        api = ServerConnection(f"http://{address}")
        system.identity(api)
        return Listener(api, {})
    names = names_in(certificate)
    api = ServerConnection(f"https://{address}", server_name=_server_name(names, f"https://{address}"))
    try:
        return _tried(system, api, {CA: files[CA]} if CA in files else {})
    except SetupError as error:
        cause = error.__cause__
        if isinstance(cause, ssl.SSLCertVerificationError):
            trusted = files[CA].origin if CA in files else "this system"
            raise SetupError(
                f"{trusted} does not verify the certificate of {api.url} ({cause.verify_message}): set "
                f"{system.variables[0].prefix}CACERT to the CA that issued it"
            ) from error
        if not isinstance(cause, ssl.SSLError | ConnectionError):
            raise
    if CERT not in files or KEY not in files:
        raise _needs_certificate(system, api.url)
    if _first_certificate(files[CERT]) == certificate:
        raise _is_of_server(files[CERT], api.url)
    refuse_certificate_of_server(files[CERT], names)
    return _tried(system, api, files)


def _tried(system: ServerSystem, api: ServerConnection, files: Mapping[str, Content]) -> Listener:
    api = api._replace(context=_context(files))
    system.identity(api)
    return Listener(api, files)


def _certificate_at(system: ServerSystem, url: str, files: Mapping[str, Content]) -> bytes | None:
    """Return the certificate of a listener without verifying it, or None if the listener has no TLS."""
    try:
        with ServerConnection(url, _context(files, verify=False)).open() as sock:
            return sock.getpeercert(binary_form=True) if isinstance(sock, ssl.SSLSocket) else None
    except OSError as error:
        reason = str(getattr(error, "reason", ""))
        if reason in _NO_TLS:
            return None
        if "ALERT" in reason and CERT not in files:  # before TLS 1.3, the handshake itself fails
            raise _needs_certificate(system, url) from error
        raise SetupError(f"can't query {url}: {cause_of(error)}") from error


def _needs_certificate(system: ServerSystem, url: str) -> SetupError:
    prefix = system.variables[0].prefix
    return SetupError(f"{url} requires a client certificate: set {prefix}CLIENT_CERT and {prefix}CLIENT_KEY")


def _server_name(names: list[str], url: str) -> str | None:
    """Return a name that the certificate has. None if it has the host of the URL."""
    if urlsplit(url).hostname in names or not names:
        return None
    return next((name for name in names if name not in _LOCAL_NAMES), names[0]).replace("*", "any")


def _first_certificate(chain: Content) -> bytes:
    try:
        return ssl.PEM_cert_to_DER_cert("".join(chain.text.partition(ssl.PEM_FOOTER)[:2]))
    except ValueError as error:
        raise SetupError(f"{chain.origin}: expected a certificate as PEM") from error


def _context(files: Mapping[str, Content], *, verify: bool = True) -> ssl.SSLContext:
    """Return the context that the sidecar will have. The module ``ssl`` loads a key only from a file."""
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
