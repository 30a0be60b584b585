"""A plugin of pytest that assigns each test to one part, and selects those of ``--part``.

``make test`` runs the part ``quick``, and ``make test-PART`` any other. See CONTRIBUTING.md.
"""

from collections import Counter

import pytest

from lab import programs
from scripts.tiers import TIERS

QUICK = "quick"
BY_FOLDER = {
    "tests/cluster": "core",
    "tests/health": "core",
    "tests/rules": "rules",
    "tests/upgrade": "upgrade",
}
"""The part of a test that is not quick. In all other folders, it is ``lab``."""
BY_DEFAULT = {QUICK, *BY_FOLDER.values(), "lab"}
LAB_FIXTURES = {"browser", "namespaces", "openbao", "promtool", "raftnodes", "released"}
"""A test with one of these needs no mark ``lab``."""

ALL_TESTS = pytest.StashKey[dict]()
"""The part of each collected test by its id, before any is deselected."""
_LEFT_OUT = pytest.StashKey[dict]()


def part_of(item):
    if mark := item.get_closest_marker("part"):
        return mark.args[0]
    if LAB_FIXTURES.isdisjoint(item.fixturenames) and not any(map(item.get_closest_marker, ("slow", "lab"))):
        return QUICK
    return BY_FOLDER.get("/".join(item.nodeid.split("/")[:2]), "lab")


def pytest_addoption(parser):
    parser.addoption("--part", action="append", help="run the tests of this part; see CONTRIBUTING.md")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    chosen = config.getoption("part") or BY_DEFAULT
    parts = config.stash[ALL_TESTS] = {item.nodeid: part_of(item) for item in items}
    config.hook.pytest_deselected(items=[item for item in items if parts[item.nodeid] not in chosen])
    items[:] = [item for item in items if parts[item.nodeid] in chosen]
    config.stash[_LEFT_OUT] = dict(Counter(part for part in parts.values() if part not in chosen))
    if hasattr(config, "workeroutput"):
        config.workeroutput["left_out"] = config.stash[_LEFT_OUT]


def pytest_testnodedown(node):
    """With xdist, only the workers collect tests. One that has crashed has no output."""
    if left_out := getattr(node, "workeroutput", {}).get("left_out"):
        node.config.stash[_LEFT_OUT] = left_out


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    """A quick test that asks for a program fails even on a machine that has it."""
    programs.only_python = part_of(item) == QUICK


def pytest_sessionfinish(session):
    if session.exitstatus == pytest.ExitCode.OK and _skips_most(session.config):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_terminal_summary(terminalreporter, config):
    if _skips_most(config):
        terminalreporter.line("FAILED: most tests of this part were skipped", red=True)
    if config.getoption("part") == [QUICK]:
        by_command = Counter()
        for part, count in config.stash.get(_LEFT_OUT, {}).items():
            commands = (f"make test-{tier}" for tier, parts in TIERS.items() if part in parts)
            by_command[next(commands, ".ci/run")] += count
        for command, count in sorted(by_command.items()):
            terminalreporter.line(
                f"Left out: {count} tests that are slow or need more than Python: {command}"
            )


def _skips_most(config):
    if not config.getoption("part") or hasattr(config, "workeroutput"):
        return False
    stats = config.pluginmanager.get_plugin("terminalreporter").stats
    skipped, passed, failed = (len(stats.get(each, ())) for each in ("skipped", "passed", "failed"))
    return skipped > passed + failed
