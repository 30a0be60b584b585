"""The first step follows from the cause. n1 is the node of this sidecar."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration as Members
from raft_exporter.cluster.evidence import (
    LeaderHeard,
    NodeIdentity,
    Outcome,
    RequestServed,
    Role,
    ServerOpinion,
    Sign,
    StatusLost,
    Suffrage,
    Timed,
    Timer,
)
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from tests.cluster.story import (
    FIVE,
    N1,
    N2,
    N3,
    Story,
    examples,
    greeted,
    names_all,
    probe,
    reaches,
    refused,
    report,
    status,
    unanswered,
    unreachable,
)
from tests.health.checks.stories import ALL, TWO, advice, causes, healthy, leading
from tests.health.sidecars import Sidecars
from tests.health.texts.notifications import all_causes

CLOSES = probe("n3", Outcome.BAD_ANSWER)
EXPIRED = probe("n3", Outcome.BAD_ANSWER, sign=Sign.EXPIRED)


def test_the_causes_of_a_check_have_different_names_and_complete_texts():
    about = TemplateContext(["n3"], profile=profile_of("vault"))
    for check in CHECKS:
        assert len({each.name for each in check.causes}) == len(check.causes)
        for each in check.causes:
            assert check.step_for(each, about).endswith(".")
            assert "{" not in check.step_for(each, about) + about.text((each or check).summary)


@pytest.mark.parametrize("system", ["consul", "nomad", "rqlite", ""])
def test_a_system_without_a_seal_is_never_unsealed(system):
    about = TemplateContext(["n3"], profile=profile_of(system))
    texts = (each for pair in all_causes() for each in pair if hasattr(each, "step"))
    steps = [(each.name, about.step(each.step)) for each in texts]
    causes_with_a_seal = {"sealed", "not_active"}
    assert {name for name, step in steps if "unseal" in step.lower()} == causes_with_a_seal


@examples(
    "system, evidence, cause",
    {
        "refused": ("consul", [refused("n3")], "refused"),
        "refused on Vault": ("vault", [refused("n3")], "refused"),
        "sealed": ("vault", [refused("n3"), report("n3", sealed=True)], "sealed"),
        "perhaps sealed": ("vault", [greeted("n3", Outcome.BAD_ANSWER)], None),
        "silent host": ("", [unreachable("n3")], "host_silent"),
        "frozen": ("", [unanswered("n3")], "frozen"),
        "a proxy": ("nomad", [CLOSES], "proxy"),
        "another node": ("", [probe("n3", Outcome.BAD_ANSWER, other_id="x")], "stranger"),
        "an expired certificate": ("nomad", [EXPIRED], "expired"),
    },
)
def test_an_offline_voter_has_a_cause(system, evidence, cause):
    story = healthy(system)
    story.run(50.0, leading(), *TWO, *evidence)
    found = causes(story)
    assert (found["peer_offline n3"], found["quorum_at_risk"]) == (cause, cause or "offline")


@pytest.mark.parametrize(
    ("system", "evidence", "cause"),
    [
        ("", refused("n3"), "refused"),
        ("", unanswered("n3"), None),
        ("vault", unanswered("n3"), None),
    ],
)
def test_a_lost_quorum_has_the_cause_that_all_lost_voters_share(system, evidence, cause):
    story = healthy(system)
    story.run(50.0, leading(), probe("n1"), refused("n2"), evidence)
    assert causes(story)["quorum_lost"] == cause
    step = story.verdict().suspected.step
    assert "Do not remove members or delete data." in step
    assert ("unseal" in step.lower()) is (system == "vault")


def test_a_lost_quorum_is_not_solved_when_the_lost_hosts_vanish():
    story = healthy()
    story.run(30.0, leading(), probe("n1"), refused("n2"), refused("n3"))
    gone = (probe(peer, Outcome.LOCAL_ERROR, None) for peer in ("n2", "n3"))
    story.run(60.0, status(Role.CANDIDATE, "", None), probe("n1"), *gone)
    assert not story.series["quorum_lost", ""].has_ended


def test_a_proxy_does_not_hide_that_the_own_node_has_ended():
    story = Story()
    closes = probe("n1", Outcome.BAD_ANSWER)
    story.run(10.0, status(), closes, *ALL[1:])
    story.take(StatusLost(refused=True))
    story.run(12.0, closes, *ALL[1:])
    assert story.state("n1") != "offline"
    story.run(15.0, closes, *ALL[1:])
    assert story.result("n1") == ("offline", "refused")
    assert story.rows()["n1"].refusals > 1
    story.run(80.0, closes, *ALL[1:])
    # The port has never answered otherwise.
    assert story.series["quorum_at_risk", ""].problem.title.endswith("n1 has a closed API, and may be down.")


@pytest.mark.parametrize(("late", "found"), [(6.0, "departed"), (20.0, "refused")])
def test_a_busy_vault_reports_a_removal_after_the_server_has_stopped(late, found):
    story = healthy()
    story.run(10.0 + late, leading(), *TWO, refused("n3"))
    story.run(90.0, Members((N1, N2), needs_leader=True), leading(), *TWO, refused("n3"))
    assert causes(story)["quorum_at_risk"] == found
    assert ("peer_offline n3" in causes(story)) is (found == "refused")


def test_no_member_may_restart_while_a_certificate_has_expired():
    story = healthy()
    story.run(21.0, leading(), *TWO, probe("n3", certificate_left=-1.0))
    assert causes(story) == {"certificate_expiring n3": "expired"}
    (reason,) = advice(story, "n2").reasons
    assert names_all(reason, "n3", "expired", "certificate")


def test_a_voter_without_contact_to_the_leader_does_not_count():
    sidecars = Sidecars()
    sidecars.not_following = {"n3"}
    story = sidecars.run(4)["n1"]
    assert story.verdict().quorum.failure_tolerance == 0
    assert advice(story, "n2").reasons[0] == "n3 has no contact with the leader."


def test_an_expired_certificate_is_no_broken_network():
    story = healthy(node=status())
    story.run(20.0, status(Role.CANDIDATE, "", None), *TWO, probe("n3", certificate_left=-1.0))
    assert causes(story)["no_leader"] == "expired"


@pytest.mark.parametrize(("commits", "cause"), [(1, "not_active"), (0, "no_election_or_audit")])
@pytest.mark.parametrize("telemetry", [(), (LeaderHeard(),)], ids=["no telemetry", "heartbeats"])
def test_vault_can_elect_leaders_that_do_not_become_active(commits, cause, telemetry):
    story = healthy("vault", node=status())
    for second in range(11, 25):
        standby = status(Role.UNKNOWN, "", None, commit_index=9 + commits * second, standby=True)
        story.run(second, standby, *ALL, *telemetry)
    assert causes(story) == {"no_leader": cause}


def test_a_sidecar_that_has_never_seen_an_active_vault_counts_from_its_own_start():
    story = Story(N1, N2, N3)
    story.sidecar = healthy("vault").sidecar
    story.run(3.0, status(Role.UNKNOWN, "", None, standby=True), *ALL, LeaderHeard())
    assert causes(story) == {}
    story.run(8.0, status(Role.UNKNOWN, "", None, standby=True), *ALL, LeaderHeard())
    assert story.verdict().suspected.check.name == "no_leader"
    assert story.run(70.0, status(Role.UNKNOWN, "", None, standby=True), *ALL) == [(60.0, "no_leader")]


@pytest.mark.parametrize(
    ("system", "api_up", "cause"),
    [("vault", True, "audit"), ("consul", True, None), ("vault", False, "api_down")],
)
def test_a_leader_that_serves_no_requests_has_a_cause(system, api_up, cause):
    story = healthy(system)
    story.table.inputs.up["node"] = api_up
    for second in range(11, 25):
        story.run(second, leading(), *ALL, RequestServed(served=False, waiting=second - 10.0))
    assert causes(story) == {"leader_unresponsive n1": cause}


def test_the_yes_for_a_leader_with_a_full_audit_device_does_not_call_the_restart_useless():
    sidecars = Sidecars(writes=True).configure(profile=profile_of("vault"))
    for second in range(16):
        sidecars.evidence["n1"] = [RequestServed(served=False, waiting=float(second))]
        sidecars.run(1)
    answer = sidecars.advice("n1", "n1")
    assert answer.reasons == ()
    assert answer.urgent.startswith("To do that, stop the server with kill -9")
    assert "Before it starts again, check each audit device" in answer.urgent


def test_a_follower_that_can_not_connect_to_its_leader_is_noticed():
    story = healthy(node=status())
    cut = (status(), LeaderHeard(), probe("n1"), probe("n3"), unreachable("n2"))
    assert story.run(45.0, *cut) == [(18.0, "peer_unreachable n2")]
    assert story.active[0].title == "n1 can't connect to the Raft port of n2. Requests through n1 may fail."
    assert (story.state("n2"), causes(story)) == ("online", {"peer_unreachable n2": None})
    story.run(50.0, status(), *ALL)
    assert causes(story) == {}


def test_a_port_that_never_was_reachable_opens_only_a_ticket():
    story = Story()
    story.run(90.0, status(), probe("n1"), probe("n3"), unreachable("n2"))
    assert story.names() == {"peer_unreachable n2"}


@examples(
    "node, failed, found",
    {
        "the leader, seen by a follower": (status(), ("n2",), "leader_unresponsive n2"),
        "the leader, seen by itself": (leading(), ("n2", "n3"), "leader_unresponsive n1"),
        "a follower, seen by the leader": (leading(), ("n3",), "peer_unreachable n3"),
        "a follower, seen by itself": (status(), ("n2", "n3"), "peer_unreachable n1"),
    },
)
def test_gossip_that_disagrees_with_raft_names_the_member_that_is_cut_off(node, failed, found):
    story = healthy("consul", node=node)
    story.run(35.0, ServerOpinion(failed_in_gossip=failed), node, *ALL)
    assert causes(story) == dict.fromkeys((found, f"peer_unreachable {found[-2:]}"), "gossip")
    assert story.verdict().writes is not False
    assert not advice(story, found[-2:]).urgent


def test_gossip_has_time_to_find_a_member_that_returns():
    story, failed = healthy("consul"), ServerOpinion(failed_in_gossip=("n3",))
    story.run(15.0, failed, leading(), *TWO, refused("n3"))
    assert story.run(60.0, failed, leading(), *ALL) == []
    assert [name for _, name in story.run(80.0, leading(), *ALL)] == ["peer_unreachable n3"]


def test_another_sidecar_reports_the_cause_that_only_it_can_see():
    sidecars = Sidecars().configure(profile=profile_of("consul"))
    sidecars.evidence["n1"] = [ServerOpinion(failed_in_gossip=("n2", "n3"))]
    (alert,) = sidecars.run(25)["n2"].verdict().notifications
    assert (alert.key, alert.cause.name) == (("leader_unresponsive", "n1"), "gossip")
    assert names_all(alert.summary.lower(), "gossip", "n1")


NONVOTER = Members((N1, N2, replace(N3, suffrage=Suffrage.NONVOTER)))


@examples(
    "opinion, members, facts",
    {
        "not promoted": (
            ServerOpinion(future_voters=("n3",)),
            NONVOTER,
            ("n3", "not promot"),
        ),
        "fewer than the servers expect": (
            ServerOpinion(expected_voters=3),
            Members((N1,)),
            ("1 voter.", "bootstrap_expect is 3"),
        ),
        "fewer than it had": (ServerOpinion(), Members((N1, N2)), ("2 voters", "3")),
    },
)
def test_missing_voters_need_no_setting(opinion, members, facts):
    story = healthy()
    assert story.run(65.0, opinion, members, leading(), *ALL) == []
    story.run(72.0, leading(), *ALL)
    page, summary = story.summaries()
    assert ("left the cluster" if len(members.servers) < 3 else "n3 is not voting") in page
    first = "Add a voter." if len(members.servers) < 3 else "Wait a minute for the leader to promote n3"
    assert story.active[0].step.startswith(first)
    assert names_all(summary, *facts)
    story.table.roster.configured = 1
    story.run(75.0, leading(), *ALL)
    assert story.summaries() == []


def test_a_read_replica_is_not_missing():
    story = Story(*NONVOTER.servers, FIVE[3])
    story.run(200.0, ServerOpinion(future_voters=("n1", "n2", "n4")), leading(), *ALL, probe("n4"))
    assert causes(story) == {}


@pytest.mark.parametrize(
    ("had_five_for", "found"), [(80_000.0, {}), (90_000.0, {"voters_missing": "shrunk"})]
)
def test_more_voters_for_a_while_are_a_replacement_of_hosts(had_five_for, found):
    story, five = healthy(), [probe(each.id) for each in FIVE]
    story.run(had_five_for, Members(FIVE), leading(), *five, every=500.0)
    story.take(Members((N1, N2, N3)))
    assert story.run(had_five_for + 590.0, leading(), *ALL, every=10.0) == []
    story.run(had_five_for + 620.0, leading(), *ALL, every=10.0)
    assert causes(story) == found
    story.run(had_five_for + 90_000.0, leading(), *ALL, every=600.0)
    assert causes(story) == found


@pytest.mark.parametrize(
    ("opinion", "fact"),
    [
        (ServerOpinion(), "joined a cluster"),
        (ServerOpinion(address="a:1", expected_voters=3), "bootstrap_expect is 3"),
    ],
)
def test_a_server_that_never_forms_a_cluster_is_no_missing_setting_of_its_sidecar(opinion, fact):
    story = Story.without_node()
    story.take(NodeIdentity("n1", ""))
    story.run(130.0, replace(opinion, has_no_members=True), status(leader="", contact=None))
    (summary,) = story.summaries()
    assert names_all(summary, "n1", fact)


@examples(
    "clocks, facts",
    {
        "ahead": ({"n2": -7200.0, "n3": -7200.0}, ["7200 s ahead"]),
        "behind": ({"n2": 12.0, "n3": 11.0}, ["11 s behind"]),
        "another host": ({"n2": 7200.0, "n3": 0.4}, []),
        "a sidecar that is gone": ({"n2": 0.0, "n3": 0.0, "n4": 99.0, "n5": 99.0, "n6": 99.0}, []),
    },
)
def test_the_host_with_the_wrong_clock_is_named(clocks, facts):
    story = healthy()
    story.sidecar = SidecarStatus(clocks=clocks)
    story.run(71.0, leading(), *ALL, reaches("n2", "n1"), reaches("n3", "n1"))
    assert all(names_all(summary, "n1", fact) for fact, summary in zip(facts, story.summaries(), strict=True))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sources", "seconds", "is_slow"),
    [(["node"], 0.3, False), (["node"], 0.6, True), (["node", "telemetry"], 0.3, True)],
)
def test_a_leader_in_a_distant_region_is_slow_only_by_its_telemetry(sources, seconds, is_slow):
    story = healthy()
    story.table.inputs.up |= dict.fromkeys(sources, True)
    earlier = report("n2", commit_seconds=0.002)
    story.run(170.0, leading(), *ALL, earlier, Timed(Timer.COMMIT, 1, seconds), every=1.0)
    assert ("commit_slow" in story.names()) is is_slow


def test_a_new_leader_is_compared_with_the_slowest_of_its_predecessors():
    story = healthy()
    earlier = report("n2", commit_seconds=0.002), report("n3", commit_seconds=0.01)
    story.run(170.0, leading(), *ALL, *earlier, Timed(Timer.COMMIT, 1, 0.2))
    (summary,) = story.summaries()
    assert names_all(summary, "200 ms", "earlier leader", "10 ms")
    assert story.health.report(story.table, story.now).commit_seconds is None, "slow commits are not usual"
    story.run(250.0, leading(), *ALL, *earlier, Timed(Timer.COMMIT, 1, 0.02))
    assert story.health.report(story.table, story.now).commit_seconds == pytest.approx(0.02)


def test_a_vault_that_steps_down_is_one_leader_change():
    story = healthy()
    story.take(leading(term=4), status(term=None), at=11.0)
    assert story.table.node.leader_changes_total == 1
    story.take(status(leader="n3", term=None), at=30.0)
    assert story.table.node.leader_changes_total == 2


def test_a_report_from_just_before_a_crash_raises_no_problem_about_a_firewall():
    sidecars = Sidecars()
    sidecars.dead, sidecars.deaf = {"n3"}, {("n1", "n3"), ("n2", "n3")}
    verdicts = [sidecars.run(1)["n1"].verdict() for _ in range(20)]
    assert {each.cause.name for verdict in verdicts for each in verdict.problems} == {"refused"}


def test_a_failed_connection_takes_the_cause_of_a_sign():
    sidecars = Sidecars(writes=True)
    sidecars["n1"].sidecar = SidecarStatus(api_sign=Sign.OTHER_CA)
    sidecars.blocked["n2", "n1"] = unreachable
    assert causes(sidecars.run(35)["n2"]) == {"peer_unreachable n1": "other_ca"}


def test_a_late_packet_of_the_old_leader_is_no_election():
    story = healthy("vault", node=status())
    for second in range(11, 25):
        story.run(second, status(Role.UNKNOWN, "", None, commit_index=9 + (second >= 15)), *ALL)
    assert causes(story) == {"no_leader": "no_election_or_audit"}
