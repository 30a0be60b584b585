"""Ways to lose committed data on a :class:`lab.servers.cluster.Cluster`, and the manual's ways back."""

import json
import os
import shutil
import subprocess
from contextlib import contextmanager
from pathlib import Path

from lab.servers.agent import SHORT_LOG
from lab.waiting import PATIENCE, require

WHOLE_LOG = {"raft_snapshot_threshold": 1_000_000}


def write(server, prefix, count):
    """Write so many keys, and return them."""
    keys = [f"{prefix}-{number}" for number in range(count)]
    for key in keys:
        require(f"a write of {key}", lambda key=key: server.put(key, key, 10.0))
    return keys


def missing(server, keys):
    """Return those of the keys of :func:`write` that the cluster of a server lacks."""
    return [key for key in keys if require(f"a read of {key}", lambda key=key: [server.read(key)]) != [key]]


def raft_stats(server):
    """Return the term, the indexes and the other figures of a Consul or Nomad server."""
    answer = server.call("GET", "/v1/agent/self")
    return (answer.get("Stats") or answer["stats"])["raft"]


def compact_logs(cluster):
    """Write until all Consul or Nomad servers have deleted their first entries."""
    kept = SHORT_LOG["raft_trailing_logs"]

    def are_compacted():
        write(cluster.leader(), "filler", 100)
        return all(int(raft_stats(each)["last_snapshot_index"]) > kept + 50 for each in cluster.servers)

    require("all logs are compacted", are_compacted)


@contextmanager
def other_cluster(cluster):
    """Run a Consul or Nomad server that leads a cluster of its own."""
    server = cluster.new_server()
    server.hosts = (server.host,)
    if server.has_regions:
        server.changed = {"server": server.alone["server"] | WHOLE_LOG}
    else:
        server.changed = server.alone | WHOLE_LOG | {"performance": {"raft_multiplier": 1}}
    with cluster.running(server):
        require(f"{server.name} leads", server.leads)
        server.bootstrap()
        yield server


@contextmanager
def foreign_leader(cluster, *, longer_log=False):
    """Run the leader of :func:`other_cluster` in a higher term. See :func:`merge`."""
    ours = raft_stats(cluster.leader())
    with other_cluster(cluster) as server:
        # The margin is for an election in the cluster while the foreign server takes over.
        while int(require("its term", lambda: raft_stats(server))["term"]) < int(ours["term"]) + 3:
            server.stop()
            server.start()
            require(f"{server.name} leads", server.leads)
        write(server, "foreign", int(ours["last_log_index"]) + 100 if longer_log else 1)
        yield server


def merge(cluster, foreign):
    """Let the foreign leader join the gossip of the cluster."""
    host = cluster.leader().host
    foreign.call("PUT", f"/v1/agent/join?address={host}" if foreign.has_regions else f"/v1/agent/join/{host}")


def shell(server, commands, folder=None):
    """Run commands with an administrator's variables for a server, by default in the cluster's home."""
    client, (token,) = server.certificates.client, server.headers.values()
    http = "HTTP_" * (server.program == "consul")
    settings = {f"{http}ADDR": server.url, f"{http}TOKEN": token, "CACERT": client.ca_file}
    settings |= {"CLIENT_CERT": client.cert_file, "CLIENT_KEY": client.key_file}
    variables = {f"{server.program.upper()}_{name}": value for name, value in settings.items()}
    variables |= {"PATH": f"{Path(server.binary()).parent}:{os.defpath}", "HOME": server.home}
    return subprocess.run(
        ["sh", "-ec", commands],
        cwd=folder or server.home,
        env=variables,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=PATIENCE,
        check=False,
    )


def copy_data(server, name="copy"):
    """Copy the data directory of a server, and return the copy."""
    return shutil.copytree(server.data, server.data.with_name(name), ignore=shutil.ignore_patterns("*.tmp"))


def save_stale_snapshot(server):
    """Run the manual's command that saves the data in the memory of one Consul or Nomad server.

    Return the snapshot, or None. A former leader can fail, with a change of members that it never committed.
    """
    file = server.home / f"{server.name}.snap"
    command = f"{server.program} {'operator ' * server.has_regions}snapshot save -stale {file.name}"
    return None if shell(server, command).returncode else file.read_bytes()


class Rebuild:
    """A new cluster at the old addresses. The old data directories are moved aside."""

    def __init__(self, cluster, *, for_restore=False):
        """``for_restore`` starts only the first server of a system with a seal, as the manual says."""
        self._cluster, first = cluster, cluster.servers[0]
        self._headers, self._key = dict(first.headers), getattr(first, "unseal_key", "")
        for server in cluster.servers:
            server.kill()
            server.data.rename(server.data.with_name("aside"))
        cluster.kind.start_all([first] if for_restore and first.has_seal else cluster.servers)
        require("a leader", cluster.leader).bootstrap()
        write(cluster.leader(), "new", 1)

    def restore(self, snapshot):
        """Restore a snapshot of the old cluster, which has other keys and tokens."""
        leader = self._cluster.leader()
        if leader.has_seal:
            assert leader.status("POST", f"{leader.snapshot_save}-force", PATIENCE, data=snapshot) == 204
            require("it seals itself", lambda: not leader.is_unsealed())
        else:
            self._cluster.until_healthy()
            self._cluster.leader().restore_snapshot(snapshot)
        self._start_with_old_keys()

    def undo(self):
        """Put the old data directories back."""
        for server in self._cluster.servers:
            server.kill()
            server.wipe()
            server.data.with_name("aside").rename(server.data)
        self._start_with_old_keys()

    def _start_with_old_keys(self):
        for server in self._cluster.servers:
            server.headers, server.unseal_key = dict(self._headers), self._key
        self._cluster.repair()


def recover_alone(cluster, server):
    """Start a stopped server with a ``peers.json`` that lists only itself."""
    peers = [{"id": server.raft_id, "address": server.address, "non_voter": False}]
    (server.data / "raft" / "peers.json").write_text(json.dumps(peers))
    server.start()
    cluster.unseal([server])
    require(f"{server.name} takes writes", lambda: server.put("recovered", "1"))
