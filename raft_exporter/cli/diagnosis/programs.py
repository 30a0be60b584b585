"""Runs a program of the host, or a function that can block, for a limited time."""

import os
import subprocess
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import suppress
from typing import Final

TIMEOUT: Final = 4.0
"""Seconds after which a program is killed, unless the caller sets another timeout."""
_LONGEST_LINE: Final = 1 << 20


def within[T](seconds: float, function: Callable[[], T]) -> T:
    """Return the result of ``function``. TimeoutError if it needs more than ``seconds``.

    A system call blocks on a hung disk. So the function runs in a thread that does not delay the exit.
    """
    result: Future[T] = Future()

    def run() -> None:
        try:
            result.set_result(function())
        except Exception as error:
            result.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return result.result(seconds)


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
