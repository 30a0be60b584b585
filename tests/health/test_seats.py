"""A voter that dies and is removed keeps its ticket, until a voter takes its own seat."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, Server, Sign, Suffrage
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.checks.causes import ACCEPT_SIZE
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.views.wording import voters_and_tolerance
from tests.cluster.story import Story, leading, probe, refused
from tests.health.sidecars import Sidecars

SERVERS = [Server(f"n{number}", f"10.0.0.{number}:7000") for number in range(1, 8)]


def run(story, seconds, members, dead):
    """The members are numbers. n1 leads."""
    servers = tuple(SERVERS[number - 1] for number in members)
    probes = [probe(f"n{number}") for number in members if number not in dead]
    story.take(Configuration(servers))
    story.run(story.now + seconds, leading(), *probes, *(refused(f"n{number}") for number in dead), every=1.0)
    return {problem.key: problem for problem in story.verdict().problems}


def with_dead_voter(size):
    story = Story(*SERVERS[:size])
    run(story, 20, range(1, size + 1), ())
    run(story, 10, range(1, size + 1), [size])
    return story


@pytest.mark.parametrize("size", [4, 5, 6])
def test_the_ticket_of_a_removed_voter_counts_against_the_roster_and_begins_with_the_repair(size):
    story = with_dead_voter(size)
    ticket = run(story, 70, range(1, size), [size])["peer_offline", f"n{size}"]
    assert ticket.text == f"The cluster has removed it. Writes still work, with {size - 1} of {size} voters."
    assert ticket.step.startswith(f"Start n{size}")
    assert ticket.step.endswith(ACCEPT_SIZE)


@pytest.mark.parametrize("killed", [[], [4]], ids=["it leaves in order", "it is killed"])
def test_replacing_another_host_keeps_the_ticket(killed):
    story = with_dead_voter(5)
    run(story, 20, [1, 2, 3, 4], [5])
    run(story, 5, [1, 2, 3, 4], [5, *killed])
    run(story, 5, [1, 2, 3], [5, *killed])
    found = run(story, 70, [1, 2, 3, 6], [5])
    assert found.keys() == {("peer_offline", "n5")}
    assert not run(story, 10, [1, 2, 3, 6, 7], [])


def test_a_dead_voter_is_not_called_replaced_if_the_new_one_has_another_seat():
    story = with_dead_voter(5)
    run(story, 10, [1, 2, 3, 5], [5])
    assert run(story, 30, [1, 2, 3, 5, 6], [5])["peer_offline", "n5"].cause.name == "refused"
    assert run(story, 30, [1, 2, 3, 5, 6, 7], [5])["peer_offline", "n5"].cause.name == "replaced"


def test_a_replaced_voter_that_is_removed_after_days_leaves_no_vacant_seat():
    story = with_dead_voter(3)
    run(story, 10, [1, 2, 3, 4], [3])
    story.now += 2 * 86_400
    assert run(story, 30, [1, 2, 3, 4], [3])["peer_offline", "n3"].cause.name == "replaced"
    assert not run(story, 10, [1, 2, 4], [3])
    assert story.table.roster.size == 3


@pytest.mark.slow
def test_sidecars_that_are_newer_than_the_removal_do_not_say_ok_and_take_over_the_ticket():
    sidecars = Sidecars(5).run(12)
    sidecars.dead, sidecars.stopped = {"n5"}, {"n5"}
    four = sidecars["n1"].table.configuration.servers[:4]
    sidecars.run(5).evidence = {node: [Configuration(four)] for node in sidecars.stories}
    sidecars.run(12)
    for node in four[1:]:
        sidecars.stories[node.id] = Story(*four, node=node, now=sidecars.now)
    verdict = sidecars.run(5)["n4"].verdict()
    assert (verdict.status, sidecars["n4"].names()) == ("warning", {"peer_offline n5"})
    assert voters_and_tolerance(sidecars.view("n4").quorum)[0] == "4 of 4 voters online, 5 expected, quorum 3"
    sidecars.stories["n1"] = Story(*four, now=sidecars.run(12).now)
    (problem,) = sidecars.run(65)["n4"].verdict().problems
    assert problem.text.startswith("There are 4 voters. The usual number is 5. Removed after a failure: n5.")


def test_a_removed_vault_that_returns_with_its_data_is_called_removed():
    sidecars, vault = Sidecars(5), profile_of("vault")
    sidecars.dead, sidecars["n1"].sidecar = {"n5"}, SidecarStatus(profile=vault)
    sidecars.run(8).evidence |= {each.id: [Configuration(tuple(SERVERS[:4]))] for each in SERVERS[:4]}
    sidecars.run(10)["n5"].sidecar = SidecarStatus(
        profile=vault, api_sign=Sign.REMOVED, node_failure="removed"
    )
    (ticket,) = sidecars.run(10)["n1"].verdict().problems
    assert "marked as removed" in ticket.title
    assert "vault operator raft join" in ticket.step
    assert "vault operator raft join" in sidecars["n5"].verdict().unknown


def test_an_outage_also_names_the_voter_that_has_left_for_a_reboot():
    sidecars = Sidecars().run(10)
    sidecars.evidence = {node: [Configuration((SERVERS[0], SERVERS[2]))] for node in sidecars.stories}
    sidecars.run(1).stopped = {"n2"}
    sidecars.run(3).leader = ""
    sidecars.dead = sidecars.stopped = {"n2", "n3"}
    page = sidecars.run(25)["n1"].series["quorum_lost", ""].problem
    assert ("n3" in page.title, "n2 left the cluster" in page.text) == (True, True)


def test_two_voters_leave_and_only_one_returns_without_a_vote():
    story = Story(*SERVERS[:3])
    run(story, 20, [1, 2, 3], ())
    story.take(Configuration((SERVERS[0], replace(SERVERS[1], suffrage=Suffrage.NONVOTER))))
    story.run(90, leading(), probe("n2"), every=1.0)
    assert story.summaries()[0].startswith("n2 is not voting. n3 left the cluster.")


def labels_with(sidecars, seconds, *numbers):
    """Let only these voters and their sidecars run. Return the labels of the page at each one."""
    servers = tuple(SERVERS[number - 1] for number in numbers)
    running = {server.id for server in servers}
    for server in servers:
        if server.id in sidecars.stopped:
            sidecars.stories[server.id] = Story(*servers, node=server, now=sidecars.now)
    sidecars.evidence = {node: [Configuration(servers)] for node in sidecars.stories}
    sidecars.stopped = sidecars.stories.keys() - running
    sidecars.run(seconds)
    pages = ((node, labels) for node in running for labels in sidecars[node].health.series)
    return {node: missing for node, (check, _, missing, _) in pages if check == "quorum_at_risk"}


@pytest.mark.parametrize("size", [3, 5])
def test_a_sidecar_that_starts_after_a_seat_was_filled_does_not_page_again(size):
    sidecars = Sidecars(size).run(20)
    departed = tuple(server.id for server in SERVERS[1:size])
    assert labels_with(sidecars, 90, 1) == {"n1": departed}
    assert labels_with(sidecars, 90, 1, 2) == {"n1": departed, "n2": departed}
    sidecars.stopped.add("n1")
    assert labels_with(sidecars, 90, 1, 2) == {"n1": departed, "n2": departed}


def test_the_ticket_about_missing_voters_has_the_present_number_until_it_ends():
    story = Story(*SERVERS[:3])
    run(story, 20, [1, 2, 3], ())
    assert run(story, 70, [1], ())["voters_missing", ""].text.startswith("There is 1 voter. The usual number")
    story.take(Configuration((SERVERS[0], *SERVERS[3:5])))
    assert story.verdict().problems[-1].text.startswith("There are 3 voters.")


@pytest.mark.slow
def test_a_voter_that_returns_with_a_new_id_and_needs_minutes_to_catch_up_sends_no_new_page():
    story, new = with_dead_voter(3), replace(SERVERS[2], id="new")
    run(story, 30, [1, 2, 3], [3])
    labels, logs = list(story.health.series), {"last_log_index": 500}
    working = leading(commit_index=500, **logs), probe("n1", **logs), probe("n2", **logs)
    story.run(story.now + 5, Configuration(tuple(SERVERS[:2])), *working, every=1.0)
    story.take(Configuration((*SERVERS[:2], new)))
    story.run(story.now + 1, *working)
    story.run(story.now + 150, *working, probe("new"), every=1.0)
    assert list(story.health.series) == labels == [("quorum_at_risk", "", ("n3",), False)]
    assert story.series["quorum_at_risk", ""].problem.title.endswith("new is back, but has not caught up.")


def test_a_voter_with_a_new_id_that_dies_before_the_risk_has_ended_sends_no_new_page():
    story, new = with_dead_voter(3), replace(SERVERS[2], id="new")
    run(story, 30, [1, 2, 3], [3])
    run(story, 5, [1, 2], [3])
    working, joining = (leading(), probe("n1"), probe("n2")), replace(new, suffrage=Suffrage.NONVOTER)
    story.run(story.now + 10, Configuration((*SERVERS[:2], joining)), *working, probe("new"), every=1.0)
    story.run(story.now + 5, *working, refused("new"), every=1.0)
    story.run(story.now + 90, Configuration((*SERVERS[:2], new)), *working, refused("new"), every=1.0)
    pages = [(each.missing, each.problem.title) for each in story.health.series.values()]
    assert pages == [(("n3",), "One more failure stops writes. new is down.")]


def test_a_removed_voter_with_a_successor_at_its_address_leaves_only_a_vacant_seat():
    story, new = with_dead_voter(3), replace(SERVERS[2], id="new", suffrage=Suffrage.NONVOTER)
    run(story, 5, [1, 2], [3])
    story.run(story.now + 5, Configuration((*SERVERS[:2], new)), leading(), *map(probe, ("n1", "n2", "new")))
    assert {peer: fault.kind for peer, fault in story.verdict().moment.faults.items()} == {"n3": "left"}


def test_the_host_of_a_removed_voter_shows_the_same_effect_as_the_others():
    cluster = Sidecars().run(20)
    cluster.dead = {"n3"}
    cluster.run(20)
    for node in ("n1", "n2"):
        cluster[node].take(Configuration(cluster.servers[:2], 2))
    cluster.run(20)
    assert cluster["n3"].table.was_removed
    assert {story.health.effect for story in cluster.stories.values()} == {"at_risk"}
