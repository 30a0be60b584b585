"""Names that a release has stay: this version can add names, but it can't remove any."""

import pytest

from lab.programs import find
from lab.releases import RELEASES
from raft_exporter import config
from raft_exporter.cli import main
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Subject
from tests.upgrade.releases import RECORDED
from tests.upgrade.sidecars import ROOT
from tests.upgrade.surface import go, surface

REPLACED = {
    "alert RaftExporterReloadFailed {instance}",
    "alert RaftExporterReloadFailed {job}",
    "alert RaftExporterStoreFailing {instance}",
    "alert RaftExporterStoreFailing {job}",
    "alert RaftNotInConfiguration {instance}",
    "alert RaftNotInConfiguration {job}",
    "alert RaftObservationsDropped {instance}",
    "alert RaftObservationsDropped {job}",
    "alert RaftPartialPartition {reporter}",
    "alert RaftSourceDown {instance}",
    "alert RaftSourceDown {job}",
    "alert RaftSourceDown {source}",
}
"""Names of 0.1.0-1 that CHANGELOG.md replaces."""

ALWAYS_EMPTY = {
    f"alert {check.alert} {{{label}}}"
    for check in CHECKS
    for label in ("peer", "name")
    if check.subject is Subject.CLUSTER
}
"""The released expressions allowed these labels, but a problem of the whole cluster has no member."""

every_release = pytest.mark.parametrize("release", RELEASES)


def recorded(release, *kinds):
    """Return the names of a release, for example all that start with ``metric``."""
    names = (RECORDED / release / "surface.txt").read_text().splitlines()
    return {name for name in names if name.startswith(kinds)}


def check(released, current):
    """Fail with one line for each name that is missing."""
    assert released
    if missing := sorted(released - current):
        pytest.fail("\n".join(f"missing: {name}" for name in missing), pytrace=False)


@pytest.fixture(scope="module")
def current():
    return surface(ROOT, main, undocumented=True)


@every_release
@pytest.mark.parametrize("kind", ["command", "variable", "metric", "alert", "series", "route"])
def test_released_names_exist(release, kind, current):
    check(recorded(release, kind) - REPLACED - ALWAYS_EMPTY, current)


@pytest.mark.lab
@every_release
def test_exported_names_of_the_go_package_exist(release):
    find("go")
    check(recorded(release, "go"), {*go(ROOT / "observer")})


@pytest.mark.lab
def test_a_view_gains_no_field_because_that_breaks_a_literal_without_field_names():
    find("go")
    fields = {name for name in go(ROOT / "observer") if name.startswith("go type View struct:")}
    assert set() < fields == recorded("0.6.0", "go type View struct:")


@every_release
def test_released_configuration_keys_are_accepted(release):
    config.load(RECORDED / release / "every-key.yml")


def test_the_runbook_leads_the_links_of_earlier_rules_to_each_alert():
    lines = (ROOT / "docs/runbook.md").read_text().splitlines()
    alerts = {name.split()[1] for name in recorded("0.1.0-1", "alert")}
    links = {f'- <a name="{name.lower()}"></a>[{name}](alerts.md#{name.lower()})' for name in alerts}
    assert links == {line for line in lines if line.startswith("- ")}
