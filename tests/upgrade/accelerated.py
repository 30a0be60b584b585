"""Run ``raft-exporter`` with a simulated clock: ``accelerated.py PACKAGE CONTROL ARGUMENT...``.

PACKAGE is the directory that contains the package. CONTROL is the path of a Unix socket. The test sends
the monotonic time on this socket. The program answers with one byte when it has no more work to do.
So the tests do not depend on the load of the machine, and an hour passes in seconds.

This file uses only the standard library, so it works with every version of the package.
"""

import importlib
import selectors
import socket
import struct
import sys
import time
from pathlib import Path
from typing import Any, Final

TIME: Final = struct.Struct("=d")
"""The format of a time in seconds on the socket."""

IDLE: Final = b"."
"""The answer on the socket."""

EPOCH: Final = 1.8e9
"""The difference between Unix time and monotonic time."""


class SimulatedSelector(selectors.DefaultSelector):
    """The selector of the event loop. The time changes only when the test sends another one."""

    control: socket.socket
    now = 0.0

    def __init__(self) -> None:
        super().__init__()
        self._answered = False
        self._key = self.register(self.control, selectors.EVENT_READ)

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        """Wait for an event or a new time."""
        ready = super().select(0)
        if not ready and (timeout is None or timeout > 0):
            if not self._answered:
                self.control.sendall(IDLE)
                self._answered = True
            ready = super().select(None)
        if any(key is self._key for key, _ in ready):
            SimulatedSelector.now = receive_time(self.control)
            self._answered = False
        return [(key, events) for key, events in ready if key is not self._key]


def receive_time(control: socket.socket) -> float:
    """Wait for the next time. Exit if the test has closed the socket."""
    received = control.recv(TIME.size, socket.MSG_WAITALL)
    if len(received) < TIME.size:
        sys.exit("the test closed the clock socket")
    (now,) = TIME.unpack(received)
    return float(now)


def main(package: str, control: str, *arguments: str) -> None:
    """Run ``raft-exporter`` with these arguments."""
    SimulatedSelector.control = socket.socket(socket.AF_UNIX)
    SimulatedSelector.control.connect(control)
    SimulatedSelector.now = receive_time(SimulatedSelector.control)
    modules: Any = (time, selectors)
    modules[0].monotonic = lambda: SimulatedSelector.now
    modules[0].time = lambda: EPOCH + SimulatedSelector.now
    modules[1].DefaultSelector = SimulatedSelector
    sys.path.insert(0, package)
    cli = importlib.import_module("raft_exporter.cli")
    if not Path(cli.__file__ or "").is_relative_to(package):
        sys.exit(f"expected the package in {package}, got {cli.__file__}")
    cli.main(arguments)


if __name__ == "__main__":
    main(*sys.argv[1:])
