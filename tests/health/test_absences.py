"""With a restart time, only the notifications wait, and only for what a restart explains."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, Outcome, ProbeResult, Suffrage
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.views.problems import problem_texts
from tests.cluster.story import FIVE, N1, N2, N3, Story, examples, leading, probe, refused, unreachable
from tests.health.restarts import PAGE, lose_quorum, problem, sent, waiting
from tests.health.sidecars import Sidecars


class WithTls(Sidecars):
    """The Raft ports close each probe, so only a member's own sidecar can confirm that it runs."""

    def _observed(self, node):
        for each in super()._observed(node):
            is_answer = isinstance(each, ProbeResult) and each.outcome is Outcome.OK
            if not is_answer:
                yield each
            elif self.now.is_integer():  # so that a report can come before or after a probe
                yield probe(each.peer, Outcome.BAD_ANSWER)


def members(sidecars, *servers):
    sidecars.evidence = {node: [Configuration(servers)] for node in sidecars.stories}


def test_a_dead_voter_is_critical_at_once_and_notifies_after_the_restart_time():
    sidecars = waiting()
    sidecars.dead = {"n3"}
    assert sent(sidecars, 30) == set()
    assert (sidecars.statuses(), sidecars.released()) == ({"critical"}, {"n3"})
    assert not any(verdict.notifications for verdict in sidecars.verdicts())
    health = sidecars.view("n1").health
    unfolded = replace(health, checks=tuple(replace(each, fold="") for each in health.checks))
    page, ticket = (each.text for each in problem_texts(unfolded))
    assert "n3 is down" in page
    assert "may be a restart: pages in 9" in page
    assert "may be a restart: ticket in 9" in ticket
    assert (sent(sidecars, 8), sent(sidecars, 2)) == (set(), PAGE)


@pytest.mark.parametrize("store", [True, False], ids=["store", "no store"])
def test_a_reboot_is_silent_although_the_sidecar_returns_before_its_server(store):
    sidecars = waiting()
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    found = sent(sidecars, 18)
    found |= sent(sidecars.restart("n3", store=store), 17)
    sidecars.dead = set()
    assert found | sent(sidecars, 26) == set()


@pytest.mark.parametrize("size", [3, 5])
@pytest.mark.parametrize(("later", "absences"), [(1, {None, "recovering"}), (7, {None}), (7.5, {None})])
def test_a_server_that_is_back_is_not_missing_again_when_its_sidecar_starts(size, later, absences):
    sidecars = WithTls(size, writes=True)
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    sidecars.run(10).dead = set()
    sidecars.run(later).restart("n3", store=True)
    assert {sidecars.run(0.5)["n1"].verdict().voters["n3"].absence for _ in range(12)} == absences
    assert sidecars["n1"].state("n3") == "online"


def test_a_voter_that_is_slow_to_follow_the_next_leader_does_not_end_the_wait():
    sidecars = waiting()
    sidecars.dead, sidecars.leader = {"n1"}, "n2"
    sidecars.run(10).not_following = {"n3"}
    assert "quorum_at_risk" not in sent(sidecars, 10)
    assert sidecars["n2"].verdict().voters["n3"].absence == "not_following"


def test_the_clock_travels_in_the_reports():
    sidecars = waiting()
    sidecars.dead = {"n3"}
    for node in sidecars.stories:
        assert sent(sidecars.run(2).restart(node), 10) == set()
    assert sent(sidecars, 8) == PAGE


def test_an_absence_of_unknown_age_gets_no_wait():
    sidecars = waiting(300.0)
    sidecars.dead = {"n3"}
    for node in sidecars.run(20).stories:
        sidecars.restart(node)
    assert sent(sidecars, 18) == PAGE


def test_one_sidecar_without_the_setting_notifies_as_without_it():
    sidecars = waiting()
    sidecars["n2"].sidecar, sidecars.dead = SidecarStatus(), {"n3"}
    assert sent(sidecars, 18) == PAGE


def fill_disk(sidecars):
    sidecars["n3"].sidecar, sidecars.dead = SidecarStatus(restart_time=300.0, free_disk=0), {"n3"}


