"""What one sidecar observes reaches the notification, and a cause needs a sign."""

from functools import partial

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Assessment,
    Configuration,
    NodeStatus,
    Outcome,
    ProbeKind,
    Report,
    ReportedLog,
    ReportedRoster,
    Role,
    Server,
    ServerOpinion,
    Sign,
    Suffrage,
)
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.checks.causes import REPLACED
from raft_exporter.health.history.disk_space import DiskHistory
from raft_exporter.health.inputs.certificates import Certificate
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.signs import MEANINGS
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.observing.voter_input import VoterInput
from raft_exporter.views.cluster_view import member_view
from tests.cluster.story import (
    FIVE,
    N1,
    N2,
    N3,
    Story,
    examples,
    leading,
    probe,
    refused,
    status,
    unanswered,
    unreachable,
)
from tests.health.probing import alerts, raised
from tests.health.sidecars import Sidecars

DAY, GIB = 86_400.0, 2**30
VAULT = profile_of("vault")
GOOD = Certificate(0.0, 365 * DAY, "old CA", frozenset({"server.dc1.consul", "localhost"}))
unresolved = partial(probe, outcome=Outcome.LOCAL_ERROR, sign=Sign.UNRESOLVED)


def causes(story):
    return {
        problem.check.name: problem.cause and problem.cause.name
        for problem in story.verdict().problems
        if problem.notifies
    }


def agreed(sidecars):
    first, *others = (
        causes(story) for node, story in sidecars.stories.items() if node not in sidecars.stopped
    )
    assert all(other == first for other in others)
    return first


@pytest.mark.parametrize("sign", MEANINGS)
@pytest.mark.parametrize("fault", ["dead", "not_following"])
def test_all_sidecars_name_the_cause_that_only_one_observes(sign, fault):
    sidecars = Sidecars()
    setattr(sidecars, fault, {"n3"})
    sidecars["n3"].sidecar = SidecarStatus(api_sign=sign)
    assert agreed(sidecars.run(50))["quorum_at_risk"] == sign


@pytest.mark.slow
@examples(
    "renewed, profile, cause",
    {
        "lost name": (replace(GOOD, dns_names=frozenset({"localhost"})), "consul", "certificate_lacks_name"),
        "new issuer": (replace(GOOD, issuer="new CA"), "consul", "other_ca"),
        "one more name": (replace(GOOD, dns_names=GOOD.dns_names | {"x"}), "consul", "not_following"),
        "Raft has its own certificates": (replace(GOOD, issuer="new CA"), "vault", "not_following"),
    },
)
def test_a_certificate_is_compared_with_the_last_one_that_worked(renewed, profile, cause):
    sidecars = Sidecars()
    sidecars["n3"].sidecar = SidecarStatus(api_certificate=GOOD, profile=profile_of(profile))
    sidecars.run(1).not_following = {"n3"}
    sidecars["n3"].sidecar = replace(sidecars["n3"].sidecar, api_certificate=renewed)
    assert agreed(sidecars.run(50))["quorum_at_risk"] == cause
    sidecars.not_following = set()
    sidecars.run(10).not_following = {"n3"}
    assert agreed(sidecars.run(50))["quorum_at_risk"] == "not_following"


@pytest.mark.parametrize(
    ("restarts", "is_healthy", "pages"), [(True, False, True), (True, True, False), (False, False, False)]
)
def test_a_voter_that_returns_with_a_bad_certificate_stays_missing_while_nothing_sees_it(
    restarts, is_healthy, pages
):
    story, others = Story(), (leading(), probe("n1"), probe("n2"))
    story.run(5, *others, *[refused("n3")] * restarts)
    blind = Report("n3", (), assessment=Assessment(signs=(("n3", Sign.OTHER_CA),)))
    opinion = ServerOpinion(autopilot=(("n3", True),) * is_healthy)
    story.run(65, *others, probe("n3", Outcome.BAD_ANSWER), blind, opinion)
    assert ("quorum_at_risk" in story.names()) is pages


