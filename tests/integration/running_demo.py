"""Runs the command ``raft-exporter demo``."""

import os
import re
import signal
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from raft_exporter.demo.cluster import until

PATIENCE: Final = 90.0
IDS: Final = ("n1", "n2", "n3")


class Demo:
    """A running demo. Its temporary files are in ``home``.

    With ``copy``, it runs this copy of the package.
    """

    def __init__(
        self, home: Path, *flags: str, env: Mapping[str, str] | None = None, copy: Path | None = None
    ) -> None:
        self.home = home
        self._output = home / "output"
        with self._output.open("wb") as output:
            self.child = subprocess.Popen(
                [sys.executable, "-m", "raft_exporter", "demo", *flags],
                stdin=subprocess.PIPE,
                stdout=output,
                stderr=output,
                cwd=copy,
                env={**os.environ, **(env or {}), "TMPDIR": str(home)},
            )

    @property
    def output(self) -> str:
        return self._output.read_text()

    def type(self, command: str) -> None:
        """Type a command and press Enter."""
        assert self.child.stdin is not None
        self.child.stdin.write(f"{command}\n".encode())
        self.child.stdin.flush()

    def until(self, pattern: str) -> None:
        """Wait until the output matches a pattern."""

        def found() -> bool:
            ended = self.child.poll() is not None
            hit = re.search(pattern, self.output) is not None
            assert hit or not ended, f"expected {pattern!r}: {self.output}"
            return hit

        until(pattern, found, PATIENCE)

    def until_healthy(self) -> None:
        """Wait until each sidecar has reported all members as online. It prints only what changes."""
        for each in IDS:
            self.until_all_report(f"{each} online")

    def until_all_report(self, pattern: str) -> None:
        """Wait until the line of each sidecar matches a pattern."""
        for each in IDS:
            self.until(rf"sidecar of {each}: .*{pattern}")

    def ended(self, by: signal.Signals | None = None) -> int:
        """Send a signal, if given, and return the exit code."""
        if by is not None:
            self.child.send_signal(by)
        self.child.communicate(timeout=PATIENCE)
        return self.child.returncode

    @property
    def children(self) -> dict[int, str]:
        """Return the processes that have ``home`` in their command line, by pid."""
        found = {}
        for entry in Path("/proc").glob("[0-9]*/cmdline"):
            try:
                command = entry.read_bytes().replace(b"\0", b" ").decode(errors="replace")
            except OSError:
                continue
            if str(self.home) in command:
                found[int(entry.parent.name)] = command
        return found

    @property
    def leftovers(self) -> list[Path]:
        return list(self.home.glob("raft-exporter-demo-*"))


def timeline(output: str) -> list[str]:
    """Return the lines of the timeline without their times."""
    return re.findall(r"^ +\+[0-9.]+ s  (.*)$", output, re.MULTILINE)
