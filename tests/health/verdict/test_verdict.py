"""Each sidecar gives the same answer, and none of its advice harms."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Outcome,
    ProbeKind,
    ProbeResult,
    RequestServed,
    Role,
    ServerOpinion,
    SidecarPaused,
)
from raft_exporter.cluster.observation import LocalFault
from raft_exporter.cluster.override import IGNORE
from raft_exporter.cluster.states import State
from raft_exporter.health import pipeline
from raft_exporter.health.advice.recovery import Remedy
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.checks import BY_NAME, CHECKS
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.observing import local_faults
from raft_exporter.health.problems.consequences import is_part
from raft_exporter.health.verdict.standing import Standing
from tests.cluster.story import Story, examples, probe, refused, status, unreachable
from tests.health.sidecars import Sidecars

ALL = ("n1", "n2", "n3")
AT_RISK = ("n1", True, "quorum_at_risk", "peer_offline n3")
CANT_TELL = (None, None)
busy_or_idle = pytest.mark.parametrize("writes", [True, False], ids=["busy", "idle"])


def alert(sidecars, node, check):
    return next(each for each in sidecars[node].verdict().problems if each.check.name == check)


def rewriting(change):
    """Return a function that changes each observation in a report."""

    def changed(stream):
        changes = (replace(each, seen=each.seen and change(each.seen)) for each in stream.changes)
        return replace(stream, changes=tuple(changes))

    def rewrite(report):
        log = replace(report.observations, streams=tuple(map(changed, report.observations.streams)))
        return replace(report, observations=log)

    return rewrite


@examples(
    "dead, effects",
    {
        "healthy": (set(), ["Writes stop until a new leader is elected.", *["Writes continue."] * 2]),
        "at risk": ({"n3"}, ["The quorum is lost.", "The quorum is lost.", ""]),
    },
)
def test_the_verdict_says_what_the_next_failure_would_do(dead, effects):
    sidecars = Sidecars()
    sidecars.dead = dead
    verdict = sidecars.run(5)["n1"].verdict()
    assert [verdict.if_it_fails(peer) for peer in ALL] == effects
    assert (verdict.suspected_quorum, verdict.suspects_outage) == (verdict.quorum, False)


def test_the_verdict_does_not_rely_on_a_voter_that_an_override_shows_as_offline():
    sidecars = Sidecars()
    sidecars["n1"].override("n3", State.OFFLINE)
    assert sidecars.run(2)["n1"].verdict().if_it_fails("n2") == ""


def test_a_healthy_cluster_releases_each_member():
    sidecars = Sidecars()
    assert sidecars.answers() == {("n1", True)}
    assert {(each.status, each.quorum.failure_tolerance) for each in sidecars.verdicts()} == {("ok", 1)}
    assert all(sidecars.advice(node, peer).safe for node in ALL for peer in ALL)


def test_the_sidecar_beside_a_dead_node_knows_the_leader_and_the_writes():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    assert sidecars.run(20).answers() == {AT_RISK}
    assert [each.role for each in sidecars.view("n3").members] == [Role.LEADER, Role.FOLLOWER, Role.UNKNOWN]
    assert sidecars.released() == {"n3"}


@pytest.mark.slow
@busy_or_idle
def test_a_follower_behind_a_firewall_that_rejects_knows_that_the_cluster_works(writes):
    sidecars = Sidecars(writes=writes)
    sidecars.block("n3")
    for _ in range(50):
        sidecars.run(0.5)
        assert not any(each.quorum.lost for each in sidecars.verdicts())
        assert sidecars.plan("n3").remedy is not Remedy.RECOVER
        assert sidecars.released() <= {"n3"}
    assert {each[:1] + each[2:] for each in sidecars.answers()} == {
        ("n1", "quorum_at_risk", "peer_unreachable n3")
    }
    assert "quorum_lost" not in sidecars["n3"].names(), "nor does it suspect that"
    assert {alert(sidecars, node, "peer_unreachable").title for node in ALL} == {
        "n3 is cut off on the Raft port, in both directions. Requests through n3 may fail."
    }


@examples(
    "check, sidecar, evidence",
    {
        "too few voters": ("voters_missing", SidecarStatus(), []),
        "an expired token": ("token_expiring", SidecarStatus(token_ends_in=0.0), []),
        "a wrong clock": ("clock_differs", SidecarStatus(clocks=dict.fromkeys(ALL, 60.0)), []),
        "a certificate": ("certificate_expiring", SidecarStatus(), [probe("n2", certificate_left=9000.0)]),
    },
)
def test_a_sidecar_that_knows_a_problem_only_from_reports_has_the_same_title(check, sidecar, evidence):
    sidecars = Sidecars()
    for node in ("n1", "n2"):
        sidecars[node].sidecar, sidecars.evidence[node] = sidecar, evidence
        sidecars[node].table.roster.configured = 5 if check == "voters_missing" else None
    sidecars.run(80)
    detected, reported = (alert(sidecars, node, check) for node in ("n1", "n3"))
    assert (reported.title, reported.step) == (detected.title, detected.step)


def test_a_one_way_link_has_one_title_and_its_notification_names_both_ends():
    sidecars = Sidecars(writes=True)
    sidecars.blocked["n2", "n3"] = refused
    sidecars.run(30 + TICKET_WAIT)
    assert len({alert(sidecars, node, "peer_unreachable").title for node in ALL}) == 1
    sent = {(each.key, each.title) for verdict in sidecars.verdicts() for each in verdict.notifications}
    assert sent == {(("peer_unreachable", "n3"), "n2 can't connect to the Raft port of n3.")}


def test_a_sidecar_with_too_few_reports_says_that_it_can_not_tell():
    sidecars = Sidecars(writes=True)
    sidecars.block("n3", reports=True)
    assert sidecars.run(25).answers() == {AT_RISK, CANT_TELL}
    alone = sidecars["n3"].verdict()
    assert (alone.status, alone.alone, alone.quorum.lost, alone.notifications) == ("unknown", True, False, ())
    assert "can't tell" in alone.unknown
    assert sidecars.plan("n3").remedy is Remedy.CLARIFY
    assert sidecars.plan("n3", "n1", "n2").remedy is Remedy.RECOVER, "the operator has said so"
    assert sidecars.released() == {"n3"}


def test_a_minority_that_is_cut_off_together_can_not_tell():
    sidecars = Sidecars(5)
    for node in ("n4", "n5"):
        sidecars.block(node, reports=True)
    for way in (("n4", "n5"), ("n5", "n4")):
        del sidecars.blocked[way]
        sidecars.deaf.remove(way)
    assert sidecars.run(25).answers() == {(*AT_RISK[:3], "peer_offline n4", "peer_offline n5"), CANT_TELL}


def test_the_only_sidecar_still_notifies_but_says_that_it_is_not_confirmed(story):
    story.run(5.0, status(), probe("n1"), probe("n2"), probe("n3"))
    story.run(30.0, status(leader=""), probe("n1"), refused("n2"), refused("n3"))
    (sent,) = story.verdict().notifications
    assert (sent.check.alert, sent.blocks_writes) == ("RaftQuorumLost", None)
    assert "may be blocked" in sent.title
    assert "No other sidecar confirms" in sent.text


def test_a_lost_quorum_is_one_problem_for_all_sidecars():
    sidecars = Sidecars()
    sidecars.dead, sidecars.leader = {"n1", "n2"}, ""
    assert sidecars.run(20).answers() == {(None, False, "quorum_lost")}
    assert {each.has_leader for each in sidecars.verdicts()} == {False}
    assert sidecars.plan("n3").remedy is Remedy.RECOVER
    assert sidecars.released() == {"n1", "n2"}
    shown = {each.check: (each.part_of, each.action.split()[0]) for each in sidecars.view("n3").health.checks}
    assert shown == {"quorum_lost": ("", "Start"), "peer_offline": ("quorum_lost", "Start")}


def test_voters_that_elect_no_leader_agree_on_it():
    sidecars = Sidecars()
    sidecars.leader = ""
    assert sidecars.run(10).answers() == {(None, False, "no_leader")}
    assert sidecars.advice("n1", "n2").reasons == (
        "The cluster has no leader. After an election, this ends by itself. If it lasts, run raft-exporter "
        "doctor.",
    )


def test_a_silent_host_is_lost_only_if_the_operator_says_so():
    sidecars = Sidecars()
    sidecars.dead, sidecars.stopped, sidecars.leader = {"n1", "n2"}, {"n1"}, ""
    assert [each.id for each in sidecars.run(20).plan("n3").unclear] == ["n1"]
    remedies = [sidecars.plan("n3", *lost).remedy for lost in ((), ("n1",), ("n1", "n2"), ALL)]
    assert remedies == [Remedy.START, Remedy.START, Remedy.RECOVER, Remedy.RESTORE]


def test_frozen_voters_get_no_file():
    sidecars = Sidecars()
    sidecars.frozen, sidecars.leader = {"n1", "n2"}, ""
    assert sidecars.run(30)["n3"].state("n1") == "offline"
    assert sidecars.plan("n3").remedy is Remedy.REPAIR


def test_a_server_that_is_sealed_since_its_sidecar_started_is_named_and_not_lost(story):
    sealed = [ProbeResult(peer, ProbeKind.SIDECAR, Outcome.BAD_ANSWER, sealed=True) for peer in ("n2", "n3")]
    story.run(70.0, status(leader=""), probe("n1"), refused("n2"), refused("n3"), *sealed)
    assert story.summaries()[0].startswith("n2 and n3 are sealed.")
    assert story.plan().remedy is Remedy.UNSEAL
    (notified,) = story.verdict().notifications
    assert (notified.check.name, story.verdict().writes) == ("quorum_lost", False)
    assert notified.step.startswith("Unseal ")


@busy_or_idle
@pytest.mark.parametrize("result", [unreachable, refused], ids=["drops", "rejects"])
@pytest.mark.parametrize("size", [3, 5])
def test_it_pages_if_most_servers_can_not_forward_to_the_leader(writes, result, size):
    sidecars = Sidecars(size, writes=writes)
    sidecars.block("n1", result, ways=["in"])
    assert {each.writes for each in sidecars.run(5).verdicts()} == {None}
    assert sidecars.run(25).answers() == {("n1", None, "leader_unresponsive n1")}
    assert alert(sidecars, "n2", "leader_unresponsive").cause.name == "port_of_leader"
    assert sidecars.released() <= {"n1"}
    assert not sidecars.advice("n2", "n1").urgent


@pytest.mark.parametrize("result", [unreachable, refused], ids=["drops", "rejects"])
@pytest.mark.parametrize("size", [3, 5])
def test_a_cut_off_leader_whose_reports_return_before_its_probes_has_no_closed_port(result, size):
    """All nodes of a Vault can name the old leader until the next one is active."""
    sidecars = Sidecars(size)
    sidecars.block("n1", result, reports=True)
    sidecars._follows, sidecars.heartbeat_age = lambda _: True, None
    sidecars.run(30).deaf = set()
    for _ in range(4):
        assert not any("leader_unresponsive n1" in each for each in sidecars.run(0.5).answers())


def test_a_leader_that_refuses_its_followers_keeps_its_quorum_while_they_follow_it():
    sidecars = Sidecars(5)
    sidecars.dead = {"n3", "n4"}
    sidecars.block("n1", ways=["in"], reports=True)
    for age in (None, None, None, None, 0.1, 0.1):
        sidecars.heartbeat_age = age
        assert not any(each.quorum.lost for each in sidecars.run(0.5).verdicts())
    sidecars.leader = ""
    assert sidecars.run(10)["n2"].verdict().quorum.lost


def test_a_firewall_that_also_stops_the_sidecar_of_the_leader_is_no_stalled_leader():
    sidecars = Sidecars()
    sidecars.block("n1", unreachable, ways=["in"])
    sidecars.blocked["n1", "n1"] = unreachable
    sidecars._follows = lambda _: True
    assert sidecars.run(30).answers() == {("n1", None, "leader_unresponsive n1")}


def test_one_follower_that_can_not_forward_is_a_ticket():
    sidecars = Sidecars()
    sidecars.blocked["n3", "n1"] = unreachable
    assert sidecars.run(30).answers() == {("n1", True, "peer_unreachable n1")}
    sidecars.stopped = {"n2"}
    assert sidecars.run(10).answers() == {("n1", True, "peer_unreachable n1")}, "n2 last reached the leader"


@pytest.mark.parametrize("result", [unreachable, refused], ids=["drops", "rejects"])
@pytest.mark.parametrize("size", [3, 5])
def test_a_follower_that_can_open_no_connection_calls_no_other_member_down(result, size):
    sidecars = Sidecars(size)
    sidecars.block("n2", result, ways=["out"], reports=True)
    pages = ("quorum_at_risk",) if size == 3 else ()
    assert {answer[2:] for answer in sidecars.run(40).answers()} == {(*pages, "peer_unreachable n2"), ()}
    assert sidecars["n2"].verdict().status == "unknown", "it gets no reports"
    assert size == 5 or sidecars.released() <= {"n2"}


def test_a_member_that_died_before_such_a_firewall_stays_down():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(5).block("n2", ways=["out"], reports=True)
    assert ("peer_offline", "n3") in {each.key for each in sidecars.run(30)["n2"].verdict().problems}


def test_requests_that_fail_at_most_servers_page_beside_failed_gossip():
    sidecars = Sidecars()
    failing = ServerOpinion(cannot_forward=True, requests_fail=True)
    sidecars.evidence |= {"n2": [replace(failing, failed_in_gossip=("n1",))], "n3": [failing]}
    assert sidecars.run(27).answers() == {("n1", False, "leader_unresponsive n1")}


@pytest.mark.parametrize(("api_answers", "writes"), [(True, True), (False, None)])
def test_a_new_leader_whose_api_is_silent_proves_no_writes(api_answers, writes):
    sidecars = Sidecars()
    sidecars.frozen, sidecars.leader = {"n1"}, "n2"
    sidecars.status["n2"] = {} if api_answers else None
    sidecars["n2"].table.inputs.up["node"] = api_answers
    assert {each.writes for each in sidecars.run(12).verdicts()} == {writes}


def test_sidecars_that_could_never_connect_prove_nothing_about_forwarding(story):
    story.run(70.0, status(), probe("n1"), unreachable("n2"), probe("n3"))
    assert "leader_unresponsive n2" not in story.names()


@pytest.mark.parametrize("result", [unreachable, refused], ids=["drops", "rejects"])
def test_the_leader_is_not_restarted_while_a_firewall_separates_its_followers(result):
    sidecars = Sidecars()
    sidecars.blocked = {("n2", "n3"): result, ("n3", "n2"): result}
    assert "n1" not in sidecars.run(4).released()
    assert sidecars.run(25).answers() == {("n1", True, "quorum_at_risk", "peer_unreachable n3")}


def test_a_restart_needs_the_report_of_a_voter_that_remains():
    sidecars = Sidecars().never_heard(deaf={(node, other) for node in ALL for other in ALL})
    assert "no report" in sidecars.run(10).advice("n1", "n1").reasons[0]
    assert sidecars.advice("n2", "n1").safe


@pytest.mark.parametrize("api_down", [True, False], ids=["its API is blocked", "it serves no requests"])
def test_an_unresponsive_leader_is_not_released_if_the_quorum_needs_it(api_down):
    sidecars = Sidecars(writes=True)
    sidecars.dead = {"n3"}
    sidecars["n1"].table.inputs.up["node"] = not api_down
    sidecars.evidence["n1"] = [RequestServed(served=False, waiting=20.0)]
    assert {each.writes for each in sidecars.run(20).verdicts()} == {None if api_down else False}
    assert "n1" not in sidecars.released()
    sidecars.dead = set()
    assert sidecars.run(10).advice("n2", "n1").safe
    assert bool(sidecars.advice("n2", "n1").urgent) is not api_down


def test_a_member_that_installs_a_snapshot_is_not_restarted():
    sidecars = Sidecars(writes=True)
    sidecars.dead = {"n3"}
    sidecars.run(10).dead = set()
    sidecars.blocked["n1", "n3"] = lambda peer: probe(peer, last_log_index=10)
    sidecars.evidence["n3"] = [status(leader="n1", installing_snapshot=True)]
    assert "snapshot" in sidecars.run(10).advice("n2", "n3").reasons[0]
    assert sidecars.released() == set()


@busy_or_idle
def test_full_disks_are_no_lost_quorum_while_their_logs_keep_up(writes):
    sidecars = Sidecars(writes=writes)
    sidecars["n2"].sidecar = sidecars["n3"].sidecar = SidecarStatus(free_disk=0)
    expected = ("n1", writes or None, "quorum_at_risk", "disk_full n2", "disk_full n3")
    assert sidecars.run(25).answers() == {expected}


@pytest.mark.parametrize(("dead", "writes"), [(set(), True), ({"n2"}, None)])
def test_an_idle_cluster_counts_as_writable_only_if_most_voters_can_store_an_entry(dead, writes):
    sidecars = Sidecars().configure("n3", free_disk=0)
    sidecars.dead = dead
    assert {each.writes for each in sidecars.run(8).verdicts()} == {writes}


def test_full_disks_lose_the_quorum_when_their_logs_fall_behind():
    sidecars = Sidecars()
    sidecars["n2"].sidecar = sidecars["n3"].sidecar = SidecarStatus(free_disk=0)
    sidecars.run(10).logs["n1"] = 20
    assert {each.writes for each in sidecars.run(20).verdicts()} == {False}


def test_a_voter_that_stores_entries_is_not_lost_although_it_refuses_all_sidecars():
    sidecars = Sidecars(writes=True)
    sidecars.block("n3", ways=["in"])
    sidecars._follows = lambda _: True
    assert sidecars.run(25).answers() == {("n1", True, "peer_unreachable n3")}


@pytest.mark.parametrize("mute", ["override", "configuration"])
def test_muting_hides_the_notification_but_not_that_writes_are_blocked(mute):
    sidecars = Sidecars()
    sidecars.evidence["n1"] = [RequestServed(served=False, waiting=20.0)]
    if mute == "override":
        sidecars["n2"].override("n1", IGNORE)
    else:
        sidecars.configure(disabled=frozenset({"leader_unresponsive"}))
    assert sidecars.run(15).answers() == {("n1", False)}
    assert {each.status for each in sidecars.verdicts()} == {"critical"}
    sidecars["n1"].table.inputs.up["node"] = False
    assert {each.status for each in sidecars.run(2).verdicts()} == {"unknown"}


def test_a_leader_that_commits_nothing_pages_but_is_not_restarted_first():
    sidecars = Sidecars()
    sidecars.evidence["n1"] = [status(Role.LEADER, "n1", None, commit_index=9)]
    sidecars._observed = lambda node, usual=sidecars._observed: list(usual(node))[node == "n1" :]
    assert sidecars.run(65).answers() == {("n1", False, "leader_unresponsive n1")}
    assert not sidecars.advice("n2", "n1").urgent
    assert not sidecars.advice("n1", "n2").safe


@examples(
    "muted, pages",
    {"the lost voter": ("n3", False), "another voter": ("n2", True)},
)
def test_an_override_at_one_sidecar_excuses_only_its_own_member(muted, pages):
    sidecars = Sidecars()
    sidecars["n2"].override(muted, IGNORE)
    sidecars.dead = {"n3"}
    assert {"quorum_at_risk" in each for each in sidecars.run(20).answers()} == {pages}


@pytest.mark.slow
def test_an_override_of_another_member_does_not_hide_a_voter_in_a_snapshot_loop():
    sidecars = Sidecars(writes=True)
    sidecars["n2"].override("n2", IGNORE)
    sidecars.blocked["n1", "n3"] = lambda peer: probe(peer, last_log_index=10)
    sidecars.evidence["n3"] = [status(leader="n1", installing_snapshot=True)]
    assert all("quorum_at_risk" in each for each in sidecars.run(100).answers())


@pytest.mark.parametrize("node", ["n1", "n2"])
def test_a_check_is_not_shown_if_it_is_turned_off_at_the_sidecar_that_sees_the_fault(node):
    sidecars = Sidecars()
    sidecars["n1"].sidecar = SidecarStatus(reload_failed=True)
    sidecars[node].sidecar = replace(
        sidecars[node].sidecar, disabled=frozenset({"reload_failed", "disk_full"})
    )
    shown = {each for each in ALL if sidecars.run(1)[each].agreed()}
    assert shown == (set() if node == "n1" else set(ALL))
    assert "disk_full" not in {check for spot in sidecars.view(node).health.blind for check in spot.checks}


def test_a_sidecar_that_lacks_the_source_of_a_check_does_not_hide_its_problem():
    sidecars = Sidecars()
    sidecars["n1"].table.roster.configured = 5
    assert sidecars.run(65).answers() == {("n1", True, "voters_missing")}


def test_a_check_that_raises_an_exception_cant_tell_and_the_others_go_on(monkeypatch):
    broken = replace(BY_NAME["clock_differs"], condition=lambda _: 1 / 0)
    monkeypatch.setattr(
        local_faults, "CHECKS", [broken if each.name == broken.name else each for each in CHECKS]
    )
    sidecars = Sidecars()
    assert {(each.status, "clock_differs" in each.unknown) for each in sidecars.verdicts()} == {
        ("unknown", True)
    }
    assert ("internal_error", ("clock_differs",)) in {
        (each.name, each.checks) for each in sidecars.view("n1").health.blind
    }
    assert sidecars.released() == set(ALL), "the upgrade with the correction must be possible"
    sidecars.dead = {"n3"}
    assert sidecars.run(20).answers() == {AT_RISK}


def test_an_exception_before_the_checks_stops_all_of_them(monkeypatch):
    sidecars = Sidecars()
    with monkeypatch.context() as patch:
        patch.setattr(pipeline.Trends, "update", lambda *_: 1 / 0)
        assert {each.status for each in sidecars.run(1).verdicts()} == {"unknown"}
        assert sidecars.released() == set()
    assert {each.status for each in sidecars.run(1).verdicts()} == {"ok"}


def test_a_late_report_does_not_end_its_problem_at_once():
    sidecars = Sidecars()
    sidecars["n1"].sidecar = SidecarStatus(reload_failed=True)
    sidecars.run(2).stopped = {"n1"}
    assert sidecars.run(3)["n2"].agreed() == {"reload_failed n1"}
    assert sidecars.run(2)["n2"].agreed() == set()


def test_all_sidecars_record_the_same_problems():
    sidecars = Sidecars()
    sidecars.block("n3")
    sidecars.run(25).blocked.clear()
    sidecars.run(30)
    for node in ALL:
        began = [each.key for raised, _ in sidecars.events[node] for each in raised]
        assert sorted(began) == [("peer_unreachable", "n3"), ("quorum_at_risk", "")]


def test_checks_of_a_later_version_and_unknown_members_are_ignored():
    faults = frozenset({LocalFault("new", "", "", 0.0), LocalFault("disk_full", "n9", "", 0.0)})
    sidecars = Sidecars()
    sidecars.rewrite = rewriting(lambda seen: replace(seen, faults=faults))
    assert sidecars.restart("n2").run(5).answers() == {("n1", True)}
    assert {each.standing for each in sidecars["n2"].verdict().voters.values()} == {Standing.COUNTS}


@examples(
    "part, whole, expected",
    {
        "the same member": (("disk_full_soon", "n1"), ("disk_full", "n1"), True),
        "another member": (("disk_full_soon", "n2"), ("disk_full", "n1"), False),
        "any member if writes stop": (("follower_lagging", "n2"), ("leader_stalled", "n1"), True),
        "another kind": (("disk_full", "n1"), ("quorum_lost", ""), False),
    },
)
def test_a_problem_is_a_part_of_another_one(part, whole, expected):
    assert is_part(part, whole) is expected


def test_a_leader_that_has_failed_in_gossip_pages():
    sidecars = Sidecars()
    for node in ("n2", "n3"):
        sidecars.evidence[node] = [ServerOpinion(failed_in_gossip=("n1",))]
        assert sidecars.run(15).answers() == {("n1", None, "leader_unresponsive n1")}


def test_evidence_from_before_a_pause_of_the_sidecar_releases_no_member():
    sidecars = Sidecars()
    assert sidecars.advice("n3", "n2").safe
    sidecars["n3"].take(SidecarPaused())
    assert "was paused" in sidecars.advice("n3", "n2").reasons[0]
    assert sidecars.run(3).advice("n3", "n2").safe


def test_the_end_of_an_isolation_releases_no_member_before_new_probes():
    sidecars = Sidecars()
    sidecars.block("n3", unreachable, reports=True)
    assert sidecars.run(10)["n3"].table.isolated
    sidecars.blocked, sidecars.deaf = {}, set()
    assert not sidecars.run(0.5)["n3"].table.isolated
    assert "cut off" in sidecars.advice("n3", "n1").reasons[0]
    assert "n3 has dropped out" in sidecars.run(10).advice("n3", "n1").reasons[0]
    assert sidecars.run(25).advice("n3", "n1").safe


def test_a_voter_that_is_just_back_keeps_the_quorum_of_a_leader():
    sidecars = Sidecars()
    sidecars.dead = {"n2"}
    sidecars.run(5).dead = set()
    sidecars.run(1).dead = {"n3"}
    for _ in range(10):
        assert not any(each.quorum.lost for each in sidecars.run(0.5).verdicts())


def test_a_sidecar_that_has_just_started_releases_no_member():
    sidecars = Sidecars()
    sidecars["n1"].table.started_at = sidecars.now
    assert "just started" in sidecars.advice("n1", "n2").reasons[0]
    assert sidecars.run(2).advice("n1", "n2").safe


def test_a_sidecar_that_was_paused_vouches_for_no_voter():
    sidecars = Sidecars().never_heard(stopped={"n3"})
    sidecars.run(5).evidence["n1"] = [SidecarPaused()]
    assert not sidecars.run(1).advice("n2", "n2").safe
    sidecars.evidence["n1"] = []
    assert sidecars.run(4).advice("n2", "n2").safe


def test_a_sidecar_without_reports_is_not_alone_once_its_node_has_a_leader():
    story, probes = Story(), [probe(peer) for peer in ("n1", "n2", "n3")]
    story.run(15, status(Role.CANDIDATE, "", None), *probes)
    assert story.verdict().alone
    story.run(15.25, status(), *probes)
    assert (story.verdict().alone, story.verdict().leader) == (False, "n2")


def test_the_leader_is_not_released_while_the_other_sidecars_know_nothing_about_each_other():
    sidecars = Sidecars()
    sidecars.blocked = dict.fromkeys((("n2", "n3"), ("n3", "n2")), lambda _: ServerOpinion())
    sidecars._follows = lambda _: True
    sidecars.never_heard(deaf=sidecars.blocked)
    assert "whether n2 and n3 reach each other" in sidecars.advice("n1", "n1").reasons[0]
    assert sidecars.advice("n1", "n2").safe
