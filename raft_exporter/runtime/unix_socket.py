"""Binds and connects Unix sockets, and finds the URL at which commands reach the sidecar on this host."""

import errno
import os
import socket
import stat
from contextlib import suppress
from pathlib import Path
from typing import Final

SOCKET: Final = "/run/raft-exporter/sidecar.sock"
"""The default socket of a sidecar, for commands on the same host."""
LOCAL_URL: Final = "http://127.0.0.1:19641"
_OWN_FOLDER: Final = "/tmp/raft-exporter-{}"  # noqa: S108  # nosec B108 - own_folder checks its owner
"""The directory for a user's sockets, by user id, if ``/run`` is not writable.

The path does not depend on the environment, because the observer has to find it too.
"""


def bind(path: Path, kind: socket.SocketKind = socket.SOCK_STREAM, *, mode: int = 0o660) -> socket.socket:
    """Bind a socket at ``path``, and replace one that no process uses. OSError if that fails."""
    path.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    if path.is_socket():
        with socket.socket(socket.AF_UNIX, kind) as other:
            other.setblocking(False)
            if other.connect_ex(str(path)) != errno.ECONNREFUSED:
                raise OSError(None, "another process listens there")
        path.unlink()
    elif path.exists():
        raise OSError(None, "the path exists and is not a socket")
    sock = socket.socket(socket.AF_UNIX, kind)
    try:
        sock.bind(str(path))
        path.chmod(mode)
    except OSError:
        sock.close()
        raise
    return sock


def own_folder() -> Path:
    """Return a directory for this user's sockets, and create it. OSError if another user can write there."""
    folder = Path(_OWN_FOLDER.format(os.geteuid()))
    with suppress(FileExistsError):
        folder.mkdir(mode=0o700)
    found = folder.lstat()
    if not stat.S_ISDIR(found.st_mode) or found.st_uid != os.geteuid() or found.st_mode & 0o022:
        raise OSError(None, f"{folder}: expected a directory that only this user can write")
    return folder


def connect(path: str, timeout: float = 1.0) -> socket.socket:
    """Connect to a Unix socket. OSError if that fails."""
    sock = socket.socket(socket.AF_UNIX)
    try:
        sock.settimeout(timeout)
        sock.connect(path)
    except OSError:
        sock.close()
        raise
    return sock


def fault() -> OSError | None:
    """Return the error with which connecting to the default socket fails for this user. None if it works."""
    try:
        connect(SOCKET).close()
    except OSError as error:
        return error
    return None


def local_url() -> str:
    """Return the URL of the sidecar on this host: its socket if this user can open it, else its port."""
    return LOCAL_URL if fault() else f"unix:{SOCKET}"


def sidecar_at(url: str) -> str:
    """Return how an error message names the sidecar at ``url``. A default URL is not shown."""
    return "the sidecar on this host" if url in {LOCAL_URL, f"unix:{SOCKET}"} else f"the sidecar at {url}"
