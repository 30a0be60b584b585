"""The stop signals and the temporary directory of the demo."""

import contextlib
import shutil
import signal
import tempfile
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Final

import click

from raft_exporter.runtime.errors import DemoError

_STOP_SIGNALS: Final = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
_MAX_HOME: Final = 95
"""The maximum length of the demo's directory. The path of a Unix socket in it has at most 107 characters."""


@contextlib.contextmanager
def stop_signals() -> Iterator[Collection[int]]:
    """Record stop signals instead of ending, so that the demo can stop its processes."""
    received: list[int] = []
    before = {
        number: signal.signal(number, lambda each, _: received.append(each)) for number in _STOP_SIGNALS
    }
    try:
        yield received
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


@contextlib.contextmanager
def temporary_home() -> Iterator[Path]:
    """Create a temporary directory, and keep it with the logs if the demo fails."""
    home = Path(tempfile.mkdtemp(prefix="raft-exporter-demo-"))
    if len(str(home)) > _MAX_HOME:
        home.rmdir()
        raise DemoError(f"TMPDIR: expected a shorter path, because Unix sockets need one, got {home.parent}")
    try:
        yield home
    except BaseException:
        click.echo(f"logs are in {home}", err=True)
        raise
    shutil.rmtree(home)
