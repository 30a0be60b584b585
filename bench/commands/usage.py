"""Runs a command to its end, and returns what it has used."""

import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

import click

from bench.shared.usage import Usage

_LAUNCHER = """import pathlib, sys
sys.path.insert(0, sys.argv.pop(1))
import raft_exporter.runtime.units
raft_exporter.runtime.units.ROOT = pathlib.Path(sys.argv.pop(1))
from raft_exporter.cli import main
main()"""


def raft_exporter(source: Path, host: Path) -> list[str]:
    """Return the command for the package in ``source``. It looks for the sidecars' files below ``host``."""
    return [sys.executable, "-c", _LAUNCHER, str(source), str(host)]


def used_by(command: Sequence[str], environment: Mapping[str, str] = {}) -> Usage:
    """Return the CPU time and the peak memory of a command. Any output on standard error is a failure."""
    with subprocess.Popen(
        command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, env={**os.environ, **environment}
    ) as process:
        errors = process.stderr.read() if process.stderr else b""
        *_, used = os.wait4(process.pid, 0)
    if errors:
        raise click.ClickException(f"a command has failed: {errors.decode(errors='replace')}")
    return Usage(cpu=used.ru_utime + used.ru_stime, resident=used.ru_maxrss * 1024 / 1e6)
