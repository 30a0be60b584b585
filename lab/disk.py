"""File systems that can hang or be full, for the data and the audit logs of servers."""

import errno
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import Final

from lab.programs import MissingError, find
from raft_exporter.runtime.errors import DemoError

_KEEP: Final = """
mount -o loop "$1" "$2" || exit
echo mounted
cat
fsfreeze --unfreeze "$2" 2>/dev/null
umount "$2" 2>/dev/null || umount --lazy "$2"
"""
"""Mounts an image until its standard input ends: in :meth:`Disk.unmount`, or when this process dies."""

_SMALLEST_BLOCK: Final = 4096


class Disk:
    """An ext4 file system of its own in the directory ``path``.

    A process of its own thaws and unmounts it, so that this also happens after a SIGKILL of the tests.
    """

    def __init__(self, path: Path, mebibytes: int) -> None:
        self.path = path
        self._size = mebibytes << 20
        self._keeper: subprocess.Popen[bytes] | None = None

    def mount(self) -> None:
        """Create the file system and mount it; DemoError with the reason if that is not possible."""
        self.path.mkdir()
        image = Path(f"{self.path}.img")
        with image.open("wb") as file:
            file.truncate(self._size)
        # -m 0: without blocks that only root can use, because the servers run as root.
        _run("mkfs.ext4", "-q", "-m", "0", str(image))
        self._keeper = subprocess.Popen(
            ["sh", "-c", _KEEP, "sh", str(image), str(self.path)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        assert self._keeper.stdout is not None
        answer = self._keeper.stdout.readline().decode().strip()
        if answer != "mounted":
            self.unmount()
            raise DemoError(f"can't mount {image}: {answer}")

    def unmount(self) -> None:
        """Thaw and unmount the file system, if it is mounted. No process may use it."""
        if self._keeper is not None:
            self._keeper.communicate()
            self._keeper = None

    @contextmanager
    def hanging(self) -> Iterator[None]:
        """Let all writes hang, as with a dead disk. Until the end, a process that writes can't be killed."""
        self._require_mount()
        _run("fsfreeze", "--freeze", str(self.path))
        try:
            yield
        finally:
            _run("fsfreeze", "--unfreeze", str(self.path))

    @contextmanager
    def full(self, but: int = 0) -> Iterator[None]:
        """Use all free space, ``but`` so many bytes."""
        self._require_mount()
        filling = self.path / "filling"
        try:
            with filling.open("ab") as file:
                _fill(file.fileno(), self._size)
                file.truncate(os.fstat(file.fileno()).st_size - but)
            yield
        finally:
            filling.unlink()

    def _require_mount(self) -> None:
        """Without its own mount, a fault would affect the file system of this machine."""
        if self._keeper is None or not self.path.is_mount():
            raise DemoError(f"{self.path} is not mounted")


@cache
def require_disks() -> None:
    """Raise MissingError if this machine can't run a :class:`Disk`."""
    if sys.platform != "linux" or os.geteuid() != 0:
        raise MissingError("root on Linux, for file systems of its own")
    with tempfile.TemporaryDirectory() as home:
        disk = Disk(Path(home) / "trial", mebibytes=8)
        try:
            disk.mount()
            with disk.hanging():
                pass
        except (OSError, DemoError) as error:
            raise MissingError(f"file systems of its own: {error}") from error
        finally:
            disk.unmount()


def _fill(file: int, size: int) -> None:
    """Extend a file by ``size`` bytes again and again, and by less when there is not enough space."""
    while size >= _SMALLEST_BLOCK:
        try:
            os.posix_fallocate(file, os.fstat(file).st_size, size)
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
            size //= 2


def _run(program: str, *arguments: str) -> None:
    result = subprocess.run([find(program), *arguments], capture_output=True, text=True, check=False)
    if result.returncode:
        raise DemoError(f"{program}: {result.stderr.strip()}")
