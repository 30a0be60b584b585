"""The effect pages, whatever its cause, and ``ok`` needs proof."""

import pytest

from raft_exporter.cluster.evidence import (
    Configuration,
    MainLoopWorked,
    MemberLog,
    Outcome,
    RequestServed,
    Role,
    ServerOpinion,
    Sign,
    StatusLost,
    TelemetryHeard,
)
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import (
    N1,
    N2,
    N3,
    Story,
    examples,
    greeted,
    leading,
    probe,
    refused,
    report,
    row,
    status,
    unanswered,
    unreachable,
)
from tests.health.alerts.raised import firing
from tests.health.probing import raised, raised_names
from tests.health.sidecars import Sidecars

AT_RISK = ("n1", True, "quorum_at_risk", "peer_unreachable n3")


def closes(peer):
    """The answer of a Raft port that needs the key of a server."""
    return probe(peer, Outcome.BAD_ANSWER)


def exported(story):
    """Return the checks that page if no other sidecar knows more."""
    witness = story.health.witness(story.table)
    found = story.series.values()
    return {
        series.problem.check.name
        for series in found
        if series.weight.value > witness and series.problem.check.severity == "critical"
    }


@pytest.mark.slow
@pytest.mark.parametrize(("size", "expected"), [(3, AT_RISK), (5, ("n1", True, "peer_unreachable n3"))])
def test_a_voter_that_runs_but_does_not_follow_is_missing(size, expected):
    sidecars = Sidecars(size)
    sidecars.not_following = {"n3"}
    assert raised_names(sidecars.run(35)) == set()
    assert sidecars.run(15).answers() == {expected}
    problem = sidecars["n2"].verdict().problems[0]
    assert (problem.cause.name, f"{size - 1} of {size}" in problem.text) == ("not_following", True)
    sidecars.stopped = {"n3"}
    assert sidecars.run(15).answers() == {expected}
    sidecars.not_following = set()
    assert sidecars.restart("n3").run(6).statuses() == {"ok"}


@pytest.mark.parametrize("ways", [("in", "out"), ("in",)])
@pytest.mark.parametrize("stopped", [set(), {"n1"}, {"n2"}])
def test_a_dropped_raft_port_is_one_incident_that_names_the_follower(ways, stopped):
    sidecars, fired, named = Sidecars(), set(), set()
    sidecars.stopped = stopped
    sidecars.block("n3", unreachable, ways=ways)
    for _ in range(50):
        fired |= firing(sidecars.run(1))
        named |= {peer or check for check, peer in raised(sidecars)}
    assert (fired, named) == ({"quorum_at_risk"}, {"quorum_at_risk", "n3"})


@pytest.mark.parametrize(("is_healthy", "expected"), [(False, "critical"), (True, "unknown")])
def test_the_leaders_opinion_counts_only_against_a_voter_that_no_sidecar_sees(is_healthy, expected):
    sidecars = Sidecars()
    sidecars.stopped, sidecars.blocked = {"n3"}, {("n1", "n3"): closes, ("n2", "n3"): closes}
    sidecars.restart("n1", store=True).restart("n2", store=True)
    sidecars.evidence["n1"] = [ServerOpinion(autopilot=(("n3", is_healthy),))]
    assert sidecars.run(55).statuses() == {expected}


def test_a_missing_voter_that_no_sidecar_sees_raises_no_ticket_about_the_others():
    sidecars = Sidecars()
    sidecars.stopped, sidecars.blocked = {"n3"}, {("n1", "n3"): closes, ("n2", "n3"): closes}
    sidecars.restart("n1", store=True).restart("n2", store=True)
    sidecars.evidence["n1"] = [ServerOpinion(autopilot=(("n3", False),))]
    assert firing(sidecars.run(105)) == {"quorum_at_risk"}


def test_a_voter_whose_own_sidecar_sees_the_leader_is_not_missing():
    sidecars = Sidecars()
    sidecars.evidence["n1"] = [ServerOpinion(autopilot=(("n3", False),))]
    assert sidecars.run(80).statuses() == {"ok"}


@pytest.mark.slow
@examples(
    "size, dead, ways, pages",
    {
        "three voters": (3, set(), [("n2", "n3"), ("n3", "n2")], True),
        "one direction": (3, set(), [("n2", "n3")], False),
        "five voters": (5, set(), [("n2", "n3"), ("n3", "n2")], False),
        "four of five voters": (5, {"n5"}, [("n2", "n3"), ("n3", "n2")], False),
        "two links of one of them": (
            5,
            {"n5"},
            [("n2", "n3"), ("n3", "n2"), ("n2", "n4"), ("n4", "n2")],
            True,
        ),
    },
)
def test_a_link_between_followers_pages_if_the_next_election_needs_it(size, dead, ways, pages):
    sidecars = Sidecars(size)
    sidecars.dead, sidecars.blocked = dead, dict.fromkeys(ways, unreachable)
    assert sidecars.run(65).statuses() == {"critical" if pages else "warning"}


