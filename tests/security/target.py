"""The HTTP server of a sidecar in a separate process: ``python -m tests.security.target``."""

import asyncio
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from raft_exporter.views.metrics import Metric, MetricType
from raft_exporter.views.text_format import render
from raft_exporter.web.server import WebServer
from tests.integration.kernel import descriptors, memory
from tests.web.fake_sidecar import FakeSidecar, cluster, member

HOST: Final = "127.0.0.1"
SERIES: Final = 200


class Target:
    """The server process."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self._process = process
        self.port = int(process.stdout.readline())

    @property
    def resident(self) -> float:
        """The resident memory in MiB."""
        return memory(self._process.pid)

    @property
    def open_files(self) -> int:
        """The number of open files and sockets."""
        return descriptors(self._process.pid)


@contextmanager
def target() -> Iterator[Target]:
    """Run the server. At the end, it must still run and must not have logged an error."""
    command = [sys.executable, "-m", "tests.security.target"]
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as process:
        try:
            yield Target(process)
            assert process.poll() is None
        finally:
            _, stderr = process.communicate()
        assert (process.returncode, stderr) == (0, "")


async def _serve() -> None:
    series = Metric("raft_series", MetricType.GAUGE, "Sample series.", ("number",))
    text = render([(series, [((str(number),), number) for number in range(SERIES)])])
    sidecar = FakeSidecar(cluster(member("n1"), member("n2"), member("n3")))
    server = WebServer(sidecar.app(metrics=lambda **_: text))
    await server.listen((f"{HOST}:0",))
    await server.serve(None)
    sys.stdout.write(f"{server.urls[0].rpartition(':')[2]}\n")
    sys.stdout.flush()
    await asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)
    await server.close()


if __name__ == "__main__":
    asyncio.run(_serve())
