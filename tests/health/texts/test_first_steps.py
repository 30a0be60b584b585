"""A page has the advice of the tickets that it hides, and no notification has a step that is done."""

import re

import pytest

from raft_exporter.cluster.evidence import Outcome, ServerOpinion, StatusLost
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import MOVED, Story, examples, names_all, probe, refused, unanswered, unreachable
from tests.health.sidecars import Sidecars
from tests.health.texts.profiles import KEYS


def vault(size=3, **options):
    sidecars = Sidecars(size, **options)
    for story in sidecars.stories.values():
        story.sidecar = SidecarStatus(profile=KEYS)
    return sidecars


def page(sidecars, check="quorum_at_risk", at="n1"):
    found = sidecars[at].series[check, ""].problem
    return f"{found.title} {found.text} {found.step}"


def lose_entries(sidecars):
    sidecars.without_entries = {"n3"}


def hang_disk(sidecars):
    lose_entries(sidecars)
    sidecars.blocked = {(node, "n3"): unanswered for node in sidecars.stories}


def fill_disk(sidecars):
    sidecars["n3"].sidecar, sidecars.dead = SidecarStatus(profile=KEYS, free_disk=0), {"n3"}


def switch_off(sidecars):
    sidecars.dead = sidecars.stopped = {"n3"}


def seal(sidecars):
    sidecars.dead, sidecars.evidence["n3"] = {"n3"}, [StatusLost(sealed=True)]


@examples(
    "faults, words",
    {
        "large packets are lost": ([lose_entries], ("ping -M do", "hung disk")),
        "a follower's disk hangs": ([hang_disk], ("stalled", "hung disk")),
        "a server exits on a full disk": ([fill_disk], ("full disk", "Free up", "unseal it")),
        "it restarts sealed on a full disk": ([fill_disk, seal], ("full disk", "Free up", "unseal it")),
    },
)
def test_the_page_has_the_cause_and_the_step_of_its_ticket(faults, words):
    sidecars = vault(writes=True)
    for fault in faults:
        fault(sidecars)
    assert names_all(page(sidecars.run(30)), *words, "Do not restart n1 or n2")


def test_an_outage_that_is_faster_than_the_ticket_names_the_full_disk():
    sidecars = vault()
    fill_disk(sidecars)
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    text = page(sidecars.run(6), "quorum_lost")
    assert names_all(text, "n3 has a full disk", "Free up disk space on n3", "Check the service on n2")


def test_a_page_about_voters_with_different_causes_has_the_step_for_one_of_them():
    sidecars = vault(5)
    seal(sidecars)
    sidecars.dead = {"n3", "n4"}
    assert names_all(page(sidecars.run(20)), "Unseal n3", "until n3 and n4 are back")


def test_a_server_that_responds_again_is_not_to_be_unsealed():
    sidecars = vault()
    seal(sidecars)
    sidecars.run(20).dead, sidecars.evidence["n3"] = set(), []
    text = page(sidecars.run(2))
    assert ("n3 is recovering." in text, "seal" in text) == (True, False)


def test_a_server_that_has_started_is_only_to_be_unsealed():
    sidecars = vault()
    sidecars.dead = {"n3"}
    seal(sidecars.run(20))
    assert names_all(page(sidecars.run(2)), "n3 is sealed", "Unseal n3")


def test_a_hung_server_that_was_killed_is_to_be_started():
    sidecars = vault()
    sidecars.frozen = {"n3"}
    sidecars.run(20).dead = {"n3"}
    assert names_all(page(sidecars.run(3)), "n3 is down", "Start n3")


def test_the_sidecar_of_a_hung_leader_learns_of_the_failover_from_the_others():
    sidecars = vault()
    sidecars.frozen, sidecars.leader, sidecars.status["n1"] = {"n1"}, "n2", None
    text = page(sidecars.run(25))
    assert "n1 is hung." in text
    assert "kill -9" not in text


def test_the_commands_in_a_doubt_select_the_system_of_the_instance():
    story = Story()
    story.sidecar = SidecarStatus(instance="nomad")
    story.run(60, probe("n1"), unreachable("n2"), unreachable("n3"))
    assert "raft-exporter recovery-plan --system nomad" in story.verdict().unknown


@pytest.mark.parametrize("node", ["n1", "n2", "n3"])
def test_each_page_names_a_new_address_that_only_the_voters_own_sidecar_sees(node):
    sidecars = vault()
    sidecars.evidence["n3"], sidecars.not_following = [ServerOpinion(address=MOVED.address)], {"n3"}
    sidecars.blocked = {(each, "n3"): refused for each in sidecars.stories}
    text = page(sidecars.run(45), at=node)
    assert names_all(text, "n3 is running at a new address", "Give n3 (10.0.0.3) its old address back")
    assert "firewall" not in text


def test_a_voter_that_was_killed_after_a_stall_is_not_to_be_started_at_once():
    sidecars = vault(writes=True)
    hang_disk(sidecars)
    sidecars.run(20).blocked, sidecars.dead = {}, {"n3"}
    assert names_all(page(sidecars.run(5)), "n3 had stalled, and is down", "stopped until its disk works")


def test_a_voter_in_a_crash_loop_keeps_its_cause_while_it_is_down():
    sidecars = vault()
    for _ in range(5):
        sidecars.dead = set()
        sidecars.run(10).dead = {"n3"}
        sidecars.run(6)
    assert names_all(page(sidecars), "n3 keeps going offline", "look for a panic or an OOM kill")


@pytest.mark.parametrize("hangs", ["main loop", "process"])
def test_a_stalled_single_server_gets_the_step_for_a_stalled_server(hangs):
    sidecars = vault(1)
    if hangs == "process":
        sidecars.frozen, sidecars.status["n1"] = {"n1"}, None
    else:
        sidecars.blocked = {("n1", "n1"): unanswered}
    (alert,) = sidecars.run(30)["n1"].verdict().notifications
    assert re.match(r"No writes are possible. n1 is (stalled|hung).", alert.title)
    assert alert.text == "It is the only voter."
    assert alert.step.startswith(
        "Run sudo raft-exporter doctor on n1 (10.0.0.1), and look for a hung or full disk"
    )
    assert not re.search("Start|network|snapshot|others", alert.step)


def test_a_lost_quorum_has_no_step_that_needs_a_leader():
    sidecars = vault()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    for peer in sidecars.dead:
        sidecars.blocked |= {(node, peer): stranger for node in sidecars.stories}
    text = page(sidecars.run(10), "quorum_lost")
    assert names_all(text, "Another node answers in place of n2 and n3", "Do not remove members")
    assert "remove the old member" not in text


def stranger(peer):
    return probe(peer, Outcome.BAD_ANSWER, other_id=f"new-{peer}")


@examples(
    "fault, words",
    {
        "a full disk": (fill_disk, ("n3 has a full disk", "Free up", "copy the data directory")),
        "a hung disk": (hang_disk, ("n3 is stalled", "hung disk")),
        "a host that is off": (switch_off, ("n3 is unreachable", "enough for an election")),
    },
)
def test_a_page_about_a_missing_leader_names_a_faulty_voter(fault, words):
    sidecars = vault()
    fault(sidecars)
    sidecars.leader = ""
    assert names_all(page(sidecars.run(20), "no_leader"), "The cluster has no leader", *words)
