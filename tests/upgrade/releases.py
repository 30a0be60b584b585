"""What each release in ``lab/releases.py`` promises.

``python -m tests.upgrade.releases VERSION`` records a release in the folder ``released``. It needs Go:
``observer.jsonl`` there has the first messages that its ``raftnode`` sends to ``-observer``.
"""

from __future__ import annotations

import asyncio
import json
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import pytest

from lab.commits import extract
from lab.releases import LAST_RELEASE, RELEASES
from tests.upgrade import surface
from tests.upgrade.fake_cluster import LONG, fake_cluster
from tests.upgrade.observer_stream import record_observer
from tests.upgrade.raft_ports import PortState
from tests.upgrade.sidecars import H

RECORDED: Final = Path(__file__).with_name("released")
"""A folder for each release: its names, its configuration with every key, and files of its sidecar."""

ANSWERS: Final = ("checkup", "cluster", "events", "health", "overrides")
"""The recorded answers of the API."""

NIGHTLY: Final = pytest.mark.part("lab")
"""Each change runs only beside the last release."""
OLDER: Final = [name for name in RELEASES if name != LAST_RELEASE]


async def record_sidecar(package: Path, home: Path, to: Path) -> None:
    """Run a sidecar while n3 goes offline and the overrides of n3 and n4 change. Keep what it stores."""
    async with fake_cluster(home) as cluster:
        async with cluster.sidecar("n1", package) as n1:
            await cluster.until_detected((n1, {}), within=4 * H)
            await n1.override("n3", "offline", LONG, "bob")
            await n1.clear("n3", "bob")
            await n1.override("n4", "ignore", LONG, "ann")
            await cluster.set_state(PortState.CLOSED, ("n1", "n3"))
            await cluster.until_detected((n1, {"n3": "offline: refused"}), within=5 * H)
            (to / "evidence.gz").write_bytes(await n1.content("/api/v1/evidence"))
            answers = {path: await n1.get(path) for path in ANSWERS}
            (to / "answers.json").write_text(json.dumps(answers, indent=1).replace(f"{home}/", ""))
        shutil.copy(cluster.store("n1"), to / "state.db")


def main(version: str) -> None:
    """Record a release."""
    to = RECORDED / version
    with TemporaryDirectory() as home, TemporaryDirectory() as state:
        checkout = extract(version, Path(home))
        to.mkdir(exist_ok=True)
        names = subprocess.check_output([sys.executable, surface.__file__, checkout])
        (to / "surface.txt").write_bytes(names)
        shutil.copy(checkout / "docs/every-key.yml", to)
        asyncio.run(record_sidecar(checkout, Path(state), to))
        (to / "observer.jsonl").write_bytes(record_observer(checkout, Path(state)))


if __name__ == "__main__":
    main(*sys.argv[1:])
