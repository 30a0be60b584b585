"""Each release runs beside the same real nodes as this version. A program must miss nothing."""

import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial

import pytest
import requests

from lab.raftnodes.cluster import Settings
from lab.releases import LAST_RELEASE
from raft_exporter.demo.cluster import until
from raft_exporter.runtime.errors import DemoError
from tests.integration.scrape import PATIENCE
from tests.upgrade.releases import NIGHTLY, OLDER
from tests.upgrade.side_by_side import WATCHED, Tee, Version, missing_series
from tests.upgrade.sidecars import ROOT

SETTLE = 20.0
"""Seconds for which the versions can differ, because they detect a fault at different times."""


def missing(release, present):
    """Return what a program finds with a release, but not with the present version."""
    commands = release.commands(release)
    return sorted(
        [
            *missing_series(release.series(), present.series()),
            *(release.routes() - present.routes()),
            *(f"new command: {each}" for each in commands - present.commands(present)),
            *(f"released command: {each}" for each in commands - release.commands(present)),
        ]
    )


def test_a_problem_that_no_test_causes_is_compared_if_both_versions_have_it():
    by_chance = {"n1 raft_cluster_alert{raft_check=no_leader,raft_step,raft_title}"}
    caused = {"n1 raft_cluster_alert{raft_check=quorum_lost}", "n1 raft_up{} 1"}
    assert missing_series(by_chance | caused, set()) == caused
    assert missing_series(by_chance, {"n1 raft_cluster_alert{raft_check=no_leader,raft_title}"}) == by_chance


def compare(moment, releases, present):
    """Return a line for each difference that lasts."""
    left = {}

    def same(name):
        left[name] = missing(releases[name], present)
        return not left[name]

    for name in releases:
        with suppress(DemoError):
            until("no difference", partial(same, name), SETTLE)
    return [f"{moment}, {name}: {each}" for name, lines in left.items() for each in lines]


def until_all(versions, *series):
    """Wait until each version that has these series has their values."""

    def exported(version):
        with suppress(requests.RequestException):
            found = version.series()
            has_checks = version.package.name != "0.1.0-1"
            return found >= {each for each in series if has_checks or "raft_health" not in each}
        return False

    for version in versions:
        until(f"{version.package.name} exports {series}", lambda v=version: exported(v), PATIENCE)


def all_online(cluster):
    return [f"{at} raft_peer_state{{peer={peer},state=online}} 1" for at in WATCHED for peer in cluster.nodes]


@pytest.fixture(
    params=[pytest.param([LAST_RELEASE], id="last"), pytest.param(OLDER, id="older", marks=NIGHTLY)]
)
def sources(request, released):
    return [released(name) for name in request.param]


def started(sources, home, *, reports):
    """Return the releases, the present version and the cluster, when all members are online."""
    releases = {each.name: Version(each, home.path / each.name, reports=reports) for each in sources}
    present = Version(ROOT, home.path / "present", reports=reports)
    versions = [*releases.values(), present]
    for version in versions:
        home.run(version)
    until_all(versions, *(f"{node} raft_up{{}}" for node in WATCHED))
    for node in WATCHED:
        home.run(Tee(home.path / f"{node}.sock", [version.home / node for version in versions]))
    cluster = home.nodes(Settings())
    until_all(versions, *all_online(cluster))
    return releases, present, cluster


def raise_and_clear_a_check(versions, cluster):
    """Give each event log these events. Otherwise, only a sidecar that was slow at its start has them."""
    cluster.nodes["n3"].kill()
    until_all(versions, "n1 raft_health_check{check=peer_offline,peer=n3} 1")
    # A series becomes 0 only if a scrape has seen it, and an inhibited one ends with its problem.
    tickets = [f"{node} raft_cluster_alert{{raft_check=peer_offline," for node in WATCHED]
    until("its ticket", lambda: all(each in "\n".join(versions[-1].series()) for each in tickets), PATIENCE)
    cluster.nodes["n3"].restart()
    until_all(versions, "n1 raft_health_check{check=peer_offline,peer=n3} 0", *all_online(cluster))
    # It has lost its log, and the leader waits for up to 10 s until it sends entries again.
    for version in (each for each in versions if each.package.name != "0.1.0-1"):
        until("n3 has caught up", lambda v=version: v.run("health", "--url", v.url)[0] == 0, PATIENCE)


def is_logged_as_at_risk(version):
    """Return whether the latest event about ``quorum_at_risk`` is its beginning."""
    lines = version.run("events", "--json", "--limit", "1000", "--url", version.url)[1].splitlines()
    events = [each for each in map(json.loads, lines) if each.get("check") == "quorum_at_risk"]
    return bool(events) and events[-1]["kind"] == "check_raised"


def test_a_program_for_a_release_works_with_this_version(sources, home):
    releases, present, cluster = started(sources, home, reports=True)
    versions = [*releases.values(), present]
    raise_and_clear_a_check(versions, cluster)
    differences = compare("healthy", releases, present)

    cluster.nodes["n3"].kill()
    until_all(versions, "n1 raft_health_check{check=peer_offline,peer=n3} 1")
    differences += compare("n3 is dead", releases, present)

    # The lost quorum must replace this problem. Otherwise, an event has ``replaced_by`` only by chance.
    for version in (each for each in versions if each.package.name != "0.1.0-1"):
        until("the quorum is at risk", partial(is_logged_as_at_risk, version), PATIENCE)
    cluster.nodes["n2"].kill()
    until_all(versions, "n1 raft_peer_judged_state{peer=n2,state=offline} 1")
    until_all(versions, "n1 raft_health_check{check=quorum_lost} 1")
    for version in versions:
        words = ("override", "set", "n3", "ignore", "--reason", "r", "--author", "ann", "--url", version.url)
        assert version.run(*words)[0] == 0
    differences += compare("no quorum, and an override", releases, present)

    assert not differences, "\n".join(differences)


REFUSED_BY_MISTAKE = {
    "0.3.0": {("safe-to-restart n1", 0), ("maintenance start n2 --wait 1s", 0), ("health", 2)}
}
"""The exit codes of 0.2.0 that a later release did not keep without reports."""


def test_without_reports_the_commands_keep_their_exit_codes(sources, home):
    releases, present, cluster = started(sources, home, reports=False)

    def all_exit_with(command, code):
        def ask(version):
            words = [*command.split(), "--url", version.url]
            if version.run(words[0], "--help")[0] == 0:
                until(
                    f"{version.package.name}: {command} exits with {code}",
                    lambda: version.run(*words)[0] == code,
                    PATIENCE,
                )

        kept = [
            version
            for name, version in releases.items()
            if (command, code) not in REFUSED_BY_MISTAKE.get(name, ())
        ]
        with ThreadPoolExecutor() as pool:
            list(pool.map(ask, [*kept, present]))

    for command in (
        "status",
        "health",
        "safe-to-restart n1",
        "safe-to-restart n2",
        "maintenance start n2 --wait 1s",
    ):
        all_exit_with(command, 0)
    cluster.nodes["n2"].kill()
    cluster.nodes["n3"].kill()
    all_exit_with("health", 2)
    all_exit_with("safe-to-restart n1", 1)
