"""Types commands on a host, and keeps what the terminal shows as the samples of the manual."""

import os
import pty
import re
import select
import subprocess
import termios
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from lab.machines import Machine
from lab.waiting import PATIENCE
from raft_exporter.runtime.errors import DemoError

_ROWS, _COLUMNS = 50, 110
_SHELL: Final = {
    "PATH": "/usr/local/bin:/usr/bin:/usr/sbin",
    "HOME": "/root",
    "LANG": "C.UTF-8",
    "TERM": "xterm",
}
_QUESTION: Final = re.compile(rb"\[y/N\]:? *$")
_COLOUR: Final = re.compile(r"\x1b\[[\d;]*m")


def typed(machine: Machine, command: str, *, exit_code: int | None = 0) -> str:
    """Run a command as root in a terminal, and answer its question with y. Return the command and its output.

    Some commands print more in a pipe than in a terminal. DemoError if the command ends with another
    ``exit_code``. None accepts each one.
    """
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (_ROWS, _COLUMNS))
    arguments, variables = [*machine.enter, "bash", "-c", f"cd; {command}"], _SHELL | machine.variables
    with subprocess.Popen(arguments, env=variables, stdin=theirs, stdout=theirs, stderr=theirs) as child:  # noqa: S603 - our own commands
        os.close(theirs)
        try:
            screen = f"$ {command}\n{plain(b''.join(_output(ours)).decode())}"
        except DemoError:
            child.kill()
            raise
        finally:
            os.close(ours)
    if exit_code is not None and child.returncode != exit_code:
        raise DemoError(f"expected exit code {exit_code} on {machine.name}, got {child.returncode}: {screen}")
    return screen


def plain(screen: str) -> str:
    """Return the text of a terminal without colours, and without spaces at the end of its lines."""
    return "".join(f"{line.rstrip()}\n" for line in _COLOUR.sub("", screen).rstrip().splitlines())


def _output(terminal: int) -> Iterator[bytes]:
    with suppress(OSError):  # Linux reports the end of the command as an I/O error
        while select.select([terminal], [], [], PATIENCE)[0]:
            yield (chunk := os.read(terminal, 4096))
            if _QUESTION.search(chunk):
                os.write(terminal, b"y\n")
        raise DemoError(f"expected the command to print or to end within {PATIENCE:g} s")
