import gc
from collections.abc import Generator, Iterator
from contextlib import closing
from pathlib import Path

import coverage
import pytest
from hypothesis import given, settings, strategies

from lab.home import Home
from lab.network import Network
from lab.programs import MissingError, find
from raft_exporter.runtime import units, unix_socket
from raft_exporter.sources.node_api.finder import Finder

pytest_plugins = ["tests.parts"]

_LONGEST = ("tests/e2e/", "tests/upgrade/", "tests/bench/", "tests/rules/", "tests/health/")
"""These folders run first, so that no worker begins a long file when the others are done."""
_HOMES = pytest.StashKey[Path]()

# The duration of an example depends on the load of the machine.
settings.register_profile("untimed", deadline=None)
settings.load_profile("untimed")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--slow-engine",
        action="store_true",
        help="run the tests of set-ups with an added label, and those in tests/e2e with all groups at 60 s",
    )


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    items.sort(key=lambda item: not item.nodeid.startswith(_LONGEST))


def pytest_collection_finish() -> None:
    """Keep the collected tests out of each full garbage collection, which would pause a running test."""
    # Hypothesis registers its generator at the first use, and warns if only frozen objects refer to it.
    given(strategies.none())(lambda _: None)()
    gc.freeze()


@pytest.fixture(autouse=True)
def no_default_socket(monkeypatch: pytest.MonkeyPatch) -> None:
    """Separate the tests from sidecars that run on this machine. This path can't be created or opened."""
    monkeypatch.setattr(unix_socket, "SOCKET", "/dev/null/sidecar.sock")
    monkeypatch.setattr(units, "ROOT", Path("/dev/null"))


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


@pytest.fixture(scope="session")
def namespaces() -> None:
    """Require the permission to create network namespaces."""
    with Network():
        pass


@pytest.fixture(scope="session")
def raftnodes() -> Path:
    """Return the path of raftnode."""
    return Path(find("raftnode"))


@pytest.fixture(scope="session")
def openbao() -> Path:
    """Return the path of the OpenBao server."""
    return Path(find("bao"))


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
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """With --cov, measure only the examples. They must cover the core without random input."""
    measurement = coverage.Coverage.current()
    if measurement is None or not item.get_closest_marker("hypothesis"):
        return (yield)
    measurement.stop()
    try:
        return (yield)
    finally:
        measurement.start()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup() -> Generator[None]:
    """Skip a test if the machine lacks something that it needs. In CI, let it fail."""
    try:
        return (yield)
    except MissingError as missing:
        if missing.fails:
            pytest.fail(f"{missing} (CI requires it)", pytrace=False)
        pytest.skip(str(missing))


pytest_runtest_call = pytest_runtest_setup


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the end of each log in its homes to the report of a failed test."""
    report = yield
    if report.failed:
        for path in [node.stash[_HOMES] for node in item.listchain() if _HOMES in node.stash]:
            for log in sorted(path.glob("*.log")):
                report.sections.append((f"end of {log.name}", log.read_text(errors="replace")[-4000:]))
    return report
