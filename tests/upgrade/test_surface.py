"""What the user docs of the last release show keeps its name, unless the changelog has a step for it."""

import pytest

from lab.programs import find
from raft_exporter import config
from raft_exporter.cli import main
from tests.upgrade.releases import LAST, documented
from tests.upgrade.sidecars import ROOT
from tests.upgrade.surface import go, surface

CONCLUSIONS = (
    *("absences", "applies_nothing", "at_risk", "blind", "confirming", "gaps", "misses_leader", "resolved"),
    *("outage_age_seconds", "told", "unseen", "unsure", "unverified", "voters", "waiting"),
)
REMOVED = {
    "command rules --without-inhibition": "`--without-inhibition`",
    "variable RAFT_EXPORTER_RULES_WITHOUT_INHIBITION": "RAFT_EXPORTER_RULES_WITHOUT_INHIBITION",
    "route GET /api/v1/cluster > .reporters[].sees": "`reporters[].sees`",
    "route GET /api/v1/report > .assessment.covering": "`assessment.covering`",
    "route GET /api/v1/report > .assessment.departed": "`assessment.departed`",
    "alert RaftReportersDisagree": "RaftReportersDisagree",
    "route GET /api/v1/report > .assessment.forwarded_age_seconds": "`assessment.forwarded_age_seconds`",
    "route GET /api/v1/report > .checks": "`/api/v1/report`",
    **{f"route GET /api/v1/report > .assessment.{name}": "`/api/v1/report`" for name in CONCLUSIONS},
}
"""What this version has removed on purpose: the start of its names, and the words in the changelog."""


def check(released, current):
    """Fail with one line for each name that is missing."""
    assert released
    if missing := sorted(name for name in released - current if not name.startswith(tuple(REMOVED))):
        pytest.fail("\n".join(f"missing: {name}" for name in missing), pytrace=False)


@pytest.fixture(scope="module")
def current():
    return surface(ROOT, main, undocumented=True)


@pytest.mark.parametrize("kind", ["command", "variable", "metric", "alert", "route"])
def test_released_names_exist(kind, current):
    check(documented(kind), current)


def test_the_changelog_names_each_removal(current):
    latest = (ROOT / "CHANGELOG.md").read_text().split("\n## ")[1]
    for start, words in REMOVED.items():
        assert documented(start) - current, f"{start} is not removed"
        assert words in latest


@pytest.mark.lab
def test_exported_names_of_the_go_package_exist():
    find("go")
    check(documented("go"), {*go(ROOT / "observer")})


def test_released_configuration_keys_are_accepted():
    config.load(LAST / "every-key.yml")
