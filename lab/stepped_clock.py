"""Runs raft-exporter with a wall clock that can be stepped: ``-m lab.stepped_clock FILE ARGS...``.

FILE contains the difference from the clock of the machine, which does not change. A time namespace would not
help: it has its own monotonic clock, but no wall clock.
"""

import mmap
import struct
import sys
import time
from pathlib import Path


def step(file: Path, seconds: float) -> None:
    """Set the difference from the clock of the machine."""
    with file.open("r+b" if file.exists() else "wb") as stream:
        stream.write(struct.pack("d", seconds))


def install(file: Path) -> None:
    """Replace ``time.time``. Later calls of :func:`step` take effect immediately."""
    with file.open("rb") as stream:
        difference = mmap.mmap(stream.fileno(), struct.calcsize("d"), access=mmap.ACCESS_READ)
    real = time.time
    time.time = lambda: real() + struct.unpack("d", difference)[0]


if __name__ == "__main__":
    install(Path(sys.argv.pop(1)))
    from raft_exporter.cli import main
    from raft_exporter.cluster import member

    member.FLAPPING_SECONDS = 60.0  # faster, like the alert rules
    main()
