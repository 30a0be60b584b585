"""The systems for which the sidecars only know the Raft ports, with the commands of docs/systems.md.

Each server has a simulated host of its own, so that it can use its default ports.
"""

import re
import shutil
from pathlib import Path

import pytest
from msgspec import Struct

from raft_exporter.demo.cluster import Process, SidecarProcess, until
from tests.harness.answers import member_states
from tests.harness.hosts import SIDECAR_PORT
from tests.harness.network import Network, inside

pytestmark = pytest.mark.slow

PAGE = (Path(__file__).parents[2] / "docs" / "systems.md").read_text()
HOSTS = (1, 2, 3)
PATIENCE = 60.0


class Member(Struct, frozen=True):
    """A server, its Raft address, and its IP address."""

    id: str
    raft: str

    @property
    def ip(self):
        return self.raft.partition(":")[0]


def weaviate(own, members, home):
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


def placement(own, members, _):
    cluster = ",".join(f"{each.id}={each.raft}" for each in members)
    return ["placement", "--id", own.id, "--initial-cluster", cluster]


def pyroscope(own, members, home):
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


SERVERS = {each.__name__: each for each in (weaviate, placement, pyroscope)}
COMMANDS = dict(
    zip(SERVERS, re.findall(r"^raft-exporter run --id (?:.*\\\n)*.*", PAGE, re.MULTILINE), strict=True)
)
(TELEMETRY,) = re.findall(r"^```yaml\n(node:\n  heartbeat_timeout:.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)


@pytest.fixture
def network(ip, tmp_path):
    """A host for each server, and one more on which the test runs."""
    with Network(ip, len(HOSTS) + 1, tmp_path, seed=0) as network, inside(network.namespace(len(HOSTS) + 1)):
        yield network


def start(program, network, home):
    """Start three servers, and a sidecar next to each with the documented flags. Return both."""
    command = re.sub(r"10\.0\.0\.(\d)", lambda host: network.address(int(host[1])), COMMANDS[program])
    members = [Member(*each) for each in re.findall(r"([\w.:-]+)(?: --raft |=)([\d.:]+)", command)]
    config = home.path / "raft-exporter.yml"
    config.write_text(TELEMETRY if program == "weaviate" else "")
    servers, sidecars = [], []
    for host, own in zip(HOSTS, members, strict=True):
        peers = [f"--peer={each.id}={each.raft}" for each in members if each is not own]
        flags = ["--id", own.id, "--raft", own.raft, *peers, "--config", str(config)]
        place = {"host": own.ip, "before": network.command(host, ())}
        sidecars.append(home.run(SidecarProcess(own.id, SIDECAR_PORT, flags, home.path, **place)))
        server = network.command(host, SERVERS[program](own, members, home.path / own.id))
        servers.append(home.run(Process(own.id, server, home.path / f"{own.id}.log")))
    return servers, sidecars


@pytest.mark.parametrize("program", SERVERS)
def test_the_documented_flags_detect_a_killed_and_a_frozen_server(program, network, home):
    if shutil.which(program) is None:
        pytest.skip(f"{program} is not on PATH")
    (_, second, third), sidecars = start(program, network, home)

    def until_states(*states):
        until(
            f"all sidecars report {', '.join(states)}",
            lambda: all(tuple(member_states(each).values()) == states for each in sidecars),
            PATIENCE,
        )

    until_states("online", "online", "online")
    if program == "weaviate":
        until("a leader", lambda: len({each.cluster().node.leader for each in sidecars} - {None}) == 1)
    third.kill()
    until_states("online", "online", "offline")
    third.start()
    until_states("online", "online", "online")
    second.freeze()
    until_states("online", "stalled", "online")
    second.thaw()
    until_states("online", "online", "online")