@pytest.mark.parametrize(("role", "is_missing"), [(Role.CANDIDATE, True), (Role.FOLLOWER, False)])
def test_without_the_api_the_role_in_the_telemetry_shows_that_a_voter_has_no_leader(role, is_missing):
    sidecars = Sidecars()
    sidecars["n3"].sidecar = SidecarStatus(api_sign=Sign.OTHER_CA)
    sidecars.status["n3"], sidecars.evidence["n3"] = None, [NodeStatus(role=role, heartbeats=False)]
    assert agreed(sidecars.run(55)).get("quorum_at_risk") == ("other_ca" if is_missing else None)
    assert {verdict.quorum.failure_tolerance == 0 for verdict in sidecars.verdicts()} == {is_missing}


@pytest.mark.parametrize(("silence", "is_leaderless"), [(4, True), (6, False)])
def test_a_silent_candidate_has_no_leader_until_its_next_election_is_overdue(silence, is_leaderless):
    story = Story()
    story.run(5, NodeStatus(role=Role.CANDIDATE, heartbeats=False))
    story.run(5 + silence)
    assert VoterInput.of(story.table, story.now).is_leaderless is is_leaderless


def test_a_voter_that_returns_with_a_bad_certificate_and_no_leader_is_not_catching_up():
    sidecars = Sidecars(writes=True)
    sidecars.dead = {"n3"}
    sidecars.run(2).dead, sidecars.not_following = set(), {"n3"}
    sidecars["n3"].sidecar = SidecarStatus(api_sign=Sign.OTHER_CA)
    sidecars.status["n3"], sidecars.evidence["n3"] = None, [NodeStatus(role=Role.CANDIDATE, heartbeats=False)]
    assert agreed(sidecars.run(65))["quorum_at_risk"] == "other_ca"
    for story in sidecars.stories.values():
        assert list(story.series) == [("quorum_at_risk", "")]


def test_a_name_that_does_not_resolve_is_named_with_the_host_that_asked():
    sidecars = Sidecars()
    sidecars.blocked = {("n2", "n1"): unresolved}
    assert agreed(sidecars.run(25)) == {}
    assert agreed(sidecars.run(50)) == {"peer_unreachable": "unresolved"}
    assert {verdict.problems[0].text for verdict in sidecars.verdicts()} == {
        "10.0.0.1 does not resolve on n2. Writes still work."
    }
    sidecars.blocked = {}
    assert sidecars.run(5).statuses() == {"ok"}


@examples(
    "node, sign, expected",
    {
        "leader": ("n1", Sign.NO_NEW_CONNECTIONS, {"leader_unresponsive": "no_new_connections"}),
        "follower": ("n2", Sign.NO_NEW_CONNECTIONS, {"peer_unreachable": "no_new_connections"}),
        "expired leader": (
            "n1",
            Sign.EXPIRED,
            {"leader_unresponsive": "api_expired", "certificate_expiring": "api_expired"},
        ),
        "expired follower": ("n2", Sign.EXPIRED, {"certificate_expiring": "api_expired"}),
        "only the sidecar may lack the CA": ("n1", Sign.OTHER_CA, {"source_down": "other_ca"}),
    },
)
def test_new_connections_that_fail_are_reported_while_the_old_ones_work(node, sign, expected):
    sidecars = Sidecars()
    for name, story in sidecars.stories.items():
        story.sidecar = SidecarStatus(profile=VAULT, api_sign=sign if name == node else None)
    assert agreed(sidecars.run(65)) == expected
    assert False not in {verdict.writes for verdict in sidecars.verdicts()}


def test_the_page_for_a_server_that_has_exited_names_its_full_disk():
    sidecars = Sidecars()
    sidecars["n3"].sidecar, sidecars.dead = SidecarStatus(free_disk=0), {"n3"}
    assert agreed(sidecars.run(20))["quorum_at_risk"] == "full_disk"


