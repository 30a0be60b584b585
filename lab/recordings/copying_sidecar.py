"""Runs raft-exporter, and copies its evidence log to a file that outlasts a kill.

    python -P copying_sidecar.py FOLDER/SERVER run ...

Each process writes its own file. A line has the time of the lab's clock, and one record.
"""

import sys
import time
from functools import partial
from pathlib import Path

import msgspec

from raft_exporter import sidecar
from raft_exporter.cli import main


def command(folder, server):
    """Return the command that stands for ``raft-exporter`` on the host of a server."""
    folder.mkdir(exist_ok=True)
    return sys.executable, "-P", __file__, str(folder / server)


def _copy(file, record):
    file.write(msgspec.json.encode((time.time(), record)) + b"\n")


if __name__ == "__main__":
    with Path(f"{sys.argv.pop(1)}.{time.time_ns()}").open("xb", buffering=0) as copies:
        sidecar.EvidenceLog = partial(sidecar.EvidenceLog, copy=partial(_copy, copies))
        main()
