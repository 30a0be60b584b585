"""The systems for which the sidecars only know the Raft ports, with the commands of docs/systems.md.

Each server has a simulated host of its own, so that it can use its default ports.
"""

from __future__ import annotations

import re
import shutil
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

import pytest
from msgspec import Struct

from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import Process, ProcessGroup, until
from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.cluster_view import ClusterView
from raft_exporter.web.client import SidecarClient
from tests.harness.network import NamespaceThread, Network

pytestmark = pytest.mark.slow

PAGE: Final = (Path(__file__).parents[2] / "docs" / "systems.md").read_text()
HOSTS: Final = (1, 2, 3)
PATIENCE: Final = 60.0


class Member(Struct, frozen=True):
    """A server, its Raft address, and its IP address."""

    id: str
    raft: str

    @property
    def ip(self) -> str:
        return self.raft.partition(":")[0]


def weaviate(own: Member, members: Sequence[Member], home: Path) -> list[str]:
    settings = {
        "CLUSTER_HOSTNAME": own.id,
        "CLUSTER_ADVERTISE_ADDR": own.ip,
        "CLUSTER_JOIN": f"{members[0].ip}:7946",
        "RAFT_JOIN": ",".join(each.id for each in members),
        "RAFT_BOOTSTRAP_EXPECT": "3",
        "PERSISTENCE_DATA_PATH": str(home),
        "AUTHENTICATION_ANONYMOUS_ACCESS_ENABLED": "true",
        "PROMETHEUS_MONITORING_ENABLED": "true",
        "DISABLE_TELEMETRY": "true",
    }
    variables = [f"{name}={value}" for name, value in settings.items()]
    return ["env", *variables, "weaviate", "--scheme", "http", "--host", "127.0.0.1", "--port", "8080"]


def placement(own: Member, members: Sequence[Member], _: Path) -> list[str]:
    cluster = ",".join(f"{each.id}={each.raft}" for each in members)
    return ["placement", "--id", own.id, "--initial-cluster", cluster]


def pyroscope(own: Member, members: Sequence[Member], home: Path) -> list[str]:
    raft = {
        "server-id": f"metastore-{own.ip}",
        "bind-address": own.raft,
        "advertise-address": own.raft,
        "dir": str(home / "raft"),
        "snapshots-dir": str(home / "snapshots"),
        "bootstrap-expect-peers": "3",
    }
    return [
        *("pyroscope", "-target=metastore", f"-metastore.data-dir={home}/data"),
        *("-storage.backend=filesystem", f"-storage.filesystem.dir={home}/blocks"),
        *("-usage-stats.enabled=false", "-self-profiling.disable-push=true"),
        *("-memberlist.bind-addr=127.0.0.1", "-memberlist.advertise-addr=127.0.0.1"),
        *(f"-metastore.raft.{name}={value}" for name, value in raft.items()),
        *(f"-metastore.raft.bootstrap-peers={each.raft}/metastore-{each.ip}" for each in members),
    ]


SERVERS: Final[dict[str, Callable[[Member, Sequence[Member], Path], list[str]]]] = {
    each.__name__: each for each in (weaviate, placement, pyroscope)
}
COMMANDS: Final = dict(
    zip(SERVERS, re.findall(r"^raft-exporter run --id (?:.*\\\n)*.*", PAGE, re.MULTILINE), strict=True)
)
(TELEMETRY,) = re.findall(r"^```yaml\n(node:\n  heartbeat_timeout:.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)


class Cluster(ProcessGroup):
    """Three servers, and a sidecar next to each with the documented flags."""

    def __init__(self, program: str, network: Network, home: Path) -> None:
        command = re.sub(r"10\.0\.0\.(\d)", lambda host: network.address(int(host[1])), COMMANDS[program])
        documented = re.findall(r"([\w.:-]+)(?: --raft |=)([\d.:]+)", command)
        self.members = [Member(name, address) for name, address in documented]
        config = home / "raft-exporter.yml"
        config.write_text(TELEMETRY if program == "weaviate" else "")
        self.servers: list[Process] = []
        self._sidecars: list[Process] = []
        self._inside = [NamespaceThread(network.namespace(host)) for host in HOSTS]
        for host, own in zip(HOSTS, self.members, strict=True):
            peers = [f"--peer={each.id}={each.raft}" for each in self.members if each is not own]
            flags = ["--id", own.id, "--raft", own.raft, *peers, "--config", str(config)]
            sidecar = [sys.executable, "-m", "raft_exporter", "run", *flags]
            log = home / f"{own.id}.sidecar.log"
            self._sidecars.append(Process(f"sidecar of {own.id}", network.command(host, sidecar), log))
            server = SERVERS[program](own, self.members, home / own.id)
            self.servers.append(Process(own.id, network.command(host, server), home / f"{own.id}.log"))

    @property
    def processes(self) -> Sequence[Process]:
        return [*self._sidecars, *self.servers]

    def stop(self) -> None:
        super().stop()
        for thread in self._inside:
            thread.close()

    def views(self) -> list[ClusterView]:
        """Return the cluster as each sidecar shows it, without those that do not answer."""
        found = []
        for thread in self._inside:
            with suppress(ClientError):
                found.append(thread.run(SidecarClient("http://127.0.0.1:19641").cluster))
        return found

    def until_states(self, *states: State) -> None:
        """Wait until all sidecars report these states of the three members."""
        until(
            f"all sidecars report {', '.join(states)}",
            lambda: [[each.state for each in view.members] for view in self.views()] == [list(states)] * 3,
            PATIENCE,
        )


@pytest.mark.parametrize("program", SERVERS)
def test_the_documented_flags_detect_a_killed_and_a_frozen_server(
    program: str, ip: str, tmp_path: Path
) -> None:
    if shutil.which(program) is None:
        pytest.skip(f"{program} is not on PATH")
    with Network(ip, len(HOSTS), tmp_path, seed=0) as network, Cluster(program, network, tmp_path) as cluster:
        cluster.until_states(State.ONLINE, State.ONLINE, State.ONLINE)
        if program == "weaviate":
            until(
                "all sidecars know the leader",
                lambda: len({each.node.leader for each in cluster.views()} - {None}) == 1,
            )
        second, third = cluster.servers[1:]
        third.kill()
        cluster.until_states(State.ONLINE, State.ONLINE, State.OFFLINE)
        third.start()
        cluster.until_states(State.ONLINE, State.ONLINE, State.ONLINE)
        second.freeze()
        cluster.until_states(State.ONLINE, State.STALLED, State.ONLINE)
        second.thaw()
        cluster.until_states(State.ONLINE, State.ONLINE, State.ONLINE)
