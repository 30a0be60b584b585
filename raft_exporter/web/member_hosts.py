"""Tells the hosts of a cluster's members from strangers, by the address that a request comes from.

``access.py`` asks this for a sidecar that has a token for its server, but no password of its own.
"""

import asyncio
import socket
import time
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Final

from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.config.urls import host_of_url
from raft_exporter.runtime.tasks import start_once

type Address = IPv4Address | IPv6Address

FORGOTTEN_AFTER: Final = 600.0
"""Seconds without a request for a report, after which the address of a sidecar is a stranger's again."""
LOOKUP_AGE: Final = 30.0
"""Seconds after which the members' names are looked up again."""
LOOKUP_AGE_FOR_STRANGER: Final = 2.0
"""The same after a request from an unknown address, which may be a member's new one."""
_LOOKUP_PATIENCE: Final = 0.2
"""Seconds for which a request waits for the lookups. A request for a report times out after 0.5 s."""


def hosts_of(state: ClusterState, urls: Mapping[str, str]) -> dict[str, set[str]]:
    """Return the host of each other member's Raft address, and that of its sidecar's URL in ``urls``."""
    hosts = {peer: {host_of(member.server.address)} for peer, member in state.members.items()}
    return {
        peer: (found | {host_of_url(urls[peer])} if peer in urls else found) - {""}
        for peer, found in hosts.items()
        if peer != state.node.id
    }


@lru_cache(maxsize=1024)
def parse_ip(host: str) -> Address | None:
    """Return an IP address without its zone, and as IPv4 if it is a mapped one. None for any other text."""
    try:
        address = ip_address(host.partition("%")[0])
    except ValueError:
        return None
    return (isinstance(address, IPv6Address) and address.ipv4_mapped) or address


class MemberHosts:
    """The addresses of the other members. ``hosts`` returns their names or IP addresses, by member id.

    An address is also a member's while a known sidecar keeps asking for reports from it. So a member that the
    cluster has removed still learns that from the reports, and a host with several addresses is recognized by
    its signed requests, or by a pass that ``is_members_pass`` accepts.
    """

    def __init__(
        self,
        hosts: Callable[[], Mapping[str, Collection[str]]],
        is_members_pass: Callable[[str], bool],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._hosts = hosts
        self.is_members_pass = is_members_pass
        self._clock = clock
        self._asked_at: dict[Address, float] = {}
        """When a known sidecar last asked for a report from each address."""
        self._resolved: dict[str, set[Address | None]] = {}
        self._looked_up_at = NEVER
        self._lookups: dict[str, asyncio.Task[None]] = {}
        """The lookups that are running, by name."""

    async def include(self, address: Address) -> bool:
        """Return whether an address is that of a member."""
        if self._is_known(address):
            self._look_up_names(LOOKUP_AGE)
            return True
        self._look_up_names(LOOKUP_AGE_FOR_STRANGER)
        if self._lookups:
            await asyncio.wait(self._lookups.values(), timeout=_LOOKUP_PATIENCE)
        return self._is_known(address)

    def add_sidecar(self, address: Address) -> None:
        """Record that a member's sidecar has asked for a report from this address."""
        if address not in self._asked_at:
            self._asked_at = {each: at for each, at in self._asked_at.items() if self._has_asked(each)}
        self._asked_at[address] = self._clock()

    def is_empty(self) -> bool:
        """Return whether no other member is known."""
        return not self._hosts()

    def close(self) -> None:
        """Cancel the running lookups."""
        for lookup in self._lookups.values():
            lookup.cancel()

    def _is_known(self, address: Address) -> bool:
        return self._has_asked(address) or any(
            address in self._addresses(hosts) for hosts in self._hosts().values()
        )

    def _has_asked(self, address: Address) -> bool:
        return self._clock() - self._asked_at.get(address, NEVER) < FORGOTTEN_AFTER

    def _addresses(self, hosts: Collection[str]) -> set[Address]:
        found = (each for host in hosts for each in self._resolved.get(host) or [parse_ip(host)])
        return {each for each in found if each is not None}

    def _look_up_names(self, max_age: float) -> None:
        """Start a lookup for each member's name, if the last ones began ``max_age`` seconds ago or more."""
        if self._clock() - self._looked_up_at < max_age:
            return
        self._looked_up_at = self._clock()
        names = {host for hosts in self._hosts().values() for host in hosts if parse_ip(host) is None}
        self._resolved = {name: found for name, found in self._resolved.items() if name in names}
        for name in names - self._lookups.keys():
            self._lookups[name] = start_once("lookup", self._look_up(name))

    async def _look_up(self, name: str) -> None:
        """Store the addresses of a name. The last ones stay if the name server fails."""
        try:
            with suppress(UnicodeError):  # not a host name
                found = await asyncio.get_running_loop().getaddrinfo(name, None, type=socket.SOCK_STREAM)
                self._resolved[name] = {parse_ip(str(address[0])) for *_, address in found}
        except OSError as error:
            if error.errno in {socket.EAI_NONAME, socket.EAI_NODATA}:
                self._resolved.pop(name, None)
        finally:
            del self._lookups[name]