@pytest.mark.slow
@pytest.mark.parametrize("effect", ["dead", "without_entries"])
def test_a_full_disk_of_one_of_five_voters_is_one_ticket(effect):
    sidecars = Sidecars(5, writes=True)
    sidecars["n3"].sidecar = SidecarStatus(free_disk=0)
    setattr(sidecars, effect, {"n3"})
    assert len(raised(sidecars.run(50 + TICKET_WAIT))) == 2
    assert alerts(sidecars) == {("disk_full", "n3")}


def test_an_expired_certificate_of_the_leader_is_one_page():
    sidecars = Sidecars()
    sidecars["n1"].sidecar = SidecarStatus(profile=VAULT, api_sign=Sign.EXPIRED)
    assert causes(sidecars.run(65)["n1"]).keys() == {"leader_unresponsive", "certificate_expiring"}
    assert alerts(sidecars) == {("leader_unresponsive", "n1")}


def test_a_raft_port_that_ignores_its_own_host_accepts_no_new_connections():
    story = Story()
    story.run(5, leading(), probe("n1"), probe("n2"), probe("n3"))
    for waiting in range(1, 55):
        own = replace(unanswered("n1"), kind=ProbeKind.TLS, waiting=waiting)
        story.run(story.now + 1, leading(), own, probe("n2"), probe("n3"))
    assert causes(story) == {"leader_unresponsive": "no_new_connections"}


def test_a_raft_port_that_waits_for_a_lost_handshake_is_no_second_problem():
    story = Story()
    story.run(5, status(), probe("n1"), probe("n2"), probe("n3"))
    for waiting in range(1, 55):
        own = replace(unanswered("n1"), kind=ProbeKind.TLS, waiting=waiting)
        others = (probe(peer, last_log_index=10 + waiting) for peer in ("n2", "n3"))
        story.run(story.now + 1, status(), own, *others)
    assert set(story.names()) == {"quorum_at_risk", "replication_stalled n1"}


@pytest.mark.parametrize(
    ("lifetime", "left", "warns"),
    [
        (365 * DAY, 15 * DAY, False),
        (365 * DAY, 13 * DAY, True),
        (DAY, 0.1 * DAY, False),
        (DAY, 0.04 * DAY, True),
    ],
)
def test_the_api_certificate_warns_before_it_expires(lifetime, left, warns):
    sidecars = Sidecars()
    sidecars["n3"].sidecar = SidecarStatus(
        api_certificate=Certificate(0.0, lifetime), unix_time=lifetime - left
    )
    assert agreed(sidecars.run(65)) == ({"certificate_expiring": None} if warns else {})
    sidecars["n3"].sidecar = SidecarStatus(api_certificate=GOOD)
    assert agreed(sidecars.run(5)) == {}


def test_a_dead_member_is_not_blamed_on_the_certificate_that_it_once_had():
    story = Story()
    story.run(5, leading(), probe("n1"), probe("n2"), probe("n3", certificate_left=10.0))
    story.run(90, leading(), probe("n1"), probe("n2"), refused("n3"))
    assert set(causes(story).values()) == {"refused"}


@pytest.mark.parametrize(
    ("suffrage", "cause"), [(Suffrage.VOTER, "replaced"), (Suffrage.NONVOTER, "host_silent")]
)
def test_a_dead_voter_may_have_been_replaced_if_a_voter_has_joined_since(suffrage, cause):
    story, working = Story(), (leading(), probe("n1"), probe("n2"), probe("n4"))
    story.run(5, *working, probe("n3"))
    story.run(40, *working, unreachable("n3"))
    story.take(Configuration((N1, N2, N3, replace(FIVE[3], suffrage=suffrage)), 2))
    story.run(55, *working, unreachable("n3"))
    assert causes(story) == {"quorum_at_risk": cause, "peer_offline": cause}
    restarted = Story()
    restarted.table.restore(story.table.remember(story.now), 1.0, 0.0)
    assert restarted.table.members["n3"].is_replaced is (cause == "replaced")
    story.run(65, *working, probe("n3"))
    story.run(100, *working, unreachable("n3"))
    assert causes(story)["peer_offline"] == "host_silent"


