"""Runs the step of a recording on real servers, and leaves its traces in a folder."""

import subprocess
import sys
import zlib

from lab.servers.variants import variants_of
from tests.exam import shapes


def examination_of(entry):
    """Return the options of the examination for an entry of the catalogue."""
    usual = f"{shapes.usual(entry.system)},scrape_interval=5"
    return [
        *(f"--system={entry.system}", f"--steps={entry.all_steps}", f"--shape={usual},{entry.has}"),
        f"--variant={entry.variant or variants_of(entry.system)[0]}",
        f"--seed={zlib.crc32(entry.name.encode()) % 1000}",
    ]


def run(entry, home):
    """Return the exit code of the run. ``home`` must not exist yet."""
    options = [*examination_of(entry), "--recorded", f"--logs={home}"]
    return subprocess.call([sys.executable, "-m", "tests.exam", *options])
