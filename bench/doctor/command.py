"""Run doctor on a host with systemd, before and after a unit has flooded the journal. It needs root."""

import os
import shlex
import tempfile
from pathlib import Path

import click

from bench.shared.summary import finish, table
from lab.machines import PYTHON, Machine, booted
from lab.waiting import within

_SET_UP = r"""printf '[Journal]\nStorage=persistent\nRateLimitBurst=0\n' > /etc/systemd/journald.conf
systemctl restart systemd-journald; journalctl --flush"""
_LINE = "2027-01-01T10:00:00.000Z [ERROR] http: accept %.0f failed: too many open files"
_MEASURE = """import resource, subprocess, sys, time
began = time.monotonic()
done = subprocess.run([sys.executable, "-m", "raft_exporter", "doctor", "--unit=flood"], capture_output=True)
seconds, usage = time.monotonic() - began, resource.getrusage(resource.RUSAGE_CHILDREN)
print(seconds, usage.ru_maxrss / 1024, int(b"open files" in done.stdout), int(b"panic:" in done.stdout))"""


def measure(machine: Machine, lines: int) -> list[float]:
    """Log a crash, and then these lines. Return the seconds, the MB, and whether doctor shows both."""
    script = f"echo panic: early; seq -f '{_LINE}' {lines}; echo end of {lines}; sleep 1"
    machine.run(f"systemd-run --unit=flood sh -c {shlex.quote(script)}")
    written = f"! systemctl is-active flood && journalctl -u flood -n 5 | grep 'end of {lines}$'"
    if not within(900, lambda: machine.sh(written).returncode == 0, interval=2):
        raise click.ClickException("the journal did not get the lines")
    return [float(word) for word in machine.run(f"{PYTHON} -c {shlex.quote(_MEASURE)}").split()]


@click.command(help=__doc__)
@click.option(
    "--lines", default=1_000_000, show_default=True, type=click.IntRange(101), help="Size of the log."
)
def main(lines: int) -> None:
    """Run the benchmark and print the results."""
    if os.geteuid():
        raise click.ClickException("it needs root")
    with tempfile.TemporaryDirectory() as home, booted(1, Path(home)) as (machine,):
        machine.run(_SET_UP)
        found = {count: measure(machine, count) for count in (100, lines)}
    rows = [
        [f"{count:,}", f"{seconds:.1f}", f"{memory:.0f}", *("yes" if each else "no" for each in shown)]
        for count, (seconds, memory, *shown) in found.items()
    ]
    titles = ["lines", "seconds", "MB of the largest process", "shows the end", "shows the crash"]
    finish(table(titles, rows), {str(count): values for count, values in found.items()})
