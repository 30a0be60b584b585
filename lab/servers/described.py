"""How to run the programs of ``config/programs.yml``, and how to write to them.

Each server has a simulated host of its own, so that it can use its default ports.
"""

import json
from collections.abc import Callable
from itertools import count

import requests
from msgspec import Struct

_numbers = count()


class Host(Struct, frozen=True):
    """A server and its IP address."""

    name: str
    ip: str


class Program(Struct, frozen=True):
    """``start`` returns the command of a server, ``write`` whether a write through a host succeeds."""

    binary: str
    raft_port: int
    start: Callable
    write: Callable | None = None
    """None: the program has no log on disk."""
    id: str = "{name}"
    telemetry: tuple[str, ...] = ()
    """The flags with which the sidecar sees the main loop, if its Raft port does not show it."""
    helper: Callable | None = None
    """The command of another process that writes need."""
    started: str = ""
    """The next server starts after this line. Servers of Dkron that start together form no cluster."""
    ends_with_leadership: bool = False
    """A leader that steps down ends, and its supervisor starts it again."""


def _succeeds(method, url, **content):
    try:
        return requests.request(method, url, timeout=3, **content).ok
    except requests.RequestException:
        return False


def _weaviate(own, hosts, data):
    settings = {
        "CLUSTER_HOSTNAME": own.name,
        "CLUSTER_ADVERTISE_ADDR": own.ip,
        "CLUSTER_JOIN": ",".join(f"{each.ip}:7946" for each in hosts if each is not own),
        "RAFT_JOIN": ",".join(each.name for each in hosts),
        "RAFT_BOOTSTRAP_EXPECT": "3",
        "PERSISTENCE_DATA_PATH": str(data),
        "AUTHENTICATION_ANONYMOUS_ACCESS_ENABLED": "true",
        "API_BASED_MODULES_DISABLED": "true",
        "DEFAULT_VECTORIZER_MODULE": "none",
        "GO_PROFILING_DISABLE": "true",
        "DISABLE_TELEMETRY": "true",
    }
    variables = [f"{name}={value}" for name, value in settings.items()]
    return ["env", *variables, "weaviate", "--scheme", "http", "--host", own.ip, "--port", "8080"]


def _write_weaviate(ip):
    return _succeeds("POST", f"http://{ip}:8080/v1/schema", json={"class": f"C{next(_numbers)}"})


def _dapr(own, hosts, _):
    cluster = ",".join(f"{each.name}={each.ip}:8201" for each in hosts)
    return ["placement", "--id", own.name, "--initial-cluster", cluster]


def _dkron(own, hosts, data):
    return [
        *("dkron", "agent", "--server", "--bootstrap-expect=3", f"--node-name={own.name}"),
        *(f"--bind-addr={own.ip}:8946", f"--advertise-addr={own.ip}:8946", f"--data-dir={data}"),
        "--disable-usage-stats",
        *(f"--join={each.ip}:8946" for each in hosts if each is not own),
    ]


def _write_dkron(ip):
    job = {"name": f"job{next(_numbers)}", "schedule": "@manually", "disabled": True}
    return _succeeds("POST", f"http://{ip}:8080/v1/jobs", json=job)


def _seaweedfs(own, hosts, data):
    peers = ",".join(f"{each.ip}:9333" for each in hosts)
    return [
        *("weed", "master", f"-ip={own.ip}", f"-mdir={data}", f"-peers={peers}"),
        *("-raftHashicorp", "-metricsPort=9324", "-telemetry=false"),
    ]


def _volume_server(hosts, data):
    masters = ",".join(f"{each.ip}:9333" for each in hosts)
    return ["weed", "volume", f"-dir={data}", f"-master={masters}", "-max=100"]


def _write_seaweedfs(ip):
    return _succeeds("GET", f"http://{ip}:9333/vol/grow?count=1")


def _orchestrator(own, hosts, data):
    settings = {
        "ListenAddress": ":3000",
        "BackendDB": "sqlite",
        "SQLite3DataFile": str(data / "orchestrator.db"),
        "RaftEnabled": True,
        "RaftDataDir": str(data),
        "RaftBind": own.ip,
        "RaftNodes": [each.ip for each in hosts],
        "DefaultRaftPort": 10008,
        "HostnameResolveMethod": "none",
    }
    file = data / "orchestrator.json"
    file.write_text(json.dumps(settings))
    return ["orchestrator", "-config", str(file), "http"]


def _write_orchestrator(ip):
    return _succeeds("GET", f"http://{ip}:3000/api/enable-global-recoveries")


PROGRAMS = {
    "weaviate": Program("weaviate", 8300, _weaviate, _write_weaviate),
    "dapr": Program("placement", 8201, _dapr, ends_with_leadership=True),
    "dkron": Program("dkron", 6868, _dkron, _write_dkron, started="Received event"),
    "seaweedfs": Program(
        "weed",
        19333,
        _seaweedfs,
        _write_seaweedfs,
        "{ip}:9333",
        ("--telemetry-url", "http://{ip}:9324/metrics"),
        _volume_server,
    ),
    "orchestrator": Program("orchestrator", 10008, _orchestrator, _write_orchestrator, "{ip}:10008"),
}