@pytest.mark.parametrize("late", ["n1", "n2", "n3"])
def test_a_link_that_works_in_one_direction_pages_at_no_sidecar_even_if_reports_are_late(late):
    sidecars = Sidecars()
    sidecars.blocked, sidecars.deaf = {("n2", "n3"): unreachable}, {("n2", "n3")}
    sidecars.run(35).stopped = {late}
    sidecars.run(8)
    assert not any(exported(story) for story in sidecars.stories.values())
    assert "quorum_at_risk" not in sidecars["n2"].names()


@pytest.mark.parametrize(
    ("stopped", "seconds", "page"), [(set(), 30, "quorum_at_risk"), ({"n1"}, 58, "writes_unknown")]
)
def test_a_cut_link_pages_although_its_ends_get_no_report_from_each_other(stopped, seconds, page):
    sidecars, ways = Sidecars(), {("n2", "n3"), ("n3", "n2")}
    sidecars.blocked, sidecars.deaf, sidecars.stopped = dict.fromkeys(ways, unreachable), ways, stopped
    assert firing(sidecars.run(seconds)) == {page}


@pytest.mark.parametrize("restarted", [("n1",), ("n1", "n2"), ("n1", "n2", "n3")])
def test_new_sidecars_that_can_not_see_the_main_loop_do_not_resolve_a_stalled_leader(restarted):
    sidecars = Sidecars()
    sidecars.blocked = {(node, "n1"): closes for node in sidecars.stories}
    sidecars.evidence["n1"] = [MainLoopWorked(0.0), TelemetryHeard(0.0)]
    sidecars.run(5).evidence["n1"] = [TelemetryHeard(0.0)]
    assert sidecars.run(10).answers() == {("n1", False, "leader_stalled n1")}
    for node in restarted:
        assert {each[2:] for each in sidecars.restart(node).run(12).answers()} == {("leader_stalled n1",)}
        assert node == "n3" or {each.writes for each in sidecars.verdicts()} == {False}
    sidecars.evidence["n1"] = [MainLoopWorked(0.0), TelemetryHeard(0.0)]
    assert sidecars.run(8).statuses() == {"ok"}


@pytest.mark.parametrize("index", [9, 11], ids=["applied", "stored"])
def test_the_index_of_the_autopilot_does_not_resolve_a_stalled_leader_whose_sidecar_restarts(index):
    sidecars = Sidecars()
    sidecars.blocked = {(node, "n1"): greeted for node in sidecars.stories}
    sidecars.logs |= {"n2": max(index, 10), "n3": max(index, 10)}
    sidecars.evidence = {node: [MemberLog("n1", index)] for node in ("n2", "n3")}
    sidecars.evidence["n1"] = [MainLoopWorked(0.0), TelemetryHeard(0.0)]
    sidecars.run(5).evidence["n1"] = [TelemetryHeard(0.0)]
    assert sidecars.run(10).answers() == {("n1", False, "leader_stalled n1")}
    sidecars.stopped = {"n1"}
    assert sidecars.run(40).answers() == {("n1", False, "leader_stalled n1")}
    assert sidecars.restart("n1").run(12).answers() == {("n1", False, "leader_stalled n1")}
    sidecars.evidence["n1"] = [MainLoopWorked(0.0), TelemetryHeard(0.0)]
    sidecars.logs = dict.fromkeys(sidecars.logs, 12)
    assert sidecars.run(15).answers() == {("n1", True)}


@pytest.mark.parametrize("role", [Role.FOLLOWER, Role.UNKNOWN])
def test_a_leader_whose_own_sidecar_denies_it_proves_no_writes(role):
    sidecars = Sidecars()
    sidecars.evidence["n1"] = [status(role, leader="", contact=None)]
    assert sidecars.run(2).answers() == {(None, False)}


@pytest.mark.parametrize("size", [3, 5])
def test_followers_that_name_a_former_leader_are_not_blamed_for_its_last_entries(size):
    sidecars = Sidecars(size)
    sidecars.logs["n1"] += 1
    sidecars.evidence["n1"] = [status(Role.UNKNOWN, leader="", contact=None, last_log_index=11)]
    assert sidecars.run(14).answers() == {(None, False, "no_leader")}


