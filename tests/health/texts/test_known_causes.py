"""A page names the cause that the sidecars have observed, and agrees with the record of writes."""

import pytest

from raft_exporter.cluster.evidence import (
    Configuration,
    RequestServed,
    Role,
    Server,
    ServerOpinion,
    WriteResult,
)
from raft_exporter.config.profiles import profile_of
from raft_exporter.views.problems import problem_texts
from tests.cluster.story import N1, N2, names_all, unanswered
from tests.health.sidecars import ProbingSidecars, Sidecars
from tests.health.texts.profiles import KEYS


def unserved(*full, **settings):
    """The leader n1 fails each request, and the disks of the ``full`` members are full."""
    sidecars = Sidecars(writes=True).configure(profile=KEYS, **settings)
    for node in full:
        sidecars.configure(node, free_disk=0)
    return fail_requests(sidecars, range(16))


def fail_requests(sidecars, seconds):
    for second in seconds:
        sidecars.evidence["n1"] = [RequestServed(served=False, waiting=float(second))]
        sidecars.run(1)
    return sidecars


def pages(sidecars, check="leader_unresponsive"):
    return [story.series[check, "n1"].problem for story in sidecars.stories.values()]


def test_the_page_names_the_leaders_full_disk_in_place_of_a_guess():
    for page in pages(unserved("n1")):
        assert page.title == "Writes are blocked. The leader n1 is not serving requests. n1's disk is full."
        assert "n1's disk is full" in page.summary
        assert (page.step.startswith("Free up disk space on n1"), "audit" in page.step) == (True, False)


def test_a_followers_full_disk_does_not_explain_the_leader():
    for page in pages(unserved("n3")):
        assert page.title == "Writes are blocked. The leader n1 is not serving requests."
        assert page.step.startswith("Check each audit device")


def test_a_full_disk_does_not_replace_another_observed_cause():
    sidecars = Sidecars(writes=True).configure("n1", free_disk=0)
    sidecars.block("n1", ways=("in",))
    assert not any("disk" in page.title + page.step for page in pages(sidecars.run(25)))


def test_a_stalled_leader_with_a_full_disk_is_still_to_be_killed_first():
    sidecars = Sidecars().configure("n1", free_disk=0)
    sidecars.blocked = {(node, "n1"): unanswered for node in sidecars.stories}
    for page in pages(sidecars.run(20), "leader_stalled"):
        assert names_all(page.title, "stalled", "n1's disk is full")
        assert page.step.startswith("Run kill -9")


@pytest.mark.parametrize("instance", ["", "vault"])
def test_a_yes_of_safe_to_restart_does_not_refer_to_that_command(instance):
    advice = unserved("n1", instance=instance).advice("n2", "n1")
    assert advice.safe
    assert advice.urgent.startswith("Free up disk space")
    assert advice.urgent.endswith("stop the server with kill -9.")


def test_a_refused_restart_keeps_its_condition():
    advice = unserved("n1", "n3").advice("n2", "n1")
    assert (advice.safe, "safe-to-restart allows it" in advice.urgent) == (False, True)


def test_no_problem_says_that_writes_still_work_while_they_are_blocked():
    sidecars = ProbingSidecars()
    sidecars.dead = {"n3"}
    problems = sidecars.run(20).all_probes(WriteResult.FAILED).run(8)["n1"].active
    assert problems
    assert not any("still work" in each.text + each.effect for each in problems)


def test_a_page_does_not_doubt_an_outage_that_the_probes_measure_while_the_leader_is_unknown():
    sidecars = ProbingSidecars().run(10).all_probes(WriteResult.FAILED)
    for node, story in sidecars.stories.items():
        sidecars.status[node], story.table.inputs.up["node"] = None, False
    page = sidecars.run(45)["n1"].series["leader_unresponsive", ""].problem
    assert page.title == "Writes are blocked. The write probes fail, and no server names the leader."
    assert page.step.startswith("Run sudo raft-exporter doctor on the leader and on a follower")


def test_the_views_show_the_leader_that_the_page_names():
    sidecars = unserved()
    sidecars.status = dict.fromkeys(sidecars.stories)
    view = fail_requests(sidecars, range(16, 24)).view("n2")
    assert (view.leadership, view.members[0].role) == (("n1", True), Role.LEADER)
    assert "The leader n1" in view.health.checks[0].title


def test_a_cluster_without_a_leader_does_not_also_have_one_that_serves_no_requests():
    sidecars = unserved()
    sidecars.leader = ""
    health = fail_requests(sidecars, range(16, 28)).view("n2").health
    assert [each.check for each in health.checks] == ["no_leader"]
    assert [each.related for each in problem_texts(health)] == [""]


def test_a_ticket_says_that_a_follower_that_gossip_has_lost_cannot_forward():
    sidecars = Sidecars().configure(profile=profile_of("consul"))
    sidecars.evidence["n3"] = [
        ServerOpinion(failed_in_gossip=("n1", "n2"), cannot_forward=True, requests_fail=True)
    ]
    titles = [each.title for each in sidecars.run(30)["n1"].active]
    assert "n3 can't forward requests to the leader." in titles


def test_the_page_about_a_voter_at_the_loopback_address_has_the_step_of_its_ticket():
    sidecars = Sidecars()
    sidecars.not_following = {"n3"}
    members = Configuration((N1, N2, Server("n3", "127.0.0.1:7000")), 2)
    sidecars.evidence = {node: [members] for node in sidecars.stories}
    page = sidecars.run(45)["n1"].series["quorum_at_risk", ""].problem
    assert "n3 has a loopback address" in page.title


def test_a_page_about_a_missing_leader_names_the_hosts_whose_name_server_fails():
    sidecars = Sidecars().configure("n2", "n3", name_server_fails=True)
    sidecars.leader = ""
    page = sidecars.run(12)["n1"].series["no_leader", ""].problem
    assert ("The name server is failing" in page.title, page.text) == (True, "Lookups fail on n2 and n3.")


def test_a_stopped_voter_comes_before_a_failed_link_if_its_return_ends_the_outage():
    sidecars = Sidecars()
    sidecars.block("n2", ways=("in",))
    sidecars.dead, sidecars.leader = {"n3"}, ""
    (page,) = sidecars.run(20)["n1"].verdict().notifications
    assert names_all(page.title, "n3 is down.", "Raft port of n2")
    assert page.step.startswith("Writes resume when n3 is back. Check the service on n3")
