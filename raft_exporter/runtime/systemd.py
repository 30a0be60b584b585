"""Notifies systemd about the state of the process: sd_notify(3) and sd_watchdog_enabled(3).

Without systemd, the functions do nothing. They never fail or block.
"""

import os
import socket
import time
from collections.abc import Callable, Mapping
from typing import Final

NOTIFY_SOCKET: Final = "NOTIFY_SOCKET"
WATCHDOG_USEC: Final = "WATCHDOG_USEC"
WATCHDOG_PID: Final = "WATCHDOG_PID"

_LONGEST: Final = 400
"""The maximum length of a status text, which is one line in ``systemctl status``."""


class Notifier:
    """Sends notifications to systemd.

    ``address`` is systemd's socket, ``watchdog`` the timeout of its watchdog in nanoseconds. If ``address``
    is None, nothing is sent. If ``watchdog`` is None, the watchdog is not reset. ``clock`` returns
    CLOCK_MONOTONIC in nanoseconds. If the socket's queue is full, the next :meth:`alive` sends the message
    again.
    """

    def __init__(
        self,
        address: str | None,
        watchdog: int | None = None,
        clock: Callable[[], int] = time.monotonic_ns,
    ) -> None:
        # An abstract socket is written with '@'. Its address starts with a zero byte.
        self._address = f"\0{address[1:]}" if address is not None and address.startswith("@") else address
        self._watchdog = watchdog
        self._clock = clock
        self._due = 0
        self._unsent = ""

    @classmethod
    def from_environment(cls, environment: Mapping[str, str]) -> Notifier:
        """Read the address and the watchdog's timeout from the environment. Ignore invalid values."""
        address = environment.get(NOTIFY_SOCKET, "")
        listens = address.startswith(("/", "@")) and len(address) > 1
        return cls(address if listens else None, _watchdog(environment))

    def ready(self, status: str = "serving") -> None:
        """Notify that the start or a reload has ended, also if the reload failed."""
        self._notify("READY=1", status)

    def reloading(self) -> None:
        """Notify that a reload has started. Call :meth:`ready` when it ends."""
        self._notify(f"RELOADING=1\nMONOTONIC_USEC={self._clock() // 1000}", "reloading the configuration")

    def stopping(self) -> None:
        """Notify that the process stops."""
        self._notify("STOPPING=1", "stopping")

    def alive(self) -> None:
        """Reset the watchdog. Call it regularly from the code that must not hang."""
        if self._unsent and self._send(self._unsent):
            self._unsent = ""
        if self._watchdog is not None and self._clock() >= self._due and self._send("WATCHDOG=1"):
            # sd_watchdog_enabled(3) recommends half of the timeout.
            self._due = self._clock() + self._watchdog // 2

    def _notify(self, state: str, status: str) -> None:
        # Put the status on one line, because systemd reads each line as a separate KEY=VALUE.
        message = f"{state}\nSTATUS={' '.join(status.split())[:_LONGEST]}"
        self._unsent = "" if self._send(message) else message

    def _send(self, message: str) -> bool:
        if self._address is None:
            return True
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as sender:
                sender.sendto(message.encode(errors="replace"), self._address)
        except OSError:
            return False
        return True


def _watchdog(environment: Mapping[str, str]) -> int | None:
    text, pid = environment.get(WATCHDOG_USEC, ""), environment.get(WATCHDOG_PID)
    if not (text.isascii() and text.isdigit() and int(text) > 0) or pid not in {None, str(os.getpid())}:
        return None
    return int(text) * 1000
