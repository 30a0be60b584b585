"""A server runs, but is not a member: it was removed, is in another region, or has never joined."""

import pytest

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Role, ServerOpinion
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.verdict.status import REMOVED
from tests.cluster.story import N1, N2, N3, Story, probe, status
from tests.health.sidecars import Sidecars

IN_EU = "It is in the region eu, and the cluster is in global."


def removed(system):
    sidecars = Sidecars().configure(profile=profile_of(system))
    sidecars.leader, sidecars.evidence["n1"] = "n2", [Configuration((N2, N3))]
    return sidecars


def ticket(story):
    return next(each for each in story.active if each.key == ("node_removed", "n1"))


@pytest.mark.parametrize(
    ("system", "is_emptied"), [("openbao", True), ("vault", True), ("consul", False), ("nomad", False)]
)
def test_only_a_removed_vault_or_openbao_needs_an_empty_directory(system, is_emptied):
    step = ticket(removed(system).run(65)["n1"]).step
    assert ("empty its directory" in step, "keep its data" in step) == (is_emptied, not is_emptied)


def test_the_step_for_a_removed_openbao_does_not_wait_for_a_command_that_knows_only_members():
    assert "safe-to-restart" not in ticket(removed("openbao").run(65)["n1"]).step


def test_the_status_beside_a_removed_server_is_not_ok_before_its_ticket():
    assert removed("openbao").run(20)["n1"].verdict().status == "unknown"


def test_a_new_sidecar_that_finds_its_server_in_no_member_does_not_report_ok():
    story = Story.without_node()
    for second in range(1, 21):
        evidence = Configuration((N2, N3)), status(Role.UNKNOWN, "n2", None), probe("n2"), probe("n3")
        story.detect(*evidence, at=float(second))
        story.health.update(story.table, story.now, story.sidecar)
    assert "may have been removed" in story.verdict().unknown


def test_a_member_that_has_restarted_in_another_region_is_told_both_regions():
    sidecars = Sidecars()
    sidecars.leader, sidecars.not_following = "n2", {"n1"}
    sidecars.evidence["n1"] = [ServerOpinion(regions=("eu", "global"))]
    found = ticket(sidecars.run(65)["n1"])
    assert (found.cause.name, IN_EU in found.text) == ("other_region", True)


def test_a_new_server_in_another_region_may_be_the_first_one_of_that_region():
    story = Story.without_node()
    story.take(NodeIdentity("n1", "", 1.0))
    for second in range(1, 66):
        opinion = ServerOpinion(has_no_members=True, regions=("eu", "global"))
        story.detect(status(Role.FOLLOWER, "", None), opinion, at=float(second))
        story.health.update(story.table, float(second), story.sidecar)
    found = ticket(story)
    assert (found.cause.name, IN_EU in found.text) == ("new_in_other_region", True)


def test_a_server_that_has_missed_its_removal_may_stop_because_it_does_not_vote():
    sidecars = Sidecars()
    sidecars.not_following = {"n3"}
    sidecars.evidence |= {node: [Configuration((N1, N2))] for node in ("n1", "n2")}
    advice = sidecars.run(20).advice("n3", "n3")
    assert (advice.safe, advice.evidence) == (True, "n3 does not vote.")


def removed_without_a_leader():
    """As on OpenBao, the last entry of n4 is its own removal. It keeps that configuration for good."""
    sidecars = Sidecars(4).configure(profile=profile_of("openbao"))
    sidecars.evidence = {node: [Configuration((N1, N2, N3))] for node in sidecars.stories}
    sidecars.run(2).not_following = {"n4"}
    return sidecars.run(65)


def test_the_sidecar_of_a_removed_server_does_not_judge_the_cluster_by_its_last_members():
    sidecars = removed_without_a_leader()
    sidecars.dead, sidecars.evidence["n1"] = {"n3"}, [Configuration((N1, N2))]
    sidecars.evidence["n2"] = sidecars.evidence["n1"]
    health = sidecars.run(30).view("n4").health
    assert health.effect == sidecars.view("n1").health.effect == "at_risk"
    assert health.unknown == REMOVED
    assert not sidecars["n4"].series


def test_the_sidecar_of_a_removed_server_allows_no_restart_of_a_member():
    assert removed_without_a_leader().advice("n4", "n2").reasons == (REMOVED,)


def test_a_server_with_a_new_id_at_the_address_of_a_member_was_not_removed():
    sidecars = Sidecars()
    sidecars.not_following, sidecars.evidence["n3"] = {"n3"}, [NodeIdentity("new", N3.address, 1.0)]
    state = sidecars.run(20)["n3"].table
    assert (state.is_member, state.was_removed) == (False, False)
