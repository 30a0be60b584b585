from __future__ import annotations

import gc
import os
import shutil
from collections.abc import Callable, Generator, Iterator
from contextlib import closing
from pathlib import Path
from typing import Protocol, TypeVar

import pytest
from hypothesis import settings

from raft_exporter.demo import cluster
from raft_exporter.demo.openbao import bao
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import RaftExporterError
from raft_exporter.sources.node_api.finder import Finder
from tests.harness.home import Home
from tests.harness.network import Network

_T = TypeVar("_T")
_HOMES = pytest.StashKey[Path]()

# The duration of an example depends on the load of the machine.
settings.register_profile("untimed", deadline=None)
settings.load_profile("untimed")

# Each process of pytest-xdist has its own ports: those of a stopped node stay free until it starts again.
_worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
cluster.PORTS = cluster.PORTS[_worker :: int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--slow-engine",
        action="store_true",
        help="run the tests of set-ups with an added label, and those in tests/e2e with all groups at 60 s",
    )


def pytest_collection_finish() -> None:
    """Keep the collected tests out of each full garbage collection, which would pause a running test."""
    gc.freeze()


@pytest.fixture(autouse=True)
def no_default_socket(monkeypatch: pytest.MonkeyPatch) -> None:
    """Separate the tests from sidecars that run on this machine. This path can't be created or opened."""
    monkeypatch.setattr(unix_socket, "SOCKET", "/dev/null/sidecar.sock")


@pytest.fixture(autouse=True)
def no_search(monkeypatch: pytest.MonkeyPatch) -> None:
    """Separate the tests from Raft servers that run on this machine."""

    async def find(*_: object) -> None:
        """Find nothing."""

    monkeypatch.setattr(Finder, "find", find)


@pytest.fixture(autouse=True)
def no_width(monkeypatch: pytest.MonkeyPatch) -> None:
    """Commands wrap their output at COLUMNS, which pytest-xdist sets."""
    monkeypatch.delenv("COLUMNS", raising=False)


class Need(Protocol):
    """``need("a browser", find_browser)`` returns the result of ``find_browser``, or ends the test."""

    def __call__(self, part: str, find: Callable[[], _T | None], /) -> _T: ...


@pytest.fixture(scope="session")
def need() -> Need:
    """Return a dependency. If it is missing, skip the test. In CI, the test fails.

    A dependency is missing if ``find`` returns None, or raises OSError or RaftExporterError.
    """

    def require(part: str, find: Callable[[], _T | None]) -> _T:
        try:
            found = find()
            reason = "not found"
        except (OSError, RaftExporterError) as error:
            found, reason = None, str(error)
        if found is not None:
            return found
        message = f"needs {part}: {reason}"
        if os.environ.get("CI", "").lower() in {"1", "true"}:
            pytest.fail(f"{message} (CI requires all dependencies)", pytrace=False)
        pytest.skip(message)

    return require


@pytest.fixture(scope="session")
def ip(need: Need, tmp_path_factory: pytest.TempPathFactory) -> str:
    """Return the path of the ``ip`` command, if it can create network namespaces."""
    ip = need("iproute2", lambda: shutil.which("ip", path=f"{os.environ['PATH']}:/usr/sbin:/sbin"))

    def create_network() -> bool:
        with Network(ip, 1, tmp_path_factory.mktemp("trial"), seed=0):
            return True

    need("permission to create network namespaces", create_network)
    return ip


@pytest.fixture(scope="session")
def raftnodes(need: Need) -> Path:
    """Return the path of raftnode; see ``need``."""
    return need("raftnode", cluster.raftnode)


@pytest.fixture(scope="session")
def openbao(need: Need) -> Path:
    """Return the path of the OpenBao server; see ``need``."""
    return need("OpenBao", bao)


@pytest.fixture
def home(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Home]:
    """The directory and the processes of one test."""
    request.node.stash[_HOMES] = tmp_path
    with closing(Home(tmp_path)) as home:
        yield home


@pytest.fixture(scope="module")
def module_home(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Home]:
    """The directory and the processes of all tests of a module."""
    path = request.node.stash[_HOMES] = tmp_path_factory.mktemp("home")
    with closing(Home(path)) as home:
        yield home


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the end of each log in its homes to the report of a failed test."""
    report = yield
    if report.failed:
        for path in [node.stash[_HOMES] for node in item.listchain() if _HOMES in node.stash]:
            for log in sorted(path.glob("*.log")):
                report.sections.append((f"end of {log.name}", log.read_text(errors="replace")[-4000:]))
    return report