@examples(
    "fault, seconds, check",
    {
        "a lost quorum": (lose_quorum, 4, "quorum_lost"),
        "a hung follower": (lambda sidecars: sidecars.frozen.add("n3"), 20, "quorum_at_risk"),
        "a crash on a full disk": (fill_disk, 18, "quorum_at_risk"),
    },
)
def test_a_restart_does_not_explain(fault, seconds, check):
    sidecars = waiting(300.0)
    fault(sidecars)
    assert check in sent(sidecars, seconds)


def test_a_page_stays_while_its_hung_member_restarts():
    sidecars = waiting(300.0)
    sidecars.frozen = {"n3"}
    sidecars.run(20).frozen, sidecars.dead = set(), {"n3"}
    for story in sidecars.run(12).stories.values():
        assert ("quorum_at_risk", "") in story.series


def test_a_member_that_is_cut_off_waits_too():
    sidecars = waiting()
    sidecars.block("n3", unreachable, reports=True)
    assert sent(sidecars, 30) == set()


@pytest.mark.slow
def test_two_missing_voters_of_five_page_when_neither_is_in_time():
    sidecars = waiting(size=5)
    sidecars.dead = {"n5"}
    sidecars.run(10).dead = {"n4", "n5"}
    assert (sent(sidecars, 28), sent(sidecars, 10)) == (set(), {"peer_offline n5"})
    assert sent(sidecars, 4) == {"quorum_at_risk", "peer_offline n4", "peer_offline n5"}


@pytest.mark.slow
@pytest.mark.parametrize("is_removed", [False, True], ids=["still a voter", "removed"])
def test_a_restart_in_time_is_silent_beside_a_voter_that_has_its_ticket(is_removed):
    sidecars = waiting(25.0, size=5)
    sidecars.dead, sidecars.stopped = {"n5"}, {"n5"}
    sidecars.run(10)
    if is_removed:
        members(sidecars, *FIVE[:4])
    sidecars.run(17).dead = {"n4", "n5"}
    assert sent(sidecars, 22) == {"peer_offline n5"}
    assert sidecars.statuses() == {"critical"}
    assert "quorum_at_risk" in sent(sidecars, 5)


@pytest.mark.slow
def test_a_voter_that_leaves_beside_a_dead_one_has_a_minute_to_be_replaced():
    sidecars = waiting(25.0, size=5)
    sidecars.dead, sidecars.stopped = {"n5"}, {"n5"}
    members(sidecars.run(27), N1, N2, N3, FIVE[4])
    sidecars.dead = sidecars.stopped = {"n4", "n5"}
    assert sent(sidecars, 52) == {"peer_offline n5"}
    assert "quorum_at_risk" in sent(sidecars, 5)


def test_the_page_does_not_wait_for_a_voter_whose_return_would_raise_the_quorum():
    sidecars = waiting(300.0, size=4)
    sidecars.dead, sidecars.stopped = {"n4"}, {"n4"}
    members(sidecars.run(3), N1, N2, N3)
    sidecars.run(1).frozen = {"n3"}
    assert "quorum_at_risk" in sent(sidecars, 20)


@pytest.mark.slow
def test_a_voter_that_leaves_is_away_until_it_votes_again():
    sidecars = waiting(90.0).run(15)
    members(sidecars, N1, N2)
    assert sent(sidecars, 70) == {"voters_missing"}
    members(sidecars, N1, N2, replace(N3, suffrage=Suffrage.NONVOTER))
    assert sent(sidecars, 15) == {"voters_missing"}
    assert not any(story.series for story in sidecars.stories.values())
    assert "quorum_at_risk" in sent(sidecars, 10)


def test_a_new_member_has_the_restart_time_to_start():
    story = Story(N1, N2)
    story.sidecar = SidecarStatus(restart_time=100.0)
    story.run(20.0, leading(), probe("n1"), probe("n2"), every=1.0)
    story.run(
        50.0, Configuration((N1, N2, N3)), leading(), probe("n1"), probe("n2"), refused("n3"), every=1.0
    )
    assert problem(story, "peer_offline", "n3").waits_for == 84.0