def test_a_follower_that_applies_nothing_is_a_ticket_and_at_risk():
    sidecars = Sidecars()
    sidecars.evidence["n3"] = [status(leader="n1", fsm_pending=46)]
    assert sidecars.run(75).answers() == {("n1", True, "peer_stalled n3")}
    assert sidecars.released() == {"n3"}


def test_a_standby_that_can_not_forward_is_a_ticket():
    sidecars = Sidecars()
    sidecars.evidence["n3"] = [ServerOpinion(cannot_forward=True)]
    assert sidecars.run(25).answers() == {("n1", True)}
    assert sidecars.run(10).answers() == {("n1", True, "peer_unreachable n1")}


def test_a_link_that_uses_up_the_failure_tolerance_is_not_ok():
    sidecars = Sidecars(writes=True)
    sidecars.blocked["n2", "n3"] = unreachable
    assert {(verdict.status, verdict.quorum.failure_tolerance) for verdict in sidecars.run(9).verdicts()} == {
        ("warning", 0)
    }


def test_the_last_host_can_not_tell_although_it_has_a_warning():
    sidecars = Sidecars()
    sidecars.dead, sidecars.stopped, sidecars.leader = {"n1", "n2"}, {"n1", "n2"}, ""
    assert (sidecars.run(20).statuses(), sidecars["n3"].agreed()) == ({"unknown"}, {"node_isolated n3"})


@examples(
    "failure, evidence, pages",
    {
        "sealed": ("sealed", StatusLost(sealed=True), True),
        "can't start": ("refused", StatusLost(refused=True), True),
        "an old CA": ("tls", StatusLost(), True),
        "not initialized": ("not_initialized", StatusLost(sealed=True), False),
        "waits for more servers": ("", ServerOpinion(has_no_members=True), False),
        "not bootstrapped": ("", status(leader="", last_log_index=0), False),
    },
)
def test_a_new_sidecar_that_sees_no_cluster_pages_unless_its_server_is_new(failure, evidence, pages):
    story = Story.without_node()
    story.sidecar = SidecarStatus(node_failure=failure, node_error=failure)
    story.table.inputs.up["node"] = not failure
    story.run(55.0, evidence)
    assert exported(story) == ({"writes_unknown"} if pages else set())
    assert (story.verdict().status, story.verdict().notifications) == ("unknown", ())


def test_configured_members_that_were_never_initialized_do_not_page():
    story = Story.without_node(N1, N2, N3)
    story.sidecar = SidecarStatus(node_failure="not_initialized")
    story.run(90.0, refused("n1"), refused("n2"), refused("n3"))
    assert exported(story) == set()


@pytest.mark.parametrize(("blind", "pages"), [(("n1", "n2", "n3"), True), (("n2", "n3"), False)])
def test_sidecars_that_lose_their_apis_page_if_all_do(blind, pages):
    sidecars = Sidecars()
    for node in blind:
        sidecars[node].table.inputs.up["node"], sidecars.evidence[node] = False, [StatusLost()]
    assert ("writes_unknown" in firing(sidecars.run(65))) is pages
    assert (
        "writes_unknown" in {problem.check.name for problem in sidecars["n1"].verdict().notifications}
    ) is pages
    assert sidecars.statuses() == {"critical" if pages else "warning"}


def test_probes_alone_stay_ok_and_do_not_page(story):
    story.run(90.0, probe("n1"), probe("n2"), probe("n3"))
    assert (story.verdict().status, story.verdict().writes, exported(story)) == ("ok", None, set())


def test_a_probe_that_was_just_refused_forbids_the_restart_of_another_voter():
    sidecars = Sidecars()
    sidecars["n1"].take(refused("n3"))
    assert "n3 has not answered the last probe." in sidecars.advice("n1", "n2").reasons


def test_a_member_that_denies_it_is_not_the_leader():
    sidecars = Sidecars()
    sidecars.evidence["n1"] = [status(Role.FOLLOWER, "", None)]
    assert {verdict.leader for verdict in sidecars.run(1).verdicts()} == {None}


def test_the_checks_run_twice_per_t(story):
    story.run(5.0, leading(), probe("n1"), probe("n2"), probe("n3"))
    assert [story.health.is_due(story.table, at) for at in (5.1, 5.5)] == [False, True]