@pytest.mark.parametrize(
    ("system", "peer", "command"),
    [
        ("vault", "a1", "vault operator raft remove-peer a1"),
        ("openbao", "a; {b}", "bao operator raft remove-peer 'a; {b}'"),
        ("consul", "a1", "consul operator raft remove-peer -id=a1"),
        ("consul", "h:1", "consul operator raft remove-peer -address=h:1"),
        ("nomad", "a1", "nomad operator raft remove-peer -peer-id=a1"),
    ],
)
def test_the_command_that_removes_a_member_can_be_pasted(system, peer, command):
    about = TemplateContext(["n3", "n4"], profile=profile_of(system), server=Server(peer, "h:1"))
    assert f"n3 is gone for good. If so, run {command} on" in about.step(REPLACED.step)


def returns(story, seconds, *, ahead, log):
    """n3 is back. The leader is ``ahead`` by so many entries. Return the causes of the page."""
    seen = []
    for second in range(seconds):
        index = {"last_log_index": ahead + second}
        n3 = probe("n3", last_log_index=log(second))
        node = leading(snapshot_index=1, commit_index=ahead + second, **index)
        story.run(story.now + 1, node, probe("n1", **index), probe("n2", **index), n3)
        seen.append(causes(story).get("quorum_at_risk"))
    return list(dict.fromkeys(seen))


def after_a_crash():
    story = Story()
    returns(story, 5, ahead=10, log=lambda second: 10 + second)
    story.run(
        30,
        leading(last_log_index=400, commit_index=400),
        probe("n1", last_log_index=400),
        probe("n2", last_log_index=400),
        refused("n3"),
    )
    return story


def test_a_page_lasts_until_the_member_has_caught_up():
    story = after_a_crash()
    assert returns(story, 50, ahead=99_000, log=lambda second: 14 if second < 40 else 99_000 + second) == [
        "snapshot",
        None,
    ]
    page = story.series["quorum_at_risk", ""]
    assert page.has_ended
    assert page.problem.title.endswith("n3 is probably installing a snapshot.")


