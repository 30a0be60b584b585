"""Tests whether new TCP connections reach the gossip ports of the other Consul or Nomad servers.

A running server gossips over UDP, so a firewall that lacks the TCP port shows no fault. But a server that
restarts needs TCP to join again. Only the gossip of the local cluster matters for that, not Consul's WAN.

The test closes its connection without sending a byte. hashicorp/memberlist logs that only at the level DEBUG
(``handleConn`` in ``net.go``).
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final, TypeAlias

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.config.addresses import parse_address
from raft_exporter.runtime.errors import ConfigError

_INTERVAL: Final = 10.0
"""Seconds between two tests of a port. One that has stopped working is tested again after a second."""
_PATIENCE: Final = 2.0
_FAILURES: Final = 2
"""How many tests in a row must fail. A server that starts or stops closes its ports one after the other."""

Targets: TypeAlias = Mapping[str, tuple[str, int] | None]
"""The host and gossip port of each server to test, by id. None if the port is unknown."""


def gossip_targets(state: ClusterState, ports: Mapping[str, int]) -> Targets:
    """Return the other voters that are online. A server that is down has no open port, and is not tested."""
    return {
        voter.server.id: _address(voter.server.address, ports.get(voter.server.id))
        for voter in state.members.voters
        if voter.server.id != state.node.id and voter.detected.state is State.ONLINE
    }


def _address(raft_address: str, port: int | None) -> tuple[str, int] | None:
    try:
        return (parse_address(raft_address)[0], port) if port else None
    except ConfigError:
        return None


async def connects(host: str, port: int) -> bool:
    """Return whether a new TCP connection works."""
    try:
        async with asyncio.timeout(_PATIENCE):
            _, writer = await asyncio.open_connection(host, port)
    except OSError, UnicodeError:
        return False
    writer.close()
    return True


@dataclass
class _Tests:
    """The tests of one server's port since that server came online."""

    due: float = NEVER
    failures: int = 0


class GossipPorts:
    """Tests the gossip port of each of the ``targets``.

    A port counts as blocked only if it has worked since this sidecar started. One that has never worked can
    be closed to the sidecar alone, for example to a container with its own address.
    """

    def __init__(
        self, targets: Callable[[], Targets], connect: Callable[[str, int], Awaitable[bool]] = connects
    ) -> None:
        self._targets, self._connect = targets, connect
        self._tests: dict[str, _Tests] = {}
        self._has_worked: set[str] = set()

    @property
    def signs(self) -> tuple[tuple[str, Sign], ...]:
        """Each server whose port is blocked or untested, with that sign."""
        return tuple(self._signs())

    def _signs(self) -> Iterator[tuple[str, Sign]]:
        for peer, tests in self._tests.items():
            if peer not in self._has_worked:
                yield peer, Sign.GOSSIP_PORT_UNTESTED
            elif tests.failures >= _FAILURES:
                yield peer, Sign.GOSSIP_PORT_BLOCKED

    async def run(self) -> None:
        """Test the ports until cancelled."""
        while True:
            await self.test(asyncio.get_running_loop().time())
            await asyncio.sleep(1)

    async def test(self, now: float) -> None:
        """Test the ports that are due."""
        targets = self._targets()
        self._tests = {peer: self._tests.get(peer, _Tests()) for peer in targets}
        due = {peer: where for peer, where in targets.items() if where and now >= self._tests[peer].due}
        results = await asyncio.gather(*(self._connect(*where) for where in due.values()))
        for peer, works in zip(due, results, strict=True):
            tests = self._tests[peer]
            tests.failures = 0 if works else tests.failures + 1
            if works:
                self._has_worked.add(peer)
            hurries = not works and (peer in self._has_worked or tests.failures < _FAILURES)
            tests.due = now if hurries else now + _INTERVAL