def test_two_survivors_that_each_find_the_other_one_lost_still_page():
    sidecars = Sidecars()
    sidecars.block("n1")
    sidecars.dead, sidecars.stopped, sidecars.leader = {"n2"}, {"n2"}, ""
    assert "no_leader" in firing(sidecars.run(20))
    assert {verdict.writes for verdict in sidecars.verdicts()} == {False}


def test_doctor_and_health_forget_an_error_of_the_database_together(story):
    story.sidecar = SidecarStatus(store_errors=1)
    for now, errors in ((0.0, 1), (601.0, 0)):
        story.health.update(story.table, now, story.sidecar)
        assert story.health.trends.store_errors == errors


@examples(
    "before, pages",
    {
        "without notice": (lambda _: None, True),
        "in maintenance": (lambda story: story.override("n3", "ignore"), False),
        "as configured": (lambda story: vars(story.table.roster).update(configured=2), False),
    },
)
def test_a_running_voter_that_leaves_two_others_is_missing_until_it_rejoins(before, pages):
    sidecars, smaller = Sidecars(), Configuration((N1, N2), 9)
    for node in ("n1", "n2"):
        before(sidecars[node])
    sidecars.run(8).stopped = {"n3"}
    sidecars.evidence |= {"n1": [smaller], "n2": [smaller]}
    assert ("quorum_at_risk" in firing(sidecars.run(62))) is pages
    assert (sidecars.restart("n2").run(10).statuses() == {"critical"}) is pages
    sidecars.evidence = {node: [Configuration((N1, N2, N3), 10)] for node in sidecars.stories}
    assert "critical" not in sidecars.run(5).statuses()


@pytest.mark.slow
def test_a_voter_that_leaves_in_a_maintenance_pages_when_that_ends():
    sidecars, smaller = Sidecars(), Configuration((N1, N2), 9)
    sidecars.maintain("n3", at="n1")
    sidecars.run(3).stopped = {"n3"}
    sidecars.evidence |= {"n1": [smaller], "n2": [smaller]}
    assert raised_names(sidecars.run(65)) == set()
    sidecars["n1"].table.overrides.clear()
    assert "quorum_at_risk" in firing(sidecars.run(62))


def test_a_dead_voter_that_is_removed_stays_missing_if_it_returns_but_does_not_rejoin():
    sidecars, smaller = Sidecars(), Configuration((N1, N2), 9)
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    sidecars.run(25).evidence |= {"n1": [smaller], "n2": [smaller]}
    sidecars.run(5).dead = set()
    assert sidecars.run(15).statuses() == {"critical"}


def test_a_sidecar_that_has_never_connected_reports_no_broken_link():
    story = Story()
    story.run(20, status(), unreachable("n2"), unreachable("n3"))
    assert not story.verdict().moment.links.failed


def elect(sidecars, leader, *, after, lasts):
    sidecars.leader = ""
    sidecars.run(after).leader = leader
    return sidecars.run(lasts)


@pytest.mark.parametrize("size", [3, 5])
@pytest.mark.parametrize("leaders", [("n2", "n3", "n1"), ("n1", "n1", "n1")])
def test_leaders_that_last_only_seconds_page_and_are_not_ok(size, leaders):
    sidecars = Sidecars(size)
    for leader in leaders * 3:
        elect(sidecars, leader, after=3, lasts=2)
    assert sidecars.statuses() == {"critical"}
    assert exported(sidecars["n2"]) == {"no_leader"}
    assert sidecars["n2"].series["no_leader", ""].problem.cause.name == "recurring"
    assert sidecars.run(4).statuses() == {"critical"}  # the next pause may still come


@pytest.mark.parametrize(("after", "lasts"), [(3, 8), (0.5, 2)])
def test_the_failovers_of_a_rolling_restart_do_not_add_up_to_a_page(after, lasts):
    sidecars = Sidecars()
    for leader in ("n2", "n3", "n1", "n2"):
        assert not exported(elect(sidecars, leader, after=after, lasts=lasts)["n2"])


@pytest.mark.parametrize(("outage", "at_first"), [(4, "ok"), (30, "unknown")])
def test_after_an_outage_a_leader_must_last_until_the_status_is_ok(outage, at_first):
    sidecars = elect(Sidecars(), "n2", after=outage, lasts=3)
    assert sidecars.statuses() == {at_first}
    assert sidecars.run(3).statuses() == {"ok"}


def test_one_more_election_after_an_outage_is_no_new_problem():
    sidecars = elect(Sidecars(), "n2", after=60, lasts=3)
    sidecars.leader = ""
    (page,) = sidecars.run(3)["n2"].series.values()
    assert (page.problem.check.name, page.since < 20) == ("no_leader", True)


