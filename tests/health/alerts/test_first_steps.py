"""A page has the advice of the tickets that it hides, and no notification has a step that is done."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import StatusLost
from raft_exporter.health.alerts.series import LABEL_LENGTH
from raft_exporter.health.checks import BY_NAME, CHECKS
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.problems.problem import Phase, Problem
from tests.cluster.story import Story, examples, names_all, probe, unanswered, unreachable
from tests.health.alerts.profiles import KEYS, PROFILES
from tests.health.sidecars import Sidecars


def vault(size=3, **options):
    sidecars = Sidecars(size, **options)
    for story in sidecars.stories.values():
        story.sidecar = SidecarStatus(profile=KEYS)
    return sidecars


def page(sidecars, check="quorum_at_risk", at="n1"):
    found = sidecars[at].health.ledger.open[check, ""]
    return f"{found.title} {found.text} {found.step}"


def lose_entries(sidecars):
    sidecars.without_entries = {"n3"}


def hang_disk(sidecars):
    lose_entries(sidecars)
    sidecars.blocked = {(node, "n3"): unanswered for node in sidecars.stories}


def fill_disk(sidecars):
    sidecars["n3"].sidecar, sidecars.dead = SidecarStatus(profile=KEYS, free_disk=0), {"n3"}


def seal(sidecars):
    sidecars.dead, sidecars.evidence["n3"] = {"n3"}, [StatusLost(sealed=True)]


@examples(
    "faults, words",
    {
        "large packets are lost": ([lose_entries], ("ping -M do", "hung disk")),
        "a follower's disk hangs": ([hang_disk], ("stalled", "hung disk")),
        "a server exits on a full disk": ([fill_disk], ("full disk", "Free up", "unseal it")),
        "it restarts sealed on a full disk": ([fill_disk, seal], ("disk is full", "Free up", "unseal it")),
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
    assert names_all(page(sidecars.run(4.5), "quorum_lost"), "n3's disk is full", "Free up", "Start any")


def test_a_page_about_voters_with_different_causes_has_the_step_for_one_of_them():
    sidecars = vault(5)
    seal(sidecars)
    sidecars.dead = {"n3", "n4"}
    assert names_all(page(sidecars.run(20)), "Unseal n3", "until n3 and n4 are back")


def problem(name, peer=""):
    check, _, cause = name.partition(" ")
    causes = {each.name: each for each in BY_NAME[check].causes} | {"": None}
    return Problem(check=BY_NAME[check], peer=peer, cause=causes[cause], members=[peer or "n3"], own=True)


@pytest.fixture(scope="module")
def state():
    return Sidecars()["n1"].table


@pytest.mark.parametrize(
    ("whole", "ticket", "is_taken"),
    [
        *(("quorum_at_risk", check.name, True) for check in CHECKS if check.meaning.lowers_tolerance),
        ("quorum_at_risk not_following", "peer_unreachable loopback", True),
        ("quorum_at_risk not_following", "address_changed id_twice", True),
        ("quorum_at_risk not_following", "node_removed", True),
        ("quorum_at_risk crashes", "disk_full", True),
        ("quorum_at_risk sealed", "replication_stalled", False),
        ("quorum_at_risk", "peer_offline returning", False),
        ("quorum_lost", "peer_stalled", True),
        ("quorum_lost", "peer_offline expired", True),
        ("quorum_lost", "peer_offline moved", False),
        ("quorum_lost", "node_removed", False),
        ("no_leader no_election_or_audit", "disk_full", True),
        ("no_leader", "address_changed", True),
        ("no_leader", "peer_stalled may_lead", False),
    ],
)
def test_a_page_takes_over_a_step_that_is_more_precise_and_is_possible(state, whole, ticket, is_taken):
    for profile in PROFILES.values():
        sidecar = SidecarStatus(profile=profile)
        hidden = worded(problem(ticket, "n3"), state, sidecar)
        found = worded(problem(whole), state, sidecar, [hidden])
        assert (found.step.startswith(hidden.step) and hidden.title in found.summary) is is_taken
        assert len(found.step) <= 2 * LABEL_LENGTH - 70


def test_a_page_takes_no_step_that_is_about_another_member_or_unverified(state):
    tickets = problem("disk_full", "n2"), replace(problem("disk_full", "n3"), phase=Phase.UNVERIFIED)
    assert "disk" not in worded(problem("quorum_at_risk"), state, SidecarStatus(), tickets).step


def test_a_server_that_responds_again_is_not_to_be_unsealed():
    sidecars = vault()
    seal(sidecars)
    sidecars.run(20).dead, sidecars.evidence["n3"] = set(), []
    whole, ticket = sidecars.run(2)["n1"].health.ledger.open.values()
    assert not any("seal" in each.title + each.text + each.step for each in (whole, ticket))
    assert ticket.summary == "n3 is sealed. Update: n3 is recovering."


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
