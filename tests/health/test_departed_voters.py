"""The autopilot removes the dead n1. Then n2 loses power, and n1 returns. Only n2 can restore the quorum."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.departures import OwnKnowledge, departed_voters
from raft_exporter.cluster.evidence import Configuration, Report, ReportedLog, ReportedRoster, Seat
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.advice.recovery import Remedy
from tests.cluster.story import FIVE, N2, N3, POLICY, Story, examples, names_all
from tests.health.sidecars import Sidecars

WITHOUT_LOG = {"last_log_index": None, "commit_index": None}


def remove_n1(sidecars, *, informed):
    """Let n1 lose power, and remove it. Only the ``informed`` nodes get the new configuration."""
    sidecars.run(16).leader, sidecars.writes = "n2", True
    sidecars.dead, sidecars.stopped = sidecars.dead | {"n1"}, sidecars.stopped | {"n1"}
    sidecars.run(10)
    for node in informed:
        sidecars[node].take(Configuration(FIVE[1 : len(sidecars.stories)]))
    return sidecars.run(3)


def reboot(sidecars, node):
    """Restart a sidecar with its database. Its server has no leader, and so can't check the token."""
    old, new = sidecars[node], Story.without_node()
    new.now, new.table = sidecars.now, ClusterState(POLICY, (), sidecars.now)
    new.table.roster.restore(old.table.roster.remember(), sidecars.now)
    new.table.restore(old.table.remember(old.now), sidecars.now - old.now, sidecars.now)
    new.table.observations.merge("", old.health.excerpt(old.table, old.now, is_whole=True), old.now)
    sidecars.stories[node], sidecars.status[node] = new, WITHOUT_LOG


def outage(*, reboots):
    sidecars = remove_n1(Sidecars(), informed=("n2", "n3"))
    sidecars.leader, sidecars.dead, sidecars.stopped = "", {"n2"}, {"n2"}
    for node in ("n1", "n3") if reboots else ():
        reboot(sidecars, node)
    return sidecars


def alerts(sidecars):
    series = (each for node in ("n1", "n3") for each in sidecars[node].series.values())
    return {each.problem.check.name: each.problem for each in series if each.problem.pages}


@pytest.mark.parametrize("reboots", [False, True], ids=["the logs are known", "only the databases are"])
def test_the_page_names_the_voter_that_can_end_the_outage(reboots):
    sidecars, pages = outage(reboots=reboots), {}
    for _ in range(40):
        pages |= alerts(sidecars.run(1))
    assert "no_leader" not in pages
    assert list(pages["quorum_lost"].members) == ["n2"]
    assert names_all(pages["quorum_lost"].text, "n1 left the cluster")
    assert sidecars["n1"].table.was_removed
    assert not sidecars["n1"].series.keys() & {("quorum_at_risk", "")}
    assert list(sidecars["n3"].table.roster.vacancies) == ["n1"]


@pytest.mark.parametrize("reboots", [False, True])
def test_the_recovery_plan_agrees(reboots):
    plan = outage(reboots=reboots).run(20).plan("n3")
    assert (plan.remedy, [each.id for each in plan.unclear]) == (Remedy.CLARIFY, ["n2"])
    assert [each.id for each in plan.survivors] == ["n3"]


def test_a_voter_that_has_missed_the_removal_learns_it_from_the_reports_until_it_has_a_leader():
    sidecars = Sidecars(5)
    sidecars.not_following = {"n5"}
    remove_n1(sidecars, informed=("n2", "n3", "n4")).leader = ""
    table = sidecars.run(3)["n5"].table
    assert {each.server.id for each in table.members.voters} == {"n2", "n3", "n4", "n5"}
    assert list(table.roster.vacancies) == ["n1"]
    sidecars.leader, sidecars.not_following = "n2", set()
    assert len(sidecars.run(1)["n5"].table.members.voters) == 5


def test_reports_do_not_remove_the_members_of_the_sidecars_own_settings():
    sidecars = remove_n1(Sidecars(5), informed=("n2", "n3", "n4"))
    old = sidecars["n5"]
    sidecars.stories["n5"] = new = Story.without_node(*FIVE)
    new.table.restore(old.table.remember(old.now), 100.0, sidecars.now)
    sidecars.leader = ""
    assert len(sidecars.run(3)["n5"].table.members.voters) == 5


HAS_LEFT = ReportedRoster(3, (Seat("n1", "n1"),))
NEWER = Report("n3", (), configuration=Configuration((N2, N3)), log=ReportedLog(20, 0.0), leaderless_for=5.0)


@examples(
    "own_log, own_leaderless_for, report, departed",
    {
        "a longer log": (10, None, NEWER, {"n1"}),
        "the same log": (20, 60.0, replace(NEWER, roster=HAS_LEFT), set()),
        "a later leader, and a vacant seat": (None, 60.0, replace(NEWER, roster=HAS_LEFT), {"n1"}),
        "a later leader, but it has never known n1": (
            None,
            60.0,
            replace(NEWER, roster=ReportedRoster(2)),
            set(),
        ),
        "n1 has joined again since": (None, 3.0, replace(NEWER, roster=HAS_LEFT), set()),
        "its age is unknown": (None, 60.0, replace(NEWER, roster=HAS_LEFT, leaderless_for=None), set()),
        "our own age is unknown": (None, None, replace(NEWER, roster=HAS_LEFT), set()),
    },
)
def test_only_a_newer_configuration_counts(own_log, own_leaderless_for, report, departed):
    assert (
        departed_voters(OwnKnowledge({"n1", "n2", "n3"}, set(), own_log, own_leaderless_for), [report])
        == departed
    )


def test_reports_never_remove_most_voters_not_even_one_after_the_other():
    voters, alone = {"n1", "n2", "n3"}, replace(NEWER, configuration=Configuration((N3,)))
    assert departed_voters(OwnKnowledge(voters, set(), 10, None), [alone]) == set()
    assert departed_voters(OwnKnowledge(voters, {"n2"}, 10, None), [NEWER]) == set()
