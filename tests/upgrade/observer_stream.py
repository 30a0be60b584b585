"""Record what the observer of a release sends to its sidecar."""

import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Final

from lab.programs import find
from raft_exporter.demo.cluster import Process
from raft_exporter.demo.ports import free_ports

_NODES: Final = ("n1", "n2", "n3")
_TIMEOUT: Final = 30.0


def record_observer(checkout: Path, home: Path) -> bytes:
    """Return the messages of n1 while it becomes the leader, and then loses n2."""
    program = home / "raftnode"
    subprocess.run([find("go"), "build", "-o", program], cwd=checkout / "observer/cmd/raftnode", check=True)
    path = home / "observer.sock"
    nodes = _nodes(program, path, home)
    with ExitStack() as stack:
        listener = stack.enter_context(socket.create_server(str(path), family=socket.AF_UNIX))
        listener.settimeout(_TIMEOUT)
        for node in nodes.values():
            node.start()
            stack.callback(node.stop)
        connection = stack.enter_context(listener.accept()[0])
        connection.settimeout(_TIMEOUT)
        stream = stack.enter_context(connection.makefile("rb"))
        healthy = _read_until(b'"heartbeats"', stream)
        nodes["n2"].kill()
        return healthy + _read_until(b'"failed_heartbeat"', stream)


def _nodes(program: Path, observer: Path, home: Path) -> dict[str, Process]:
    """Return the nodes of a cluster. Only n1 knows the members, so it wins the election."""
    addresses = {name: f"127.0.0.1:{free_ports(1)[0]}" for name in _NODES}
    nodes = {}
    for name, address in addresses.items():
        command = [str(program), f"-id={name}", f"-raft={address}", f"-http=127.0.0.1:{free_ports(1)[0]}"]
        if name == "n1":
            command += ["-bootstrap", f"-observer=unix:{observer}"]
            command += [f"-peer={peer}={addresses[peer]}" for peer in _NODES]
        nodes[name] = Process(name, command, home / f"{name}.log")
    return nodes


def _read_until(word: bytes, stream: Iterator[bytes]) -> bytes:
    """Return all lines up to and including the first one that contains ``word``."""
    lines, deadline = b"", time.monotonic() + _TIMEOUT
    for line in stream:
        lines += line
        if word in line:
            return lines
        if time.monotonic() > deadline:
            break
    raise OSError(f"expected a message with {word.decode()} from the observer")
