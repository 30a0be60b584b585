"""The end of the server's log, for ``doctor``.

A log can hold secrets. So the command reads it with the operator's rights, and only prints it.
"""

from __future__ import annotations

import re
import shlex
import subprocess
from collections.abc import Sequence
from datetime import datetime
from typing import Annotated, Final, NamedTuple

import msgspec
from msgspec import Meta, Struct

from raft_exporter.views.api_responses import TroubledServer

LINES: Final = 10
_OF_SYSTEMD: Final = 3
"""Lines about the unit, such as the exit code or an OOM kill. They would displace those of the server."""
_READ: Final = 20_000
"""Entries from which the lines are chosen. A fatal error prints the stacks of all goroutines."""
_AS_JSON: Final = ("--all", "--output=json", "--output-fields=MESSAGE,_PID")
_LENGTH: Final = 1000
_TIMEOUT: Final = 10.0
_VARYING: Final = re.compile(r"[0-9a-f-]*\d[0-9a-f-]*")
"""Times, ports and ids, in which the repetitions of a line differ."""
_CRASH: Final = ("panic:", "fatal error:")
"""A Go program that crashes prints this line, and then its stacks."""
_OF_STACK: Final = re.compile(r"goroutine \d|created by |\S+\.(go|s):\d+( |$)|\S+\(.*\)$")


class _Entry(Struct, frozen=True, rename={"message": "MESSAGE", "pid": "_PID", "at": "__REALTIME_TIMESTAMP"}):
    at: str
    pid: object = ""
    message: str | list[Annotated[int, Meta(ge=0, le=255)]] | None = None
    """The journal has the bytes of a line with control characters."""

    @property
    def text(self) -> str:
        found = self.message
        return (bytes(found).decode(errors="replace") if isinstance(found, list) else found or "").strip()


class ServerLog(NamedTuple):
    """``command`` shows the whole log. ``lines`` is empty if it can't be read here."""

    command: str
    lines: Sequence[str] = ()
    last_at: datetime | None = None


def pod_log(server: TroubledServer, namespace: str) -> ServerLog:
    """Return the command for a pod. One container can't read the log of another."""
    container = server.container or "CONTAINER"
    words = "kubectl", "logs", server.host, "--namespace", namespace, "--container", container
    return ServerLog(shlex.join([*words, f"--tail={2 * LINES}"]))


def journal_log(server: TroubledServer, unit: str | None) -> ServerLog:
    """Return the last lines in the journal, from ``unit`` or from the unit that runs the server."""
    units = [unit] if unit else _units_of(server.command)
    if not units and not server.command:
        return ServerLog("journalctl --unit=UNIT")
    # systemd forgets a unit that is stopped and disabled. Its lines keep the name of the program.
    selection = [f"--unit={each}" for each in units] or [f"--identifier={server.command.split()[0]}"]
    command = shlex.join(["journalctl", *selection])
    entries = _entries(_output("journalctl", *selection, f"--lines={_READ}", *_AS_JSON))
    if not entries:
        return ServerLog(command)
    last_at = datetime.fromtimestamp(int(entries[-1].at) // 10**6).astimezone()
    return ServerLog(command, [_shortened(entry.text) for entry in _chosen(entries)], last_at)


def _units_of(command: str) -> list[str]:
    """Return the units that start this command, whether they run or not."""
    if not command:
        return []
    starts = re.compile(rf"^ExecStart=.*argv\[\]=(.*[/ '\"])?{re.escape(command)}\b", re.MULTILINE)
    units = _output("systemctl", "show", "--all", "--property=Id,ExecStart", "*.service").split("\n\n")
    names = (re.search(r"^Id=(.+)", unit, re.MULTILINE) for unit in units if starts.search(unit))
    return sorted(name[1] for name in names if name)


def _entries(output: str) -> list[_Entry]:
    found = []
    for line in output.split("\n"):
        try:
            found.append(msgspec.json.decode(line, type=_Entry))
        except msgspec.DecodeError:
            continue  # a hint of journalctl, or an entry with several messages
    return [entry for entry in found if entry.text and not _OF_STACK.match(entry.text[:_LENGTH])]


def _chosen(entries: Sequence[_Entry]) -> list[_Entry]:
    """Return the last different lines, and the first line of the last crash, in their order."""
    last = {_VARYING.sub("", entry.text[:_LENGTH]): position for position, entry in enumerate(entries)}
    positions = sorted(last.values())
    of_server = [position for position in positions if entries[position].pid != "1"]
    of_systemd = [position for position in positions if entries[position].pid == "1"]
    crashes = [position for position in of_server if entries[position].text.startswith(_CRASH)]
    chosen = {*of_server[-LINES:], *of_systemd[-_OF_SYSTEMD:], *crashes[-1:]}
    return [entries[position] for position in sorted(chosen)]


def _shortened(text: str) -> str:
    return text if len(text) <= _LENGTH else f"{text[:_LENGTH]}..."


def _output(*command: str) -> str:
    """Return what a program prints. It is empty if the program is missing, or hangs."""
    try:
        done = subprocess.run(command, capture_output=True, timeout=_TIMEOUT, check=False)  # noqa: S603
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return done.stdout.decode(errors="replace")
