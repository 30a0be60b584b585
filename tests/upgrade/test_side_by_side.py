"""The last release runs beside the same real nodes as this version. A program must miss nothing."""

import json
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial

from lab.releases import LAST_RELEASE
from raft_exporter.demo.cluster import until
from raft_exporter.runtime.errors import DemoError
from tests.integration.scrape import PATIENCE
from tests.upgrade.releases import documented
from tests.upgrade.side_by_side import WATCHED, Version, all_online, beside_nodes, missing_series, until_all
from tests.upgrade.sidecars import ROOT

SETTLE = 20.0
"""Seconds for which the versions can differ, because they detect a fault at different times."""

METRICS = {name.split()[1] for name in documented("metric")}
REMOVED = re.compile(r"\.reporters\[]\.sees$")
"""The fields and series that the changelog lists as removed."""


def documented_series(version):
    def names(series):
        name = re.split("[ {]", series)[1]
        return {name, re.sub("_(bucket|count|sum)$", "", name)}

    return {each for each in version.series() if names(each) & METRICS}


def missing(release, present):
    """Return what a program finds with a release, but not with the present version."""
    commands = release.commands(release)
    return sorted(
        [
            *missing_series(documented_series(release), present.series()),
            *(release.routes() - present.routes()),
            *(f"new command: {each}" for each in commands - present.commands(present)),
            *(f"released command: {each}" for each in commands - release.commands(present)),
            *(f"new command, released sidecar: {each}" for each in commands - present.commands(release)),
        ]
    )


def test_a_problem_that_no_test_causes_is_compared_if_both_versions_have_it():
    by_chance = {"n1 raft_cluster_alert{raft_check=no_leader,raft_step,raft_title}"}
    caused = {"n1 raft_cluster_alert{raft_check=quorum_lost}", "n1 raft_up{} 1"}
    assert missing_series(by_chance | caused, set()) == caused
    assert missing_series(by_chance, {"n1 raft_cluster_alert{raft_check=no_leader,raft_title}"}) == by_chance


def compare(moment, release, present):
    """Return a line for each difference that lasts."""
    left = []

    def same():
        left[:] = [each for each in missing(release, present) if not REMOVED.search(each)]
        return not left

    with suppress(DemoError):
        until("no difference", same, SETTLE)
    return [f"{moment}: {each}" for each in left]


def started(released, home, *, reports):
    """Return the release and the present version, and the cluster, when all members are online."""
    packages = {"release": released(LAST_RELEASE), "present": ROOT}
    versions = [Version(package, home.path / name, reports=reports) for name, package in packages.items()]
    return versions, beside_nodes(versions, home)


def raise_and_clear_a_check(versions, cluster):
    """Give each event log these events. Otherwise, only a sidecar that was slow at its start has them."""
    cluster.nodes["n3"].kill()
    until_all(versions, "n1 raft_health_check{check=peer_offline,peer=n3} 1")
    # A series becomes 0 only if a scrape has seen it.
    pages = [f"{node} raft_cluster_alert{{raft_check=quorum_at_risk," for node in WATCHED]
    until("its page", lambda: all(each in "\n".join(versions[-1].series()) for each in pages), PATIENCE)
    cluster.nodes["n3"].restart()
    until_all(versions, "n1 raft_health_check{check=peer_offline,peer=n3} 0", *all_online(cluster))
    # It has lost its log, and the leader waits for up to 10 s until it sends entries again.
    for version in versions:
        until("n3 has caught up", lambda v=version: v.run("health", "--url", v.url)[0] == 0, PATIENCE)


def is_logged_as_at_risk(version):
    """Return whether the latest event about ``quorum_at_risk`` is its beginning."""
    lines = version.run("events", "--json", "--limit", "1000", "--url", version.url)[1].splitlines()
    events = [each for each in map(json.loads, lines) if each.get("check") == "quorum_at_risk"]
    return bool(events) and events[-1]["kind"] == "check_raised"


def test_a_program_for_a_release_works_with_this_version(released, home):
    versions, cluster = started(released, home, reports=True)
    raise_and_clear_a_check(versions, cluster)
    differences = compare("healthy", *versions)

    cluster.nodes["n3"].kill()
    until_all(versions, "n1 raft_health_check{check=peer_offline,peer=n3} 1")
    differences += compare("n3 is dead", *versions)

    # The lost quorum must replace this problem. Otherwise, an event has ``replaced_by`` only by chance.
    for version in versions:
        until("the quorum is at risk", partial(is_logged_as_at_risk, version), PATIENCE)
    cluster.nodes["n2"].kill()
    until_all(versions, "n1 raft_peer_judged_state{peer=n2,state=offline} 1")
    until_all(versions, "n1 raft_health_check{check=quorum_lost} 1")
    for version in versions:
        words = ("override", "set", "n3", "ignore", "--reason", "r", "--author", "ann", "--url", version.url)
        assert version.run(*words)[0] == 0
    differences += compare("no quorum, and an override", *versions)

    assert not differences, "\n".join(differences)


def test_without_reports_the_commands_keep_their_exit_codes(released, home):
    versions, cluster = started(released, home, reports=False)

    def all_exit_with(command, code):
        def ask(version):
            until(
                f"{version.package.name}: {command} exits with {code}",
                lambda: version.run(*command.split(), "--url", version.url)[0] == code,
                PATIENCE,
            )

        with ThreadPoolExecutor() as pool:
            list(pool.map(ask, versions))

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
