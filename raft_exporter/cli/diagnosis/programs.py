"""Runs a program of the host for a limited time."""

from __future__ import annotations

import os
import subprocess
import threading
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

TIMEOUT: Final = 4.0
"""Seconds after which a program is killed, unless the caller sets another timeout."""
_LONGEST_LINE: Final = 1 << 20


class ProgramOutput:
    """The lines that a program prints. There are none if the program is not installed."""

    def __init__(self, *command: str, timeout: float | None = None) -> None:
        self._command, self._timeout = command, TIMEOUT if timeout is None else timeout
        self.timed_out = False

    def __iter__(self) -> Iterator[bytes]:
        """Run the program, and yield its lines until it ends or the timeout is over."""
        null, pipe = subprocess.DEVNULL, subprocess.PIPE
        env = os.environ | {"SYSTEMD_COLORS": "0"}  # with 1, journalctl colours even its JSON
        with (
            suppress(OSError),
            subprocess.Popen(self._command, stdin=null, stdout=pipe, stderr=null, env=env) as process,  # noqa: S603
        ):
            timer = threading.Timer(self._timeout, self._end, [process])
            timer.start()
            try:
                while process.stdout and (line := process.stdout.readline(_LONGEST_LINE)):
                    yield line
            finally:
                timer.cancel()
                process.kill()

    def text(self) -> str:
        """Run the program, and return its whole output."""
        return b"".join(self).decode(errors="replace")

    def _end(self, process: subprocess.Popen[bytes]) -> None:
        self.timed_out = True
        process.kill()
