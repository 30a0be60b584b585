"""Finds the server on this host: its systemd units, and its process."""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from raft_exporter.cli.diagnosis.journal import newest
from raft_exporter.cli.diagnosis.programs import ProgramOutput
from raft_exporter.cli.host_setup.processes import listens
from raft_exporter.config.profiles import profile_of, server_commands
from raft_exporter.runtime.this_host import booted_at
from raft_exporter.views.api_responses import Check, TroubledServer

_PROC: Final = Path("/proc")
_ALL: Final = "*.service"
_PROPERTIES: Final = (
    "Id,ExecStart,MainPID,NRestarts,FragmentPath,DropInPaths,EnvironmentFiles,SubState,TimeoutStartUSec"
)
_ARGUMENTS: Final = re.compile(r"argv\[\]=(.*?) ; ")


class ServerProcess(NamedTuple):
    """A running server. ``listens`` is None if this user may not see its sockets."""

    folder: Path
    arguments: Sequence[str]
    started_at: float
    is_paused: bool
    listens: bool | None


class HostService(NamedTuple):
    """A server on this host: its program, the properties of its systemd units, and its process.

    The units, the process, or both can be missing.
    """

    program: str
    units: Sequence[Mapping[str, str]] = ()
    process: ServerProcess | None = None

    @property
    def arguments(self) -> Sequence[str]:
        """The server's command line. It can contain secrets."""
        if self.process:
            return self.process.arguments
        return [word for unit in self.units for word in _command_of(unit).split()]

    @property
    def process_folders(self) -> list[Path]:
        """The folders of the server's processes in /proc.

        If the search for the server's process found nothing, the folders are those of the units' ``MainPID``.
        A server that was killed, but is still blocked on its disk, can be found only in that way.
        """
        pids = [unit.get("MainPID", "0") for unit in self.units]
        return [self.process.folder] if self.process else [_PROC / pid for pid in pids if pid != "0"]

    @property
    def activating(self) -> list[Mapping[str, str]]:
        """The units for which systemd still waits to hear that the server is ready."""
        return [unit for unit in self.units if unit.get("SubState") == "start"]

    @property
    def in_journal(self) -> list[str]:
        """The options of journalctl that select the server's log.

        Without a unit, they select it by the program's name, because systemd forgets a unit that is stopped
        and disabled.
        """
        by_name = [f"--identifier={self.program}"] if self.program else []
        return [f"--unit={unit['Id']}" for unit in self.units] or by_name


def find_service(command: str, unit: str | None) -> HostService:
    """Return the service of ``unit``, or else the one whose command line begins with ``command``."""
    if unit:
        chosen = next((each for each in _units(unit) if each["Id"].startswith(unit)), {"Id": unit})
        return HostService("", [chosen], _process(_PROC / chosen.get("MainPID", "0")))
    if not command:
        return HostService("")
    units = _units(_ALL)
    services = [_service(each, units) for each in possible_commands(command)]
    return next(iter(_present(services) if len(services) > 1 else ()), services[0])


def monitored_service(
    server: TroubledServer, unit: str | None, system: str, checks: Sequence[Check]
) -> HostService:
    """Return the systemd units and the process of the server that the sidecar monitors.

    If the server has been down since the sidecar started, the sidecar does not know whether it is Vault,
    Consul or another system. The function then guesses. It takes the only known server on this host, or else
    the only one that does not listen on a port.
    """
    if not (server.command or unit) and any(each.name == "API" and each.ok is False for each in checks):
        found = known_services(system)
        found = [each for each in found if not (each.process and each.process.listens)] or found
        if len(found) == 1:
            return found[0]
    return find_service(server.command, unit)


def named_service(command: str, unit: str | None) -> HostService:
    """Return a server that does not run on this host. Only the names of its program and unit are known."""
    return HostService(command.partition(" ")[0], [{"Id": unit}] if unit else ())


def possible_commands(command: str) -> list[str]:
    """Return the commands that can have started the server, if the sidecar reports this one.

    The sidecar mistakes OpenBao for Vault until it has seen the server unsealed.
    """
    return [command, profile_of("openbao").command] if command == profile_of("vault").command else [command]


def known_services(system: str | None) -> list[HostService]:
    """Return the servers of a system, or of all known ones, that have a unit, a process or a log here."""
    command, units = profile_of(system).command, _units(_ALL)
    return _present([_service(each, units) for each in ([command] if command else server_commands())])


def _present(services: Sequence[HostService]) -> list[HostService]:
    """Return the services that have a unit or a process. If none has, return those that have a log."""
    logging = (each for each in services if newest(*each.in_journal, limit=1))
    return [each for each in services if each.units or each.process] or [*logging]


def _service(command: str, all_units: Sequence[Mapping[str, str]]) -> HostService:
    starts = re.compile(rf"(^|[/ '\"]){re.escape(command)}\b")
    units = [unit for unit in all_units if starts.search(_command_of(unit))]
    running = [*_processes(command.split())]
    # Several processes can match, such as a client agent beside the server. Keep only the main process of a
    # unit.
    if len(running) > 1:
        running = [each for each in running if any(unit.get("MainPID") == each.folder.name for unit in units)]
    return HostService(command.split(maxsplit=1)[0], units, running[0] if len(running) == 1 else None)


def _units(pattern: str) -> list[dict[str, str]]:
    blocks = ProgramOutput("systemctl", "show", "--all", f"--property={_PROPERTIES}", "--", pattern).text()
    units = (dict(re.findall(r"(?m)^(\w+)=(.*)", block)) for block in blocks.split("\n\n"))
    return [unit for unit in units if "Id" in unit]


def _command_of(unit: Mapping[str, str]) -> str:
    return " ".join(_ARGUMENTS.findall(unit.get("ExecStart", "")))


def _processes(command: Sequence[str]) -> Iterator[ServerProcess]:
    for folder in _PROC.glob("[0-9]*"):
        with suppress(OSError):  # the process has ended
            program, *rest = _arguments(folder)
            is_server = [Path(program).name, *rest][: len(command)] == command
            if is_server and _shares_network(folder) and (process := _process(folder)):
                yield process


def _arguments(folder: Path) -> list[str]:
    return os.fsdecode((folder / "cmdline").read_bytes()).split("\0")


def _shares_network(folder: Path) -> bool:
    try:
        return (folder / "ns/net").samefile(_PROC / "self/ns/net")
    except PermissionError:
        return True


def _process(folder: Path) -> ServerProcess | None:
    try:
        state, *numbers = (folder / "stat").read_bytes().rpartition(b")")[2].split()
        started_at = booted_at() + int(numbers[18]) / os.sysconf("SC_CLK_TCK")  # starttime in proc(5)
        return ServerProcess(folder, _arguments(folder), started_at, state == b"T", listens(folder))
    except OSError:
        return None
