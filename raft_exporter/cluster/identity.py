"""Who answers at the address of a member: an answer is a sign of life only if nothing contradicts it."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable
from functools import lru_cache
from typing import NamedTuple

from raft_exporter.cluster.evidence import Report, Server


class Stranger(NamedTuple):
    """Another node at the address of a member. Its sidecar has reported it from ``since`` until ``at``."""

    id: str
    since: float
    at: float
    in_other_cluster: bool
    """It serves the clients of another cluster. It can have the id of the member."""


def host_of(address: str) -> str:
    """Return the host of an address, without brackets."""
    return address.rpartition(":")[0].strip("[]").lower()


@lru_cache
def ip_of(address: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Return the IP address in an address with a port, or None if it has a name."""
    try:
        return ipaddress.ip_address(host_of(address))
    except ValueError:
        return None


def at_loopback(servers: Iterable[Server]) -> set[str]:
    """Return the ids of the servers that only their own host reaches, while others have a real address."""
    local = {server.id: _is_loopback(server.address) for server in servers if server.address}
    return set() if all(local.values()) else {peer for peer, is_local in local.items() if is_local}


def differ(address: str, other: str) -> bool:
    """Return whether two addresses are different ones. A name can stand for any IP address."""
    ip, other_ip = ip_of(address), ip_of(other)
    if not address or not other:
        return False
    if address.rpartition(":")[2] != other.rpartition(":")[2]:
        return True
    if ip is None and other_ip is None:
        return host_of(address) != host_of(other)
    return ip is not None and other_ip is not None and ip != other_ip and not ip.is_unspecified


def is_of_other_cluster(report: Report, cluster_id: str, leader: Server | None) -> bool:
    """Return whether a reporter belongs to another cluster than this node, which has this id and leader.

    Vault has an id for each cluster. Otherwise, both have a leader, and the reporter does not know ours. A
    member that is behind can lack our leader in its configuration too, but then it follows this leader.
    """
    if report.cluster_id and cluster_id:
        return report.cluster_id != cluster_id
    ours = set() if leader is None else {leader.id, leader.address} - {""}
    if not ours or not report.leader or report.leader in ours or report.configuration is None:
        return False
    return all(ours.isdisjoint((each.id, each.address)) for each in report.configuration.servers)


def _is_loopback(address: str) -> bool:
    ip = ip_of(address)
    return host_of(address) == "localhost" if ip is None else ip.is_loopback
