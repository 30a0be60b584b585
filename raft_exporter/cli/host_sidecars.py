"""The sidecars that systemd runs on this host, or the one in this pod."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from msgspec.structs import replace

from raft_exporter import config as configuration
from raft_exporter.config import Config
from raft_exporter.config.addresses import parse_listen_address
from raft_exporter.config.schema import DEFAULT_LISTEN, DEFAULT_PORT, TlsConfig
from raft_exporter.config.secret_dir import POD_SECRET_DIR, with_secret_dir
from raft_exporter.runtime.errors import ClientError, ConfigError, StartError
from raft_exporter.runtime.secret import Secret, secret_lines
from raft_exporter.runtime.this_host import is_local_url
from raft_exporter.runtime.units import PLAIN, Unit, units
from raft_exporter.web.client import Credentials, SidecarClient

USUAL_PORTS: Final[Sequence[int]] = range(DEFAULT_PORT, DEFAULT_PORT + 100)
"""The ports for sidecars. ``setup`` gives each new sidecar the first one that is free."""
_LAST: Final = 1 << 16


class HostSidecar(NamedTuple):
    """The sidecar that one systemd unit runs. ``port`` is None if this user can't find out the port."""

    unit: Unit
    url: str
    port: int | None
    config: Config | None = None
    """Its configuration. None if this user can't read it."""

    @property
    def option(self) -> str:
        """The option with which a command asks this sidecar."""
        return f"--system {self.unit.instance}" if self.unit.instance else f"--url {self.url}"

    def is_at(self, url: str) -> bool:
        """Return whether a URL leads to this sidecar."""
        return url == self.url or (is_on_host(url) and (urlsplit(url).port or -1) == self.port)

    def for_others(self, credentials: Credentials, tls: TlsConfig) -> tuple[Credentials, TlsConfig]:
        """Return how a command connects to the other sidecars of this one's cluster.

        The user's ``credentials`` and ``tls`` come first. The token and the TLS files in the sidecar's
        configuration complete them, so that root needs no options on a server.
        """
        if self.config is None:
            return credentials, tls
        if credentials.authorization() is None and self.config.web.token_file:
            with suppress(StartError, IndexError):
                credentials = Credentials(Secret(secret_lines(self.config.web.token_file)[0]))
        configured = self.config.reports.tls
        if tls.ca_file:
            configured = replace(configured, ca_file=tls.ca_file, verify=True)
        if tls.cert_file:
            configured = replace(configured, cert_file=tls.cert_file, key_file=tls.key_file)
        return credentials, configured


def is_on_host(url: str) -> bool:
    """Return whether a URL is valid, and leads to this host."""
    with suppress(ValueError):
        return urlsplit(url).port != 0 and is_local_url(url)
    return False


def host_sidecars() -> list[HostSidecar]:
    """Return the sidecars in the order of their ports, which is the same on all hosts of a cluster."""
    found = [*map(sidecar_of, units())]
    if any(each.unit.instance for each in found) and all(each.port is None for each in found):
        found = _at_usual_ports(found)
    return sorted(found, key=lambda sidecar: sidecar.port or _LAST)


def _at_usual_ports(sidecars: Sequence[HostSidecar]) -> list[HostSidecar]:
    """Return the sidecars, each with the loopback URL at which it answers.

    This is for a user who may open neither the sidecars' configurations nor their sockets. The function sends
    a request to the first few ``USUAL_PORTS``. Each answer names the system that the sidecar monitors, and
    that name shows which unit has the port.
    """
    ports = {}
    for port in USUAL_PORTS[: len(sidecars)]:
        with suppress(ClientError):
            ports[SidecarClient(_local_url(port)).cluster().node.system] = port
    instances = {each.unit.instance for each in sidecars}
    # A unit such as raft-exporter@vault is found by the system in its name. The plain unit raft-exporter has
    # no system in its name, so it gets the first port that no such unit claims.
    ports[""] = next((port for system, port in ports.items() if system not in instances), 0)
    return [
        HostSidecar(each.unit, _local_url(port), port) if (port := ports.get(each.unit.instance, 0)) else each
        for each in sidecars
    ]


def _local_url(port: int) -> str:
    return f"http://127.0.0.1:{port}"


def sidecar_of(unit: Unit) -> HostSidecar:
    """Return how commands reach the sidecar of a unit."""
    is_in_pod = unit == PLAIN and POD_SECRET_DIR.is_dir()
    try:
        config = with_secret_dir(Config(), POD_SECRET_DIR) if is_in_pod else configuration.load(unit.config)
    except ConfigError:
        return HostSidecar(unit, f"unix:{unit.socket}", None)
    has_default_socket = config.web.socket is None and (unit.instance or unit == PLAIN)
    socket = str(unit.socket) if has_default_socket else config.web.socket
    port = port_of(config)
    return HostSidecar(unit, f"unix:{socket}" if socket else _local_url(port), port, config)


def port_of(config: Config) -> int:
    """Return the first TCP port of a sidecar."""
    return parse_listen_address((config.web.listen or (DEFAULT_LISTEN,))[0])[1]
