"""Parses and compares Raft addresses, without DNS lookups."""

import ipaddress
import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Final

from raft_exporter.cluster.evidence import Server

_HOST_AND_PORT: Final = re.compile(r"(?:\[[^\[\]]+\]|[A-Za-z0-9_.-]+):(?P<port>[1-9][0-9]{0,4})")
_MAX_PORT: Final = 65_535
_DNS_LABEL: Final = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")


def is_dns_label(text: str) -> bool:
    """Return whether a text can name a pod, a namespace, a release or a Secret. It needs no quotes."""
    return _DNS_LABEL.fullmatch(text) is not None


def is_portless(address: str) -> bool:
    """Return whether a Raft address has a form other than ``host:port``. An empty address does not count.

    For example, a node on a message bus can have only its name as its address.
    """
    match = _HOST_AND_PORT.fullmatch(address)
    return bool(address) and (match is None or int(match["port"]) > _MAX_PORT)


@lru_cache(maxsize=1024)
def host_of(address: str) -> str:
    """Return the host of an address, without brackets."""
    return address.rpartition(":")[0].strip("[]").lower()


@lru_cache(maxsize=1024)
def ip_of(address: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Return the IP address in ``host:port``, or None if the host is a name."""
    try:
        return ipaddress.ip_address(host_of(address))
    except ValueError:
        return None


def at_loopback(servers: Iterable[Server]) -> set[str]:
    """Return the ids of the servers with a loopback address.

    The result is empty if all servers have one, because the whole cluster then runs on one host.
    """
    local = {server.id: is_loopback(server.address) for server in servers if server.address}
    return set() if all(local.values()) else {peer for peer, is_local in local.items() if is_local}


def differ(address: str, other: str) -> bool:
    """Return whether two addresses are certainly different.

    They are if their ports differ. With equal ports, they are if they have two different host names, or two
    different IP addresses.

    The result is false in the uncertain cases:

    - One address is empty.
    - The ports are equal, and one host is a name and the other an IP address. The name can resolve to that IP
      address.
    - The ports are equal, and ``address`` has a wildcard host such as 0.0.0.0.
    """
    ip, other_ip = ip_of(address), ip_of(other)
    if not address or not other:
        return False
    if address.rpartition(":")[2] != other.rpartition(":")[2]:
        return True
    if ip is None and other_ip is None:
        return host_of(address) != host_of(other)
    return ip is not None and other_ip is not None and ip != other_ip and not ip.is_unspecified


def is_loopback(address: str) -> bool:
    """Return whether the host in ``host:port`` is localhost or a loopback IP address."""
    ip = ip_of(address)
    return host_of(address) == "localhost" if ip is None else ip.is_loopback
