"""Finding the servers of a host, in a directory that looks like /proc."""

import os
import socket
from pathlib import Path

import pytest

from raft_exporter.cli.host_setup.processes import local_servers
from raft_exporter.runtime.errors import SetupError


@pytest.fixture
def run(tmp_path):
    """Add a process with open files. Its sockets are real, and so are the kernel's tables."""
    (tmp_path / "net").symlink_to("/proc/thread-self/net")
    sockets = []

    def run(program, files=(), hosts=("127.0.0.1",)):
        process = tmp_path / str(len(list(tmp_path.iterdir())))
        (process / "fd").mkdir(parents=True)
        (process / "comm").write_text(f"{program}\n")
        own = [socket.create_server((host, 0)) for host in hosts]
        sockets.extend(own)
        for file in files:
            (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / file).touch()
        links = [
            *(tmp_path / file for file in files),
            *(os.readlink(f"/proc/self/fd/{each.fileno()}") for each in own),
        ]
        for number, target in enumerate(links):
            Path(process, "fd", str(number)).symlink_to(target)
        return [each.getsockname()[1] for each in own]

    yield run
    for each in sockets:
        each.close()


@pytest.mark.parametrize(("host", "reached_at"), [("0.0.0.0", "127.0.0.1"), ("127.1.2.3", "127.1.2.3")])
@pytest.mark.parametrize("file", ["raft.db", "wal/wal-meta.db"])
def test_a_server_has_its_listeners_and_its_data(run, tmp_path, host, reached_at, file):
    (port,) = run("bao", [f"my data/raft/{file}"], [host])
    (server,) = local_servers(tmp_path)
    assert (server.system.name, server.listeners, server.data_dir) == (
        "openbao",
        ((reached_at, port),),
        f"{tmp_path}/my data",
    )


def test_agents_commands_and_other_programs_are_not_servers(run, tmp_path):
    run("consul", ["client/serf/local.snapshot"])
    run("vault", ["copy/raft/raft.db"], hosts=())
    run("rqlited", ["other/raft/raft.db"])
    (tmp_path / "99").mkdir()  # a process that has ended
    assert local_servers(tmp_path) == []


def test_two_servers_of_one_system_are_refused(run, tmp_path):
    run("vault", ["a/raft/raft.db"]), run("vault", ["b/raft/raft.db"])
    with pytest.raises(SetupError, match="expected one Vault server on this host, found 2"):
        local_servers(tmp_path)