@pytest.mark.slow
@examples(
    "ahead, log, in_turn",
    {
        "a hung disk": (500, lambda _: 14, ["behind"]),
        "a hung disk in a busy cluster": (99_000, lambda _: 14, ["snapshot", "behind"]),
        "a slow disk": (500, lambda second: 14 + second // 15, ["behind"]),
        "one snapshot after the other": (
            5000,
            lambda second: 14 + 100 * (second // 15),
            ["behind", "snapshot", "snapshot_loop"],
        ),
    },
)
def test_a_snapshot_loop_needs_a_completed_transfer(ahead, log, in_turn):
    assert returns(after_a_crash(), 100, ahead=ahead, log=log) == in_turn


@pytest.mark.slow
@pytest.mark.parametrize(("ahead", "is_safe"), [(500, True), (99_000, False)])
def test_a_member_without_a_sign_of_a_snapshot_may_restart_after_its_time_to_catch_up(ahead, is_safe):
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(5).logs |= {"n1": ahead, "n2": ahead}
    sidecars.evidence["n1"] = [leading(last_log_index=ahead, commit_index=ahead, snapshot_index=1)]
    sidecars.run(5).dead = set()
    assert not sidecars.run(40).advice("n1", "n3").safe
    assert sidecars.run(45).advice("n1", "n3").safe is is_safe


def test_a_new_cause_replaces_the_earlier_one_at_each_sidecar():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(20)["n3"].sidecar = SidecarStatus(api_sign=Sign.REMOVED)
    assert set(agreed(sidecars.run(3)).values()) == {"removed"}


def test_no_page_says_that_two_of_three_are_down_and_one_more_may_fail():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(60).dead, sidecars.leader = {"n2", "n3"}, ""
    for _ in range(20):
        for story in sidecars.run(0.5).stories.values():
            assert "n3 is down" in story.series["quorum_at_risk", ""].problem.title


@examples(
    "used, warns",
    {
        "one file": (lambda minute: 0.8 * (minute > 20), False),
        "a copy of three minutes": (lambda minute: min(max(minute - 20, 0), 3), False),
        "files that come and go": (lambda minute: 2 * (minute % 7 < 2), False),
        "a step every quarter of an hour": (lambda minute: minute // 15, True),
        "growth after a quiet hour": (lambda minute: 0.1 * max(minute - 60, 0), True),
    },
)
def test_only_steady_growth_predicts_a_full_disk(used, warns):
    disk = DiskHistory()
    problems = [disk.problem(int((9 - used(minute)) * GIB), 60.0 * minute) for minute in range(71)]
    assert (any(problems), bool(problems[-1])) == (warns, warns)


def test_a_member_that_moved_is_not_said_to_be_behind():
    story = after_a_crash()
    story.take(ServerOpinion(moved=(("n3", "10.0.0.9:7000"),)))
    assert returns(story, 30, ahead=500, log=lambda _: 14) == ["moved"]


def test_the_removal_of_a_replaced_member_ends_its_alerts_at_a_new_sidecar_too():
    story, working = Story(*FIVE[:4]), (leading(), probe("n1"), probe("n2"), probe("n4"))
    report = Report("n2", (), assessment=Assessment(signs=(("n3", Sign.REPLACED),)), roster=ReportedRoster(3))
    story.run(70, *working, unreachable("n3"), report)
    story.take(Configuration((N1, N2, FIVE[3]), 2))
    story.run(80, *working)
    assert causes(story) == {}


def test_a_running_member_that_no_source_reports_has_no_log_index():
    story = Story()
    own = Report("n3", (), log=ReportedLog(10, 0.0))
    story.run(5, leading(), probe("n3", Outcome.BAD_ANSWER), own)
    assert member_view(story.table, "n3", "n3", story.now, 0.0).last_log_index == 10
    story.run(45, leading(), probe("n3", Outcome.BAD_ANSWER))
    assert member_view(story.table, "n3", "n3", story.now, 0.0).last_log_index is None


@pytest.mark.parametrize("is_reached", [True, False])
def test_a_voter_that_nothing_sees_is_missing_if_the_leader_gets_no_statistics_from_it(is_reached):
    story = Story()
    opinion = ServerOpinion(autopilot=(("n3", True),), unreached=() if is_reached else ("n3",))
    story.run(70, leading(), probe("n1"), probe("n2"), probe("n3", Outcome.BAD_ANSWER), opinion)
    assert ("quorum_at_risk" in story.names()) is not is_reached
    if is_reached:
        (ticket,) = story.verdict().problems
        assert ticket.text == "The state of n3 is unknown. Writes still work."


@pytest.mark.parametrize(("of_raft", "of_api"), [(5 * 3600, 12 * 86400), (12 * 86400, 5 * 3600)])
def test_of_two_certificates_the_ticket_names_the_one_that_expires_first(of_raft, of_api):
    story, year = Story(), 365 * 86400.0
    story.sidecar = SidecarStatus(api_certificate=Certificate(0.0, year), unix_time=year - of_api)
    own = probe("n1", certificate_left=of_raft, certificate_lifetime=year)
    story.run(65, leading(), own, probe("n2"), probe("n3"), every=1)
    (summary,) = story.summaries()
    assert summary.endswith("It expires in 5 hours.")


def test_a_log_that_grows_by_less_than_a_batch_at_a_time_is_no_snapshot_loop():
    causes_in_turn = returns(after_a_crash(), 100, ahead=5000, log=lambda second: 14 + 60 * (second // 15))
    assert causes_in_turn == ["behind"]
