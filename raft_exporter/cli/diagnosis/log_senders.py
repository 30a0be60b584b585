"""Separates the monitored server's lines from those of other programs, in a log such as the host's syslog."""

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Final, NamedTuple

from raft_exporter.cli.diagnosis.log_formats import Line
from raft_exporter.cli.diagnosis.service import HostService, possible_commands
from raft_exporter.config.profiles import server_commands

_OF_HOST: Final = {"systemd", "init.scope", "kernel"}
"""The names under which systemd and the kernel write."""
END_OF_NAME: Final = r"(?![\w/-]|\.\S)"
"""Follows a server's name in a regular expression, so that it matches no host vault-1, and no Go package."""


class RelevantLines(NamedTuple):
    """The lines of a log that count. The lines of all other programs are left out."""

    own: Sequence[Line]
    of_host: Sequence[Line] = ()
    """What systemd and the kernel have written about the server."""
    is_mixed: bool = False
    """Whether the log has several programs, and does not show which of them is the server."""


class Monitored:
    """The server whose lines count. Without a program and a unit, that is any known server, such as Vault."""

    def __init__(self, service: HostService) -> None:
        known = {command.split()[0]: command for command in server_commands()}
        if service.program:
            commands = possible_commands(known.get(service.program, service.program))
            self._programs = {command.split()[0] for command in commands}
            self._others = {*known, "raft-exporter"} - self._programs
        else:
            # systemd names the lines of a unit after the program that it starts.
            self._programs = {Path(word).name for word in service.arguments[:1]}
            self._programs |= {unit["Id"].removesuffix(".service") for unit in service.units}
            self._others = set()
        self._is_guess = not self._programs
        self._programs = self._programs or set(known)
        units = {f"{unit['Id'].removesuffix('.service')}.service" for unit in service.units}
        self._units = units or {f"{program}.service" for program in self._programs}
        self.names = sorted(self._programs | self._units)
        """Each line from the server, or about it, has one of these names."""

    def wrote(self, line: Line) -> bool:
        """Return whether the server's unit or program is known, and is the sender of a line."""
        return not self._is_guess and (line.unit in self._units or line.program in self._programs)

    def may_have_written(self, line: Line) -> bool:
        """Return whether a line can be the server's, if a script has started it under another name."""
        return self.wrote(line) or not (_is_of_host(line) or line.program in self._others)

    def sort(self, lines: Sequence[Line]) -> RelevantLines:
        """Return the lines that count.

        The unit is the best proof, because a Vault agent has the same program name as the server. Many logs
        have only the program. If no line has either name, all lines that the server may have written count.
        """
        about = re.compile(rf"(?<![\w.-])(?:{'|'.join(map(re.escape, self.names))}){END_OF_NAME}")
        of_host = [line for line in lines if _is_of_host(line) and about.search(line.text)]
        possible = [line for line in lines if self.may_have_written(line)]
        own = (
            [line for line in lines if line.unit in self._units]
            or [line for line in lines if line.program in self._programs]
            or possible
        )
        is_named = any(map(self.wrote, own))
        programs = {line.program for line in possible if line.program}
        return RelevantLines(own, of_host, is_mixed=not is_named and len(programs) > 1)


def _is_of_host(line: Line) -> bool:
    return line.program in _OF_HOST or (line.pid == "1" and not line.program)
