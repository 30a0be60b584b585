"""Parses and checks the hosts, addresses and socket paths in the configuration."""

import ipaddress
import re
from functools import lru_cache
from pathlib import Path

from raft_exporter.runtime.text import unexpected

ADDRESS = "an address 'host:port', with IPv6 in brackets as in '[::1]:7000'"
LISTEN_ADDRESS = "an address to listen on: 'host:port', '[v6]:port', or ':port' for all addresses"
OBSERVER_LISTEN = "'unix:/path/of/socket' or 'tcp:host:port' on a loopback host"
SOCKET_PATH = "the path of a Unix socket such as '/run/x.sock', or an empty string"
TELEMETRY_LISTEN = "'udp:host:port' or 'unixgram:/path/of/socket'"
HOST_NAME = "the name of a host"
_ADDRESS = re.compile(r"(?:\[(?P<v6>[^\[\]]+)\]|(?P<name>[^\[\]:]*)):(?P<port>0|[1-9][0-9]{0,4})")
_HOST_NAME = re.compile(r"[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,251}[A-Za-z0-9_.])?")
_IPV6 = re.compile(r"[0-9A-Fa-f:.]+(?:%[A-Za-z0-9_.-]+)?")
# The path of a Unix socket has 108 bytes on Linux, including a zero byte at the end.
_SOCKET_PATH_BYTES = 107


def parse_address(text: str) -> tuple[str, int]:
    """Split ``host:port`` or ``[v6]:port`` into the host without brackets and the port."""
    parts = split_address(text)
    if parts is None or not parts[0] or parts[1] == 0:
        raise unexpected(ADDRESS, text)
    return parts


def parse_listen_address(text: str) -> tuple[str, int]:
    """Split an address to listen on into host and port. An empty host means all addresses."""
    parts = split_address(text)
    if parts is None:
        raise unexpected(LISTEN_ADDRESS, text)
    return parts


def parse_observer_listen(text: str) -> Path | tuple[str, int]:
    """Return the path of a Unix socket, or a loopback host and port.

    Other hosts are not allowed, because the observer's connection has no authentication.
    """
    scheme, _, rest = text.partition(":")
    if scheme == "unix" and is_socket_path(rest):
        return Path(rest)
    parts = split_address(rest) if scheme == "tcp" else None
    if parts is None or not _is_loopback(parts[0]):
        raise unexpected(OBSERVER_LISTEN, text)
    return parts


def parse_telemetry_listen(text: str) -> Path | tuple[str, int]:
    """Return the path of a Unix datagram socket, or a host and port."""
    scheme, _, rest = text.partition(":")
    if scheme == "unixgram" and is_socket_path(rest):
        return Path(rest)
    parts = split_address(rest) if scheme == "udp" else None
    if parts is None:
        raise unexpected(TELEMETRY_LISTEN, text)
    return parts


def parse_socket_path(text: str) -> str:
    """Check the path of a Unix socket, which may be empty, and return it unchanged."""
    if text and not is_socket_path(text):
        raise unexpected(SOCKET_PATH, text)
    return text


def parse_host_name(text: str) -> str:
    """Check the name or address of a host, and return it unchanged."""
    if _HOST_NAME.fullmatch(text) is None and _ip(text) is None:
        raise unexpected(HOST_NAME, text)
    return text


def same_host_key(host: str) -> str:
    """Return the same key for different spellings of a host (upper and lower case, long and short IPv6)."""
    return str(ipaddress.IPv6Address(host)) if ":" in host else host.lower()


def same_address_key(text: str) -> tuple[str, int]:
    """Return the same key for different spellings of an address."""
    host, port = parse_address(text)
    return (same_host_key(host), port)


@lru_cache(maxsize=1024)  # the addresses of all members are parsed at each run of the failure detector
def split_address(text: str) -> tuple[str, int] | None:
    """Return host and port, or None if the text is no address. The host can be empty, the port 0."""
    match = _ADDRESS.fullmatch(text)
    if match is None:
        return None
    v6, name, port = match["v6"], match["name"], int(match["port"])
    if port > 65_535 or not (_is_ipv6(v6) if v6 is not None else _is_host(name)):
        return None
    return (name if v6 is None else v6, port)


def is_socket_path(text: str) -> bool:
    """Return whether a Unix socket can have this path."""
    return text.startswith("/") and text.isprintable() and len(text.encode()) <= _SOCKET_PATH_BYTES


def _is_ipv6(text: str) -> bool:
    return _IPV6.fullmatch(text) is not None and isinstance(_ip(text), ipaddress.IPv6Address)


def _is_host(name: str) -> bool:
    if not name or not name.strip("0123456789."):
        return not name or _ip(name) is not None
    return _HOST_NAME.fullmatch(name) is not None


def _is_loopback(host: str) -> bool:
    ip = _ip(host)
    return host.lower() == "localhost" if ip is None else ip.is_loopback


def _ip(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None