@pytest.mark.parametrize(("configured", "statuses"), [(None, ["unknown", "warning"]), (2, ["ok", "ok"])])
def test_new_sidecars_are_not_ok_with_two_of_three_expected_voters(configured, statuses):
    sidecars = Sidecars(2)
    for node, story in sidecars.stories.items():
        story.table.roster.configured = configured
        sidecars.evidence[node] = [ServerOpinion(expected_voters=3)]
    assert [sidecars.run(35).statuses() for _ in statuses] == [{word} for word in statuses]


def test_missing_voters_are_no_doubt_if_their_check_is_turned_off():
    sidecars = Sidecars(2)
    for story in sidecars.stories.values():
        story.table.roster.configured = 3
        story.sidecar = SidecarStatus(disabled=frozenset({"voters_missing"}))
    assert [sidecars.run(35).statuses() for _ in range(2)] == [{"ok"}, {"ok"}]


@pytest.mark.parametrize(("own_sidecar", "expected"), [((), "stalled"), ((report("n3"),), "offline")])
def test_a_stalled_member_is_frozen_only_if_a_sidecar_could_hear_its_process(own_sidecar, expected):
    story, others = Story(), (status(), probe("n1"), probe("n2"))
    story.run(5, *others, probe("n3"))
    story.run(15, *others, unanswered("n3"), report("n3", row("n3", heartbeat=0.1)))
    story.run(40, *others, unanswered("n3"), *own_sidecar)
    assert story.state("n3") == expected


def test_an_election_that_resolves_a_page_is_not_ok_until_a_dead_leader_would_be_noticed():
    sidecars = Sidecars()
    sidecars.evidence["n1"] = [RequestServed(served=False, waiting=20.0)]
    sidecars.run(20).stopped = {"n1"}
    assert sidecars.run(10).statuses() == {"critical"}
    sidecars.leader = "n2"
    assert [sidecars.run(4).statuses() for _ in range(2)] == [{"unknown"}, {"ok"}]


def test_the_sidecar_of_a_dead_server_does_not_outvote_a_missing_leader():
    sidecars = Sidecars()
    sidecars.dead, sidecars.leader, sidecars.stopped = {"n1"}, "", {"n3"}
    sidecars.blocked["n2", "n3"] = refused
    assert "no_leader" in firing(sidecars.run(20))


@pytest.mark.parametrize("sends_entries", [True, False])
def test_a_silent_leader_whose_entries_still_arrive_is_not_lost(sends_entries):
    """A sidecar that pauses in the middle of a TLS probe blocks the next handshakes on that port."""
    story, heard = Story(h=5.0), set()
    story.run(10, status(contact=None), greeted("n1"), greeted("n2"), greeted("n3"))
    for waiting in range(1, 30):
        index = 10 + waiting * sends_entries
        own = status(contact=None, last_log_index=index, commit_index=index)
        blocked = greeted("n2", Outcome.TIMEOUT, waiting=waiting)
        story.run(story.now + 1, own, greeted("n1"), blocked, refused("n3"))
        heard |= {problem.check.name for problem in story.active}
    assert heard.isdisjoint({"quorum_lost", "leader_stalled"}) is sends_entries


def test_a_silent_host_may_restart_once_the_cluster_has_had_no_leader_for_a_while():
    sidecars = Sidecars(5)
    sidecars.dead, sidecars.stopped = {"n5"}, {"n5"}
    sidecars.run(8).leader = ""
    assert sidecars.run(12).advice("n1", "n5").reasons == ()


@pytest.mark.parametrize(("commit_age", "writes"), [(2.0, True), (20.0, None)])
def test_a_recent_commit_that_the_server_reports_makes_up_for_the_leaders_sidecar(commit_age, writes):
    sidecars = Sidecars()
    sidecars.stopped, sidecars.status["n2"] = {"n1"}, {"commit_age": commit_age}
    assert {verdict.writes for verdict in sidecars.run(10).verdicts()} == {writes}


@examples(
    "settings, cause",
    {
        "a rejected token": ({"refused_token": "The token is rejected."}, "token_refused"),
        "another CA": ({"api_sign": Sign.OTHER_CA}, "untrusted"),
    },
)
def test_the_page_says_why_the_sidecar_sees_no_leader(settings, cause):
    story = Story.without_node()
    story.table.inputs.up["node"], story.sidecar = False, SidecarStatus(**settings)
    story.run(55.0, StatusLost(), every=1)
    assert story.series["writes_unknown", ""].problem.cause.name == cause