def crash_loop(story, victims, *, up_for, planned=False):
    """Stop each of the victims for 10 s. Return whether a problem says that one keeps going offline."""
    for victim in victims:
        others = [leading(), *(probe(each) for each in ("n1", "n2", "n3") if each != victim)]
        story.run(story.now + 8, *others, probe(victim), every=1.0)
        story.run(story.now + up_for, *others, probe(victim), every=up_for)
        if planned:
            story.override(victim, "ignore")
            story.table.overrides[victim] = replace(story.table.overrides[victim], until_online=True)
        story.run(story.now + 10, *others, refused(victim), every=1.0)
        story.table.overrides.clear()
    return any(name.startswith("peer_flapping") for name in story.names())


@examples(
    "victims, up_for, options, flaps",
    {
        "three crashes in a day": (["n3"] * 3, 20_000.0, {}, False),
        "four crashes in a day": (["n3"] * 4, 20_000.0, {}, True),
        "four crashes in a week": (["n3"] * 4, 150_000.0, {}, False),
        "four rolling restarts": (["n1", "n2", "n3"] * 4, 3_000.0, {}, False),
        "four quick restarts": (["n3"] * 4, 30.0, {}, True),
        "four quick maintenances": (["n3"] * 4, 30.0, {"planned": True}, False),
    },
)
def test_a_server_that_keeps_crashing_does_not_hide_in_the_restart_time(victims, up_for, options, flaps):
    story = Story()
    story.sidecar = SidecarStatus(restart_time=300.0)
    assert crash_loop(story, victims, up_for=up_for, **options) is flaps


@pytest.mark.parametrize(("then", "pages"), [("dead", False), ("frozen", True)])
def test_a_voter_that_seems_hung_just_after_another_one_returned_may_be_shutting_down(then, pages):
    sidecars = waiting(300)
    sidecars.dead = {"n3"}
    assert sent(sidecars, 20) == set()
    sidecars.dead, sidecars.frozen = set(), {"n2"}
    assert sent(sidecars, 7) == set()
    sidecars.frozen = set()
    setattr(sidecars, then, {"n2"})
    assert ("quorum_at_risk" in sent(sidecars, 12)) is pages


def test_a_hung_voter_gets_no_restart_time_by_its_removal():
    sidecars = waiting(300.0)
    sidecars.frozen = {"n3"}
    members(sidecars.run(8), N1, N2)
    assert "quorum_at_risk" in sent(sidecars, 12)


@pytest.mark.slow
def test_filling_a_seat_beside_a_dead_voter_does_not_page():
    sidecars = waiting(40.0, size=5)
    sidecars.dead = {"n2"}
    sidecars.run(45).stopped = {"n3"}
    others = [server for server in FIVE if server is not N3]
    members(sidecars, *others)
    found = sent(sidecars, 20)
    new = replace(N3, id="n6", address="10.0.0.6:7000")
    for suffrage in (Suffrage.NONVOTER, Suffrage.VOTER):
        configuration = Configuration((*others, replace(new, suffrage=suffrage)))
        sidecars.evidence = {
            node: [configuration, probe("n6", last_log_index=10)] for node in sidecars.stories
        }
        found |= sent(sidecars, 6)
    assert found == {"peer_offline n2"}


@pytest.mark.slow
def test_leader_churn_names_the_servers_that_went_offline():
    sidecars = waiting()
    for term, successor in enumerate(("n2", "n1") * 2, 10):
        sidecars.status = {node: {"term": term} for node in sidecars.stories}
        sidecars.dead.add(sidecars.leader)
        sidecars.leader = successor
        sidecars.run(4).dead.clear()
        sidecars.run(8)
    ticket = problem(sidecars["n3"], "leader_unstable")
    assert ticket.notifies
    assert ticket.title == "The leader keeps changing, and servers keep going offline."
    assert all(words in ticket.step for words in ("doctor on n1", "n2", "overload", "Planned restarts"))


def test_a_confirmed_risk_stays_critical_while_the_voter_returns():
    cluster = Sidecars(writes=True).configure(restart_time=300.0).run(30)
    cluster.dead = {"n3"}
    assert cluster.run(60).statuses() == {"critical"}
    cluster.dead, cluster.not_following = set(), {"n3"}
    assert {status for _ in range(20) for status in cluster.run(1).statuses()} == {"critical"}
    assert not any(story.series for story in cluster.stories.values())
    cluster.not_following = set()
    assert cluster.run(20).statuses() == {"ok"}
