"""The programs that bench.footprint measures: sidecars of two versions, and two exporters written in Go."""

import asyncio
import compileall
import contextlib
import itertools
import shutil
import sys
import time
from collections.abc import AsyncIterator, Iterable, Sequence
from pathlib import Path
from typing import Final

import aiohttp

from bench.footprint.members import Members
from bench.shared.checkout import ROOT, output_of
from lab.programs import find
from raft_exporter.demo.cluster import Process
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import DemoError

BLACKBOX: Final = "prometheus-blackbox-exporter"
BUILD: Final = ROOT / "build"
_ACCEPT: Final = (
    "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.7,"
    "application/openmetrics-text;version=0.0.1;q=0.6,text/plain;version=1.0.0;escaping=allow-utf-8;q=0.5,"
    "text/plain;version=0.0.4;q=0.4,*/*;q=0.3"
)
"""The header of Prometheus 3 with its default ``scrape_protocols``."""
PLAIN_TEXT: Final = "text/plain;version=0.0.4"
_START_SECONDS: Final = 30.0
_POLL: Final = 0.005


class Program(Process):
    """A program with an HTTP server on loopback.

    The scrapes use ``paths`` in turn. The answer of a successful scrape contains ``expected``.
    """

    def __init__(
        self,
        name: str,
        command: Sequence[str],
        port: int,
        home: Path,
        *,
        paths: Sequence[str] = ("/metrics",),
        expected: bytes = b"",
    ) -> None:
        super().__init__(name, command, home / f"{name}.log")
        self.url = f"http://127.0.0.1:{port}"
        self.started_in = 0.0
        """Seconds from the start of the process to the first successful scrape."""
        self.stopped_in = 0.0
        """Seconds from SIGTERM to the end of the process."""
        self._paths = itertools.cycle(paths)
        self._expected = expected

    @contextlib.asynccontextmanager
    async def serving(self, session: aiohttp.ClientSession) -> AsyncIterator[None]:
        """Run the program. The context opens after the first successful scrape."""
        began = time.perf_counter()
        try:
            self.start()
            while not await self._answers(session):
                if not self.running or time.perf_counter() > began + _START_SECONDS:
                    raise DemoError(f"{self.name} does not answer: {self.log.read_text()[-300:].strip()}")
                await asyncio.sleep(_POLL)
            self.started_in = time.perf_counter() - began
            yield
        finally:
            began = time.perf_counter()
            await asyncio.to_thread(self.stop)
            self.stopped_in = time.perf_counter() - began

    async def scrape(
        self, session: aiohttp.ClientSession, encoding: str = "identity", accept: str = _ACCEPT
    ) -> bytes:
        """Scrape once, with the headers of Prometheus, and return the answer as received."""
        headers = {"Accept": accept, "Accept-Encoding": encoding}
        async with session.get(
            self.url + next(self._paths), headers=headers, raise_for_status=True
        ) as answer:
            return await answer.read()

    async def _answers(self, session: aiohttp.ClientSession) -> bool:
        try:
            return self._expected in await self.scrape(session)
        except aiohttp.ClientError:
            return False


def sidecar(name: str, source: Path, members: Members, home: Path) -> Program:
    """Return a sidecar in a simulated cluster. ``source`` contains the package ``raft_exporter``."""
    (port,) = free_ports(1)
    config = home / f"{name}.yml"
    config.write_text(members.config(f"127.0.0.1:{port}", str(home / f"{name}.db")))
    # With -P, Python does not import the package from the working directory.
    command = [sys.executable, "-P", "-m", "raft_exporter", "run", "--config", str(config)]
    program = Program(name, command, port, home)
    # Some machines set SSL_CERT_FILE. Python then reads all of its certificates at each start.
    program.env = {"PYTHONPATH": str(source), "SSL_CERT_FILE": ""}
    return program


def blackbox(targets: Iterable[str], home: Path) -> Program:
    """Return a prometheus-blackbox-exporter. Each scrape opens a TCP connection to the next target."""
    command = find(BLACKBOX)
    (port,) = free_ports(1)
    config = home / "blackbox.yml"
    config.write_text("modules: {tcp_connect: {prober: tcp}}\n")
    flags = [f"--config.file={config}", f"--web.listen-address=127.0.0.1:{port}"]
    paths = [f"/probe?module=tcp_connect&target={each}" for each in targets]
    return Program(BLACKBOX, [command, *flags], port, home, paths=paths, expected=b"\nprobe_success 1\n")


def client_golang(name: str, exposition: bytes, home: Path) -> Program:
    """Return a program with client_golang that serves the same metrics as ``exposition``."""
    go = find("go")
    built = BUILD / "constmetrics"
    output_of([go, "build", "-o", str(built), "."], ROOT / "bench" / "go")
    file = home / f"{name}.txt"
    file.write_bytes(exposition)
    (port,) = free_ports(1)
    return Program(name, [str(built), "-listen", f"127.0.0.1:{port}", "-file", str(file)], port, home)


def current_source(home: Path) -> Path:
    """Copy the package to ``home`` and compile it. Return the directory that contains it."""
    source = home / "current"
    if not source.exists():
        ignored = shutil.ignore_patterns("__pycache__")
        shutil.copytree(ROOT / "raft_exporter", source / "raft_exporter", ignore=ignored)
        compileall.compile_dir(source, quiet=1)
    return source
