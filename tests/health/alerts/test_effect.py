"""One word says what the problems mean for the cluster, and lists show one problem for each incident."""

import pytest

from raft_exporter.cluster.evidence import Configuration
from raft_exporter.cluster.override import IGNORE, Override
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.problems.folds import folds_of
from raft_exporter.views.problems import problem_texts
from tests.cluster.story import N1, N2, agreed, unanswered
from tests.health.alerts.outages import without
from tests.health.lost_data import taken_over
from tests.health.sidecars import ProbingSidecars, Sidecars


def effects(sidecars):
    """Return those of the API, and those that the metrics and the observer get."""
    running = sidecars.stories.keys() - sidecars.stopped
    return {
        effect
        for node in running
        for effect in (sidecars.view(node).health.effect, sidecars[node].health.effect)
    }


def folds(sidecars, node="n1"):
    health = sidecars.view(node).health
    return {each.check: each.fold for each in (*health.checks, *health.confirming)}


def test_a_restart_turns_into_a_risk_and_then_into_an_outage():
    sidecars = Sidecars()
    for story in sidecars.stories.values():
        story.sidecar = SidecarStatus(restart_time=25.0)
    assert effects(sidecars.run(8)) == {"healthy"}
    sidecars.dead = {"n3"}
    assert effects(sidecars.run(5)) == effects(sidecars.run(15)) == {"restarting"}
    assert effects(sidecars.run(8)) == {"at_risk"}
    assert folds(sidecars) == {"quorum_at_risk": "", "peer_offline": "repeated"}
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    assert effects(sidecars.run(8)) == {"writes_blocked"}
    (outage,) = problem_texts(sidecars.view("n1").health)
    assert outage.text.startswith("No writes are possible. n2 and n3 are down.")
    assert outage.step.endswith("run raft-exporter recovery-plan.")


@pytest.mark.parametrize(("size", "effect"), [(3, "at_risk"), (5, "needs_attention")])
def test_an_override_hides_no_effect_but_a_maintenance_is_a_restart(size, effect):
    sidecars = Sidecars(size)
    sidecars.dead = {"n3"}
    assert effects(sidecars.run(8)) == {effect}
    sidecars["n1"].table.overrides["n3"] = Override(0.0, "n3", IGNORE, 9e9, "ann", "later", "n3")
    assert effects(sidecars.run(2)) == {effect}
    sidecars.maintain("n3", at="n1")
    assert effects(sidecars.run(2)) == {"restarting"}


def test_a_server_that_leaves_the_cluster_in_its_maintenance_is_restarting():
    sidecars = Sidecars()
    sidecars.run(8).maintain("n3", at="n1")
    sidecars.run(2).evidence |= {node: [Configuration((N1, N2))] for node in ("n1", "n2")}
    sidecars.run(1).dead = sidecars.stopped = {"n3"}
    assert effects(sidecars.run(20)) == {"restarting"}


def test_a_sidecar_that_is_alone_or_has_failed_does_not_know_the_effect():
    sidecars = Sidecars().run(8)
    sidecars["n1"].sidecar = SidecarStatus(test_alert=True)
    assert effects(sidecars.run(3)) == {"healthy"}
    sidecars["n1"].health.fail(ValueError())
    assert sidecars["n1"].health.effect == sidecars.view("n1").health.effect == "unknown"
    sidecars.dead, sidecars.stopped, sidecars.leader = {"n2", "n3"}, {"n2", "n3"}, ""
    assert effects(sidecars.run(10)) == {"unknown"}


def test_an_outage_does_not_warn_of_one_more_failure():
    sidecars = Sidecars()
    sidecars.blocked = {(node, "n1"): unanswered for node in sidecars.stories}
    assert folds(sidecars.run(25), "n2") == {"leader_stalled": "", "peer_stalled": "related"}


def test_a_part_that_knows_more_is_listed_below_its_incident():
    sidecars = Sidecars()
    sidecars.dead, sidecars["n3"].sidecar = {"n3"}, SidecarStatus(free_disk=0)
    (incident,) = problem_texts(sidecars.run(25).view("n1").health)
    assert incident.related.startswith("Also: n3's disk is full.")


def test_a_member_that_a_recovery_has_left_out_is_not_restarting():
    sidecars = Sidecars()
    for story in sidecars.stories.values():
        story.sidecar = SidecarStatus(restart_time=60.0)
    sidecars.run(8).dead = {"n3"}
    sidecars.run(5)["n1"].table.members["n3"].abandoned = True
    assert sidecars.run(1).view("n1").health.effect == "at_risk"


@pytest.mark.parametrize(("size", "effect"), [(3, "at_risk"), (5, "needs_attention")])
def test_an_ignored_dead_voter_is_a_risk_if_no_other_one_may_fail(size, effect):
    sidecars = Sidecars(size)
    sidecars.dead = {"n3"}
    for story in sidecars.stories.values():
        story.override("n3", "ignore")
    assert sidecars.run(5).view("n1").health.effect == effect


def test_problems_with_the_same_title_are_listed_once():
    tickets = [agreed(BY_NAME["token_refused"], peer) for peer in ("n1", "n2")]
    incidents = {each.key: each.key for each in tickets}
    assert folds_of(tickets, incidents, is_blocked=False) == {("token_refused", "n2"): "repeated"}


def test_a_loss_of_data_is_a_risk():
    assert effects(taken_over()) == {"at_risk"}


def test_the_first_second_of_a_lost_quorum_is_not_folded_into_the_warning_about_a_dead_voter():
    cluster = ProbingSidecars()
    without(cluster.run(15), "n3", seconds=40)
    without(cluster, "n2", "n3", seconds=1)
    health = cluster.view("n1").health
    shown = [each.check for each in (*health.checks, *health.confirming) if not each.fold]
    assert (health.effect, shown) == ("writes_blocked", ["quorum_lost"])
