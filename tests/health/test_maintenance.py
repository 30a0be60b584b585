"""What a maintenance mutes, for how long, and what the commands say if reports are turned off."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    Outcome,
    RequestServed,
    Server,
    ServerOpinion,
    SidecarPaused,
    StatusLost,
    Suffrage,
)
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import (
    N1,
    N2,
    N3,
    Story,
    examples,
    leading,
    names_all,
    probe,
    refused,
    report,
    unreachable,
)
from tests.health.sidecars import Sidecars

ALL = {"n1", "n2", "n3"}
NEW_POD = [unreachable("n3"), probe("n3", new_ip=True)]


def muting(sidecars):
    """Return the sidecars that mute n3."""
    return {node for node in ALL - sidecars.stopped if "n3" in sidecars[node].table.muted(sidecars.now)}


def in_maintenance(**settings):
    sidecars = Sidecars(**settings)
    sidecars.maintain("n3")
    return sidecars.run(3)


def powered_off(**settings):
    sidecars = in_maintenance(**settings)
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    return sidecars.run(25)


def without_reports(**settings):
    sidecars = Sidecars(**settings)
    sidecars.deaf = set(permutations(ALL, 2))
    for node in ALL:
        sidecars.restart(node)[node].sidecar = SidecarStatus(uses_reports=False)
    return sidecars.run(8)


@pytest.mark.slow
def test_a_maintenance_ends_after_a_reboot_and_the_next_crash_pages():
    sidecars = powered_off()
    sidecars.dead = set()
    assert muting(sidecars.restart("n3", store=True).run(15)) == ALL
    assert muting(sidecars.run(15)) == set()
    sidecars.dead = {"n3"}
    assert sidecars.run(17).statuses() == {"critical"}


def test_the_others_end_a_maintenance_that_a_sidecar_without_their_reports_keeps():
    sidecars = powered_off()
    sidecars.dead, sidecars.deaf = set(), {("n3", "n1"), ("n3", "n2")}
    assert muting(sidecars.restart("n3", store=True).run(40)) == {"n3"}


@pytest.mark.parametrize(("booted_at", "ends"), [(6.0, True), (4.0, False)], ids=["the host", "the sidecar"])
def test_the_boot_time_shows_what_has_restarted(booted_at, ends):
    sidecars = in_maintenance()
    sidecars["n3"].sidecar = SidecarStatus(booted_at=booted_at)
    assert muting(sidecars.restart("n3", store=True).run(30)) == (set() if ends else ALL)


@pytest.mark.parametrize(("restarted_at", "ends"), [(6.0, True), (4.0, False)], ids=["since", "before"])
def test_a_restart_that_only_the_own_sidecar_has_noticed_ends_the_maintenance(restarted_at, ends):
    sidecars = in_maintenance()
    sidecars["n3"].sidecar = SidecarStatus(restarted_at=restarted_at)
    assert muting(sidecars.run(30)) == (set() if ends else ALL)


def with_voters(sidecars, index, *servers):
    sidecars.evidence |= {node: [Configuration(servers, index)] for node in ALL}
    return sidecars.run(2)


def test_a_member_that_has_just_joined_has_not_restarted():
    sidecars = with_voters(with_voters(Sidecars(), 8, N1, N2), 9, N1, N2, N3)
    sidecars.maintain("n3")
    assert muting(sidecars.run(60)) == ALL


def test_a_member_that_leaves_and_joins_in_its_maintenance_has_restarted():
    sidecars = with_voters(with_voters(in_maintenance(), 8, N1, N2), 9, N1, N2, N3)
    assert muting(sidecars.run(60)) == set()


@examples(
    "before, during, ends",
    {
        "one refused probe": ([], [refused("n3")], True),
        "a new pod": ([], NEW_POD, True),
        "no name in between": ([], [probe("n3", Outcome.LOCAL_ERROR, None), NEW_POD[1]], True),
        "a second new pod": (NEW_POD, NEW_POD, True),
        "an earlier new pod": (NEW_POD, [], False),
        "lost packets": ([], [unreachable("n3")], False),
        "a name with several addresses": ([], NEW_POD[1:], False),
    },
)
def test_a_restart_that_one_sidecar_notices_ends_the_maintenance_everywhere(before, during, ends):
    sidecars = Sidecars()
    sidecars["n1"].take(*before)
    sidecars.maintain("n3")
    sidecars.run(3)["n1"].take(*during)
    assert muting(sidecars.run(25)) == (set() if ends else ALL)


@pytest.mark.parametrize("sign", ["a new Raft address", "a closed API", "a new sidecar after lost packets"])
def test_a_restart_of_two_seconds_needs_no_refused_probe(sign):
    sidecars = in_maintenance()
    if sign == "a new Raft address":
        sidecars["n1"].table.members["n3"].move(Server("n3", "c:1"), sidecars.now)
    elif sign == "a closed API":
        sidecars.evidence["n3"] = [StatusLost(refused=True)]
    else:
        sidecars.restart("n3", store=True)["n1"].take(unreachable("n3"))
    sidecars.run(2).evidence["n3"] = []
    assert muting(sidecars.run(25)) == set()


@pytest.mark.slow
@pytest.mark.parametrize("writes", [True, False], ids=["behind", "without a leader"])
def test_a_maintenance_lasts_until_the_member_follows_and_has_caught_up(writes):
    sidecars = powered_off(writes=writes)
    sidecars.dead, sidecars.not_following = set(), {"n3"}
    assert muting(sidecars.restart("n3", store=True).run(40)) == ALL
    sidecars.not_following = set()
    assert muting(sidecars.run(25)) == set()


def test_a_usual_override_stays_when_the_member_returns():
    sidecars = Sidecars()
    sidecars["n3"].override("n3", "ignore")
    sidecars.dead = {"n3"}
    sidecars.run(3).dead = set()
    assert muting(sidecars.run(30)) == ALL


@pytest.mark.parametrize("restarts", [True, False], ids=["a restart", "a pause"])
def test_a_mute_keeps_its_author_and_expiry_while_its_host_is_off(restarts):
    sidecars = powered_off()
    if restarts:
        sidecars.restart("n2", store=True)
    else:
        sidecars["n2"].take(SidecarPaused())
    assert sidecars.run(30).answers() == {("n1", True)}
    view = sidecars.view("n2")
    assert (view.health.headline, view.members[2].muted_by.author) == ("muted", "ann")
    (mute,) = sidecars["n2"].table.mutes.active(sidecars.now)
    assert mute.as_override(sidecars.now, wall=0.0).expires_at == 600 - 55
    assert sidecars["n2"].table.muted(sidecars.now + 546) == set()


def test_a_report_mutes_only_members(story):
    story.take(report("n2", muted=(("n3", 9.0), ("n9", 9.0))))
    assert story.table.muted(0.0) == {"n3"}


@examples(
    "check, sidecar, evidence",
    {
        "a second cluster": ("two_clusters", SidecarStatus(), [ServerOpinion(bootstrapped=("n7",))]),
        "a full disk": ("disk_full", SidecarStatus(free_disk=0), []),
        "a failing seal": ("seal_failing", SidecarStatus(), [ServerOpinion(seal_fails=True)]),
        "blocked writes": (
            "leader_unresponsive",
            SidecarStatus(),
            [RequestServed(served=False, waiting=20.0)],
        ),
    },
)
def test_a_maintenance_does_not_mute_what_no_restart_causes(check, sidecar, evidence):
    sidecars = Sidecars()
    sidecars.maintain("n1")
    sidecars["n1"].sidecar, sidecars.evidence["n1"] = sidecar, evidence
    assert {answer[2:] for answer in sidecars.run(32).answers()} == {(f"{check} n1",)}
    assert (check, "n1") in sidecars.run(TICKET_WAIT)["n1"].series
    assert not BY_NAME[check].meaning.caused_by_restart or BY_NAME[check].affects_writes


def test_a_non_voter_that_installs_a_snapshot_is_not_restarted():
    story = Story(N1, N2, replace(N3, suffrage=Suffrage.NONVOTER))
    for until, installs in ((5.0, False), (10.0, True)):
        story.run(until, leading(), *map(probe, ALL), report("n3", installing_snapshot=installs))
        assert restart_advice(story.table, story.health, "n3", story.now).safe is not installs


@pytest.mark.parametrize(("writes", "assuming"), [(True, {"n1"}), (False, ALL)], ids=["busy", "idle"])
def test_without_reports_a_yes_names_the_link_that_it_can_not_see(writes, assuming):
    sidecars = without_reports(writes=writes)
    assert all(sidecars.advice(node, peer).safe for node in ALL for peer in ALL)
    assert {node for node in ALL if "each other" in sidecars.advice(node, node).unchecked} == assuming
    assert names_all(sidecars.advice("n1", "n1").unchecked, "n2", "n3")
    assert "each other" not in sidecars.advice("n2", "n1").unchecked


def test_without_reports_the_oldest_maintenance_of_a_sidecar_begins_and_reserves_nothing():
    sidecars = without_reports()
    sidecars.maintain("n3", at="n1")
    sidecars.run(1).maintain("n2", at="n1")
    first, second = sidecars.advice("n1", "n3"), sidecars.advice("n1", "n2")
    assert (first.safe, first.reserved, second.safe) == (True, None, False)
    assert "nothing is reserved" in first.not_reserved


def test_without_reports_a_lost_quorum_is_critical_but_not_proven():
    sidecars = without_reports()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    health = sidecars.run(10).view("n1").health
    assert (health.status, health.checks, health.writes) == ("critical", (), None)
    assert "may be lost" in health.unknown


def test_the_page_for_two_missing_voters_of_five_is_muted_only_if_both_have_an_override():
    sidecars = Sidecars(5)
    sidecars.dead, page = {"n4", "n5"}, ("quorum_at_risk", "")
    story = sidecars["n1"]
    story.override("n4", "ignore")
    sidecars.run(20)
    assert page in story.series
    story.override("n5", "ignore")
    assert [each.muted for each in story.verdict().problems if each.key == page] == [True]


def test_beside_a_maintenance_a_dead_voter_pages_without_waiting_for_one_that_catches_up():
    """Of five voters, only n1, n2 and n4 would remain, so the return of n4 restores no failure tolerance."""
    sidecars = Sidecars(5, writes=True)
    sidecars.maintain("n5", at="n1")
    sidecars.dead = {"n4", "n5"}
    sidecars.run(3).dead, sidecars.without_entries = {"n5"}, {"n4"}
    sidecars.run(3).dead = {"n3", "n5"}
    assert "quorum_at_risk" in sidecars.run(17)["n1"].names()
