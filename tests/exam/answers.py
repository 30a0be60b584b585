"""What the servers answer about themselves, read without the code of the sidecar."""

import re
import shutil
import socket
import ssl
import time
from dataclasses import dataclass, field

import requests

from lab.servers.server import host_of
from raft_exporter.runtime.errors import DemoError

_PATIENCE = 2.0
_INDEXES = ("term", "last_log_index", "commit_index", "applied_index", "last_snapshot_index")


@dataclass
class Answer:
    """One server at the time ``at``. A value is None if the server does not answer, or does not report it."""

    at: float
    runs: bool
    candidacies: int = 0
    victories: int = 0
    """How often its log says that it became a candidate, and the leader."""
    sealed: bool | None = None
    version: str | None = None
    role: str | None = None
    leader: str | None = None
    """The host of its leader, or an empty text."""
    term: int | None = None
    last_log_index: int | None = None
    commit_index: int | None = None
    applied_index: int | None = None
    last_snapshot_index: int | None = None
    members: dict[str, bool] | None = None
    """Whether each host is a voter."""
    autopilot: dict[str, bool] = field(default_factory=dict)
    """Whether each host is healthy."""
    certificate_end: float | None = None
    free_bytes: int | None = None
    data_bytes: int | None = None


def ask(server, *, serves):
    """Ask a server. ``serves``: it has just accepted a write."""
    states = re.findall(r"entering (\w+) state", server.log.read_text(errors="replace"))
    answer = Answer(time.time(), server.running, states.count("candidate"), states.count("leader"))
    if not server.running:
        return answer
    try:
        # A candidate can still forward writes.
        _SYSTEMS[server.system](server, answer, serves and states[-1:] != ["candidate"])
        answer.certificate_end = _certificate_end(server) if server.tls else None
        answer.members = server.members() or None if answer.leader else None
        answer.free_bytes, answer.data_bytes = shutil.disk_usage(server.data).free, _data_bytes(server)
    except DemoError, OSError, KeyError, requests.RequestException:
        pass  # what it has not answered is unknown
    return answer


def _get(server, path):
    return server.call("GET", path, timeout=_PATIENCE)


def _take_stats(answer, stats, leader):
    answer.role, answer.leader = stats["state"].lower(), host_of(leader)
    for name in _INDEXES:
        setattr(answer, name, int(stats[name]))


def _consul(server, answer, _):
    found = _get(server, "/v1/agent/self")
    _take_stats(answer, found["Stats"]["raft"], found["Stats"]["consul"]["leader_addr"])
    answer.version = found["Config"]["Version"]


def _nomad(server, answer, _):
    found = _get(server, "/v1/agent/self")
    _take_stats(answer, found["stats"]["raft"], found["stats"]["nomad"]["leader_addr"])
    answer.version = found["config"]["Version"]["Version"]


def _rqlite(server, answer, _):
    found = _get(server, "/status")
    _take_stats(answer, found["store"]["raft"], found["store"]["leader"]["addr"])
    answer.version = found["build"]["version"]


def _go(server, answer, _):
    found = _get(server, "/stats")
    _take_stats(answer, found, found["leader_address"])


def _vault(server, answer, serves):
    """Its API names a leader that Raft has lost. So role, leader and term count only while it ``serves``."""
    seal = _get(server, "/v1/sys/seal-status")
    answer.sealed, answer.version = seal["sealed"], seal["version"]
    if answer.sealed:
        return
    found = _get(server, "/v1/sys/leader")
    answer.last_log_index = found["raft_committed_index"]
    answer.commit_index = answer.applied_index = found["raft_applied_index"]
    if serves:
        autopilot = _get(server, "/v1/sys/storage/raft/autopilot/state")["data"] or {}
        leader = autopilot["servers"][autopilot["leader"]]
        answer.leader, answer.term = host_of(leader["address"]), leader["last_term"]
        answer.role = "leader" if answer.leader == server.stands_at else "follower"
        answer.autopilot = {
            host_of(each["address"]): each["healthy"] for each in autopilot["servers"].values()
        }


def _certificate_end(server):
    context, client = ssl.create_default_context(cafile=server.tls.ca_file), server.certificates.client
    context.load_cert_chain(client.cert_file, client.key_file)
    with (
        socket.create_connection((server.host, server.api_port), _PATIENCE) as plain,
        context.wrap_socket(plain, server_hostname=server.host) as connection,
    ):
        end = ssl.cert_time_to_seconds(connection.getpeercert()["notAfter"])
        connection.unwrap()
    return end


def _data_bytes(server):
    """Return the size of its whole data directory. All but the Raft data is a few kilobytes."""
    return sum(each.stat().st_size for each in server.data.rglob("*") if each.is_file())


_SYSTEMS = {
    "consul": _consul,
    "nomad": _nomad,
    "rqlite": _rqlite,
    "vault": _vault,
    "openbao": _vault,
    "go": _go,
}
