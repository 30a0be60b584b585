"""A cluster of fake Raft ports, with sidecars of any version."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any, Final

from raft_exporter.demo.ports import free_ports
from tests.upgrade.raft_ports import PortState, RaftPort
from tests.upgrade.sidecars import Clock, H, Sidecar

MEMBERS: Final = ("n1", "n2", "n3", "n4")
"""Only n1 and n2 have sidecars."""

ONLINE: Final = dict.fromkeys(MEMBERS, "online: fresh")
LONG: Final = 60 * H


class FakeCluster:
    """Fake Raft ports, the clock, and the configuration of the sidecars."""

    def __init__(self, home: Path) -> None:
        self.home = home
        self.clock = Clock()
        self.ports = {(node, peer): RaftPort(peer) for node in ("n1", "n2") for peer in MEMBERS}
        """The ports by sidecar and member. Each link can fail separately."""
        self._web = dict(zip(("n1", "n2"), free_ports(2), strict=True))

    def config(self, node: str) -> dict[str, Any]:
        """Return the configuration of the sidecar of a node. Both versions accept it."""
        other = "n2" if node == "n1" else "n1"
        return {
            "node": {"id": node, "raft": self.ports[node, node].address, "heartbeat_timeout": f"{H:g}s"},
            "peers": [
                {"id": peer, "address": self.ports[node, peer].address} for peer in MEMBERS if peer != node
            ],
            "observer": {"listen": []},
            "reports": {"sidecars": [{"id": other, "url": f"http://127.0.0.1:{self._web[other]}"}]},
            "store": {"path": str(self.store(node))},
        }

    def store(self, node: str) -> Path:
        """Return the database of the sidecar of a node."""
        return self.home / f"{node}.db"

    def sidecar(self, node: str, package: Path) -> Sidecar:
        """Return the sidecar of a node with the version in ``package``."""
        return Sidecar(self.clock, package, self.config(node), self._web[node], self.home)

    async def set_state(self, state: PortState, *links: tuple[str, str]) -> None:
        """Set the state of links from sidecars to members."""
        for link in links:
            await self.ports[link].set_state(state)

    async def until_detected(self, *expected: tuple[Sidecar, dict[str, str]], within: float) -> None:
        """Advance the time until each sidecar detects these states. All other members must be online."""

        async def states() -> list[dict[str, str]]:
            return [await each.detected() for each, _ in expected]

        await self.clock.until(states, [ONLINE | states for _, states in expected], within)

    async def until_overridden(
        self, *sidecars: Sidecar, expected: dict[str, tuple[str, ...]], within: float
    ) -> None:
        """Advance the time until each sidecar has these overrides."""

        async def overrides() -> list[dict[str, tuple[str, ...]]]:
            return [await each.overrides() for each in sidecars]

        await self.clock.until(overrides, [expected] * len(sidecars), within)


@asynccontextmanager
async def fake_cluster(home: Path) -> AsyncIterator[FakeCluster]:
    """Open all ports, and close them at the end."""
    cluster = FakeCluster(home)
    await cluster.set_state(PortState.OPEN, *cluster.ports)
    try:
        yield cluster
    finally:
        for port in cluster.ports.values():
            await port.close()
