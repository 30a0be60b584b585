"""Finds what has changed on this host, for ``doctor``: boots, restarts, files, links and the disk.

This module names the files that have changed, but shows nothing of their content.
"""

import ipaddress
import os
import re
import shutil
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import islice
from math import inf
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct

from raft_exporter.cli.diagnosis.journal import newest
from raft_exporter.cli.diagnosis.programs import ProgramOutput
from raft_exporter.cli.diagnosis.restarts import OOM_KILL, STARTED, restarts
from raft_exporter.cli.diagnosis.service import HostService
from raft_exporter.health.inputs.sidecar_status import FULL_BELOW
from raft_exporter.runtime.this_host import booted_at
from raft_exporter.views.changes import NOW, Change

EDITED: Final = " changed"
"""Follows the name of a file that was modified."""

_CONFIGURATION: Final = re.compile(r"\0--?config(?:-file|-dir)?[=\0]([^\0]+)")
_MAX_FILES: Final = 1000
_DAY: Final = 86_400.0
_RAN_WELL: Final = 60.0
"""A server has run well if it did not fail within this many seconds after its start."""
_KILLED: Final = re.compile(r"Killed process \d+ \((.+?)\)")
_LINK_DOWN: Final = re.compile(r"(\w+):? (?:NIC )?Link is Down", re.IGNORECASE)


class _InterfaceAddress(Struct):
    local: str = ""
    scope: str = ""


class _Interface(Struct):
    ifname: str = ""
    operstate: str = ""
    addr_info: tuple[_InterfaceAddress, ...] = ()


class HostChanges:
    """Finds what has changed on this host after the Unix time ``since``.

    ``online_at`` is the first Unix time at which the sidecar has seen the server work. After a call of
    :meth:`read`, ``unread`` lists the sources that could not be read, such as "the server's files".
    """

    def __init__(self, service: HostService, since: float, online_at: float = inf) -> None:
        self._service, self._since, self._online_at = service, since, online_at
        self.unread: list[str] = []

    def read(self, address: str, data_dir: str, *, with_journal: bool) -> list[Change]:
        """Return the changes.

        ``address`` is the IP address that this host should have, and ``data_dir`` the server's data
        directory. If one of them is empty, it is not checked.
        """
        with ThreadPoolExecutor() as pool:
            readers = [self._address(address), self._disk(data_dir), *[self._kernel()] * with_journal]
            found: Iterator[list[Change]] = pool.map(list, readers)
            history = restarts(self._service) if with_journal else []
        if with_journal and not history:
            self.unread.append("the server's exits")
        changes = [Change(booted_at(), "this host booted"), *history, *self._starts(history)]
        changes += [change for each in found for change in each]
        return [*(each for each in changes if each.at >= self._since), *self._files(changes)]

    def _starts(self, history: Sequence[Change]) -> Iterator[Change]:
        """Yield the start of the running server, if the journal's ``history`` does not show it."""
        process = self._service.process
        if process and not any(each.text == STARTED and each.at > process.started_at - 1 for each in history):
            count = sum(int(unit.get("NRestarts") or 0) for unit in self._service.units)
            yield Change(
                process.started_at, f"{STARTED}, after {count} automatic restarts" if count else STARTED
            )
        if process and process.listens is None:
            self.unread.append("the server's sockets")

    def _files(self, changes: Sequence[Change]) -> Iterator[Change]:
        """Yield a change for each of the server's program, configuration and unit files that was modified.

        Normally, only modifications after the time ``since`` count. But an older edit takes effect only when
        the server restarts: a file that was edited last week can break today's restart. So if the server has
        restarted after ``since``, the search goes back to its last start before ``since``. If that start is
        unknown, the search begins one day before ``since``.

        A file from before the server first ran well is a part of its installation, and no change.
        """
        starts = [each.at for each in changes if each.text.startswith(STARTED) or each.is_fault]
        since = self._since
        if any(at >= since for at in starts):
            since = max((at for at in starts if at < since), default=since - _DAY)
        since = max(since, min(self._online_at, _first_good_start(changes) + _RAN_WELL))
        for path in dict.fromkeys(self._paths()):
            try:
                for file in sorted(islice(path.iterdir(), _MAX_FILES)) if path.is_dir() else [path]:
                    # Use the ctime, because a file from a package keeps the mtime of its build. The ctime
                    # also changes with the owner and the mode.
                    if file.is_file() and (at := file.stat().st_ctime) >= since:
                        yield Change(at, f"{file}{EDITED}")
            except OSError:
                self.unread.append("the server's files")

    def _paths(self) -> Iterator[Path]:
        service, words = self._service, self._service.arguments
        program = next(
            (each for each in words if Path(each).name == service.program), words[0] if words else ""
        )
        paths = [shutil.which(program) or "", *_CONFIGURATION.findall("\0".join(words))]
        for unit in service.units:
            keys = "FragmentPath", "DropInPaths", "EnvironmentFiles"
            paths += re.findall(r"/\S+", " ".join(unit.get(key, "") for key in keys))
        folder = Path("/")
        with suppress(OSError):
            folder = Path(os.readlink(service.process.folder / "cwd")) if service.process else folder
        return (folder / path for path in paths if path)

    def _kernel(self) -> Iterator[Change]:
        selection = "_TRANSPORT=kernel", "--grep=killed process|link is down", f"--since=@{self._since:.0f}"
        for entry in newest(*selection, limit=100):
            if (killed := _KILLED.search(entry.text)) and killed[1] == self._service.program:
                yield Change(entry.at, OOM_KILL, is_fault=True)
            elif link := _LINK_DOWN.search(entry.text):
                yield Change(entry.at, f"the link {link[1]} went down")

    def _address(self, address: str) -> Iterator[Change]:
        try:
            wanted = ipaddress.ip_address(address)
        except ValueError:
            return
        try:
            interfaces = msgspec.json.decode(
                ProgramOutput("ip", "-json", "address").text(), type=list[_Interface]
            )
        except msgspec.DecodeError:
            self.unread.append("the addresses")
            return
        own = {each.local: link for link in interfaces for each in link.addr_info if each.scope == "global"}
        if (link := own.get(str(wanted))) is None and not wanted.is_loopback:
            others = ", ".join(islice(own, 5)) or "none"
            yield Change(NOW, f"this host does not have the server's Raft address {wanted}. It has {others}")
        elif link and "DOWN" in link.operstate:
            yield Change(NOW, f"the link {link.ifname} is down")

    def _disk(self, data_dir: str) -> Iterator[Change]:
        """Yield a change if the data disk is full.

        This runs ``stat`` with a timeout, because a system call would block on a hung disk.
        """
        if data_dir:
            numbers = (
                ProgramOutput("stat", "--file-system", "--format=%a %S %c %d", "--", data_dir).text().split()
            )
            if not numbers:
                self.unread.append("the data disk")
                return
            blocks, size, inodes, free_inodes = map(int, numbers)
            if blocks * size < FULL_BELOW or (inodes and not free_inodes):
                yield Change(NOW, "the data disk is full", is_fault=True)


def _first_good_start(changes: Sequence[Change]) -> float:
    """Return the Unix time of the first start that no failure followed at once. Infinite if there is none."""
    faults = [each.at for each in changes if each.is_fault]
    starts = (each.at for each in changes if each.text.startswith(STARTED))
    return min((at for at in starts if not any(0 <= each - at < _RAN_WELL for each in faults)), default=inf)
