"""The servers of a system and their sidecars."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from raft_exporter.demo.cluster import RaftCluster, SidecarProcess, until
from tests.systems.bounds import PATIENCE
from tests.systems.consul import ConsulServer
from tests.systems.disk import Disk, why_no_disks
from tests.systems.nomad import NomadServer
from tests.systems.openbao import OpenBaoServer, VaultServer
from tests.systems.rqlite import RqliteServer
from tests.systems.server import Server
from tests.systems.variants import Variant

SYSTEMS: Final[dict[str, type[Server]]] = {
    each.system: each for each in (RqliteServer, ConsulServer, NomadServer, VaultServer, OpenBaoServer)
}


class SystemCluster(RaftCluster[Server]):
    """Servers that form one cluster, with one sidecar each. The context stops them at its end."""

    def __init__(self, system: str, variant: Variant, home: Path) -> None:
        super().__init__(home)
        self.kind, self.variant = SYSTEMS[system], variant
        self.servers = self._first_servers()
        self.nodes = {each.id: each for each in self.servers}
        self._token_file = home / self.kind.token_file

    def start(self) -> None:
        """Start the servers, and their sidecars when the cluster is healthy."""
        for disk in self._disks:
            disk.path.mkdir() if why_no_disks() else disk.mount()
        self.servers[0].start_all(self.servers)
        until("one leader", self._agreed_leader, PATIENCE)
        self.leader().bootstrap()
        self.until_healthy()
        self._start_sidecars()

    def stop(self) -> None:
        """Stop all processes, and unmount the file systems of the servers."""
        super().stop()
        for disk in self._disks:
            disk.unmount()

    def until_healthy(self) -> None:
        """Wait until all servers work, agree on the leader, and are voters. DemoError if one has stopped."""
        until("a healthy cluster", self._healthy, PATIENCE)

    def serves(self, server: Server) -> bool:
        """Return whether a server knows a leader, and that leader has it as a member."""
        host = server.leader()
        return any(server.host in leader.members() for leader in self.servers if leader.host == host)

    def write_token(self, lifetime: int = 86_400) -> None:
        """Create a token that expires after some seconds, and write it to the file of the sidecars."""
        self._token_file.touch(mode=0o600)
        self._token_file.write_text(self.leader().make_token(lifetime))

    def _first_servers(self) -> list[Server]:
        hosts = [f"{self.kind.network}.{number + 1}" for number in range(self.variant.voters)]
        return [self.kind(host, hosts, self.home, self.variant) for host in hosts]

    @property
    def _disks(self) -> list[Disk]:
        return [disk for server in self.nodes.values() for disk in server.disks]

    def _agreed_leader(self) -> str | None:
        leaders = {server.leader() for server in self.servers if server.running}
        return leaders.pop() if len(leaders) == 1 else None

    def _healthy(self) -> bool:
        voters = dict.fromkeys((server.host for server in self.servers), True)
        return (
            all(server.pid and self.serves(server) for server in self.servers)
            and self._agreed_leader() is not None
            and all(server.members() == voters for server in self.servers)
        )

    def _start_sidecars(self) -> None:
        if self.variant.token:
            self.write_token()
        (self.home / "sidecars.secret").write_text("a-secret-of-the-sidecars")
        self.sidecars = {server.id: self._sidecar(server) for server in self.servers}
        for sidecar in self.sidecars.values():
            sidecar.start()

    def _sidecar(self, server: Server) -> SidecarProcess:
        return server.sidecar(self._token_file if self.variant.token else None)
