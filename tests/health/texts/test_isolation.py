"""The texts of a lost quorum: who is lost, how many must return, and how it has ended."""

import re

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration
from raft_exporter.health.alerts.series import LAST_STEP
from raft_exporter.health.checks.quorum import enough_of
from raft_exporter.health.inputs.durations import rounded_up
from tests.cluster.story import N1, N2
from tests.health.alerts.outages import resolutions, survivor, without
from tests.health.sidecars import Sidecars

LOST = "quorum_lost", ""


def test_a_lone_sidecar_names_the_lost_voters_and_keeps_its_doubt():
    sidecars = survivor()
    health = sidecars.view("n2").health
    (check,) = health.checks
    assert (health.status, health.effect, check.check, check.severity) == (
        "unknown",
        "unknown",
        "node_isolated",
        "warning",
    )
    assert check.summary.endswith("n1 and n3 are unreachable from n2.")
    assert check.title == "n2 can't reach a majority of the voters."
    assert "One of them must return." in health.suspected.text
    assert all(words in health.suspected.action for words in ("network", "power", "recovery-plan"))


def test_a_page_from_the_smaller_side_of_a_partition_says_that_the_other_side_may_work():
    page = survivor()["n2"].series[LOST].problem
    assert page.title == "Writes may be blocked. n1 and n3 are unreachable from n2."
    assert "If only this node is cut off, the cluster works." in page.text


@pytest.mark.parametrize(("voters", "gone"), [(2, {"n2"}), (4, {"n3", "n4"})])
def test_no_text_says_that_the_other_half_of_the_voters_may_work(voters, gone):
    sidecars = Sidecars(voters)
    sidecars.dead, sidecars.stopped, sidecars.leader = gone, gone, ""
    page = sidecars.run(40)["n1"].series[LOST].problem
    assert page.text.startswith("Half of the voters are unreachable, and neither half is a majority.")
    assert not re.search("cluster works|No other sidecar", page.text)
    assert page.title.startswith("No writes are possible.")


@pytest.mark.parametrize(
    ("lost", "needed", "text"),
    [(1, 1, ""), (2, 2, "All of them must return."), (4, 2, "2 of them must return.")],
)
def test_it_says_how_many_must_return(lost, needed, text):
    assert enough_of(lost, needed) == text


def test_a_removed_server_cannot_restore_the_quorum():
    sidecars = without(Sidecars(), "n3", seconds=6)
    sidecars.evidence = {node: [Configuration((N1, N2), 2)] for node in ("n1", "n2", "n3")}
    page = without(sidecars.run(3), "n2", "n3", seconds=8)["n1"].series[LOST].problem
    assert "n3" not in page.title + page.step
    assert "Before that, n3 left the cluster." in page.text


def test_each_kind_of_lost_voter_gets_its_own_step():
    sidecars = Sidecars()
    sidecars.stopped = {"n3"}
    step = without(sidecars, "n2", "n3", seconds=20)["n1"].series[LOST].problem.step
    assert step.startswith("Check the service on n2")
    assert "Check power and network of n3" in step
    assert step.endswith("run raft-exporter recovery-plan.")


def test_the_page_of_an_outage_awaits_the_election():
    sidecars = without(Sidecars(), "n2", "n3", seconds=6)
    sidecars.dead = set()
    held = sidecars.run(16)["n1"].series[LOST]
    assert (held.has_ended, held.problem.title) == (
        False,
        "No writes are possible. The cluster has no leader.",
    )
    assert resolutions(without(sidecars, seconds=8), *LOST) == {
        "Writes work again, after less than a minute. All voters work."
    }
    assert sidecars["n1"].series[LOST].problem.step == LAST_STEP


@pytest.mark.parametrize(
    ("seconds", "text"), [(61, "about 70 seconds"), (254, "about 5 minutes"), (11_000, "about 3.1 hours")]
)
def test_a_duration_is_never_too_short(seconds, text):
    assert rounded_up(seconds) == text


def test_the_test_alert_ends_as_a_test():
    sidecars = Sidecars()
    sidecars["n1"].sidecar = replace(sidecars["n1"].sidecar, test_alert=True)
    assert sidecars.run(3)["n1"].series["test_alert", "n1"].resolution == "The test alert has ended."


def test_one_voter_is_not_enough_if_the_survivors_server_is_down_too():
    sidecars = survivor()
    sidecars.dead = {"n1", "n2", "n3"}
    suspected = sidecars.run(3).view("n2").health.suspected
    assert ("n2 is down." in suspected.title, "2 of them must return." in suspected.text) == (True, True)
