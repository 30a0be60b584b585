"""Finds the running servers on this host, in /proc.

A running process shows where it listens and where its data is, whatever the format of its configuration. The
API can't be used for that, because a Vault standby reports the settings of the active server.
"""

import os
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS, ServerSystem
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.listeners import listeners

_RAFT_FILE: Final = re.compile(r"(.+)/raft/(raft\.db|wal/[^/]+)")
"""Matches the path of a Raft log file.

A process that has such a file open is a server with Raft storage. This distinguishes the server from a client
agent or a CLI command, which run the same program.
"""


class LocalServer(NamedTuple):
    """A running server. ``data_dir`` is empty if its data directory exists only inside its container."""

    system: ServerSystem
    listeners: tuple[tuple[str, int], ...]
    data_dir: str


def local_servers(proc: Path = Path("/proc")) -> list[LocalServer]:
    """Return the servers that listen in the network of this host. SetupError for two of one system."""
    sockets = listeners(proc)
    servers = []
    for system in SERVER_SYSTEMS.values():
        found = [server for path in proc.glob("[0-9]*") if (server := _server(path, system, sockets))]
        if len(found) > 1:
            raise SetupError(f"expected one {system.title} server on this host, found {len(found)}")
        servers += found
    return servers


def listens(process: Path) -> bool | None:
    """Return whether the process with this folder listens on a TCP port. None if this user may not see it."""
    try:
        return not listeners(process).keys().isdisjoint(dict(_open_files(process)))
    except PermissionError:
        return None


def _server(
    process: Path, system: ServerSystem, sockets: Mapping[str, tuple[str, int]]
) -> LocalServer | None:
    try:
        if not (process / "comm").read_bytes().startswith(system.program.encode()):
            return None
        files = dict(_open_files(process))
    except OSError:  # the process has ended
        return None
    own = sorted({sockets[name] for name in files if name in sockets})
    raft = next(filter(None, map(_RAFT_FILE.fullmatch, files)), None)
    if not own or raft is None:
        return None
    with suppress(OSError):
        if files[raft[0]].samefile(raft[0]):
            return LocalServer(system, tuple(own), raft[1])
    return LocalServer(system, tuple(own), "")


def _open_files(process: Path) -> Iterator[tuple[str, Path]]:
    for link in (process / "fd").iterdir():
        with suppress(OSError):  # the file was closed meanwhile
            yield os.readlink(link), link
