"""When the server has started, and how it has ended, according to the journal."""

import re
import signal
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from raft_exporter.cli.diagnosis.journal import JournalEntry, newest
from raft_exporter.cli.diagnosis.service import HostService
from raft_exporter.views.changes import Change

STARTED: Final = "the server started"
EXITED: Final = "the server exited with code"
OOM_KILL: Final = "the server ran out of memory, and was killed (OOM kill)"
GAVE_UP: Final = "systemd gave up restarting the server"
SKIPPED: Final = "systemd skipped the start of the server"

# The ids of systemd's messages: journalctl --list-catalog.
_UNIT_STARTED: Final = "39f53479d3a045ac8e11786248231fbf"
_UNIT_STOPPING: Final = "de5b426a63be47a7b6ac3eaac82e2f6f"
_UNIT_STARTING: Final = "7d4958e842da4a758f6c1cdc7b36dcc5"
_UNIT_SUCCEEDED: Final = "7ad2d189f7e94e70a38c781354912448"
_RESULTS: Final = {
    "oom-kill": OOM_KILL,
    "timeout": "systemd ended the server after a timeout",
    "start-limit-hit": GAVE_UP,
    "resources": "systemd could not start the server: see systemctl status",
}
_WAS_SKIPPED: Final = re.compile(r"was skipped because|being skipped\.")
"""Matches the message about a skipped start, which systemd logs with the id of a successful start."""
_CONDITION: Final = re.compile(r"\((Condition\w+=.*)\)")
_LIMIT: Final = 1000


def restarts(service: HostService) -> list[Change]:
    """Return each start and each end of the server that the journal has, oldest first."""
    units = [f"UNIT={unit['Id']}" for unit in service.units]
    return [*_changes(newest("_PID=1", *units, limit=_LIMIT)[::-1])] if units else []


def _changes(of_systemd: Sequence[JournalEntry]) -> Iterator[Change]:
    # Track whether systemd is stopping the unit. A non-zero exit code in that time is not a fault, because
    # Consul and Nomad exit with 1 after an orderly stop.
    is_stopping = False
    for entry in of_systemd:
        if entry.message_id in {_UNIT_STARTING, _UNIT_STARTED, _UNIT_STOPPING}:
            is_stopping = entry.message_id == _UNIT_STOPPING
        if entry.message_id == _UNIT_STARTED and _WAS_SKIPPED.search(entry.text):
            condition = _CONDITION.search(entry.text)
            why = f"{condition[1]} is not met" if condition else "a condition of the unit is not met"
            yield Change(entry.at, f"{SKIPPED}: {why}", is_fault=True)
        elif entry.message_id == _UNIT_STARTED:
            yield Change(entry.at, STARTED)
        elif entry.message_id == _UNIT_STOPPING:
            yield Change(entry.at, "the server was stopped")
        elif entry.unit_result in _RESULTS:
            yield Change(entry.at, _RESULTS[entry.unit_result], is_fault=True)
        elif entry.message_id == _UNIT_SUCCEEDED and not is_stopping:
            yield Change(entry.at, "the server exited without an error")
        elif entry.exit_code and entry.exit_status != "0" and not is_stopping:
            yield Change(entry.at, _exit(entry), is_fault=True)


def _exit(entry: JournalEntry) -> str:
    who = "the server" if entry.command == "ExecStart" else f"the unit's {entry.command}"
    if entry.exit_code == "exited":
        return f"{who} exited with code {entry.exit_status}"
    name = next((each.name for each in signal.Signals if str(each.value) == entry.exit_status), "a signal")
    doubt = ". That may be an OOM kill: this host has had one" * (name == "SIGKILL" and _has_oom_kills())
    return f"{who} was killed by {name}{doubt}"


def _has_oom_kills() -> bool:
    """Return whether the kernel has killed any process for lack of memory since the boot.

    With cgroup v1, systemd does not notice an OOM kill, and reports only SIGKILL.
    """
    with suppress(OSError):
        return bool(re.search(r"(?m)^oom_kill [1-9]", Path("/proc/vmstat").read_text()))
    return False
