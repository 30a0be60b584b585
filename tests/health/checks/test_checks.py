"""The health checks. H is one second."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    LeaderChanged,
    LeaderHeard,
    MainLoopWorked,
    NodeIdentity,
    Outcome,
    ProbeKind,
    ProbeResult,
    Report,
    RequestServed,
    Role,
    StatusLost,
    Suffrage,
    TelemetryHeard,
    Timed,
    Timer,
)
from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.override import IGNORE
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Subject
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.inputs.limits import Limits
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.verdict.failure_tolerance import Quorum
from raft_exporter.health.write_sentences import WriteEffect
from raft_exporter.views.cluster_view import cluster_view
from tests.cluster.story import (
    FIVE,
    N1,
    N2,
    N3,
    N4,
    POLICY,
    Story,
    answered,
    examples,
    gone,
    greeted,
    leading,
    name_of,
    names_all,
    probe,
    reaches,
    refused,
    report,
    row,
    status,
    unanswered,
    unreachable,
)
from tests.health.sidecars import Sidecars

IDLE = leading(commit_index=10)
"""The status of a leader whose entries are all committed."""
ANSWERS = probe("n1"), probe("n2"), probe("n3")
GREETINGS = greeted("n1"), greeted("n2"), greeted("n3")
N3_DOWN = probe("n1"), probe("n2"), refused("n3")


def checks(raised):
    """Return the result of ``Story.run`` without the times."""
    return [name for _, name in raised]


@pytest.fixture
def story():
    """Return the sidecar of the leader n1 in a healthy cluster of three."""
    story = Story()
    assert story.run(5.0, leading(), *ANSWERS) == []
    return story


def test_an_offline_member_is_a_problem_after_longer_than_a_restart_takes(story):
    raised = story.run(40.0, leading(), *N3_DOWN)
    assert set(checks(raised)) == {"peer_offline n3", "quorum_at_risk"}
    assert all(at == 19.0 for at, _ in raised)
    risk, offline = story.summaries()
    assert names_all(risk, "n3 is down", "failure")
    assert "n3 is down" in offline
    story.run(50.0, leading(), *ANSWERS)
    assert story.names() == set()


def test_a_restart_is_no_problem(story):
    assert story.run(15.0, leading(), *N3_DOWN) == []
    health = cluster_view(story.table, story.now, 0.0, story.health).health
    assert (health.status, health.unknown) == ("ok", ""), "the cluster accepts writes"
    (lost, _) = health.confirming
    assert lost.check == "quorum_at_risk"
    assert lost.since_seconds == pytest.approx(11.0)
    assert lost.active_in_seconds == pytest.approx(4.0)
    assert story.run(30.0, leading(), *ANSWERS) == []


@pytest.mark.parametrize(
    ("evidence", "first", "facts"),
    [
        (
            [leading(), refused("n2"), refused("n3")],
            (8.0, "quorum_lost"),
            ("n2 and n3 are down", "2 of its 3", "has 1"),
        ),
        (
            [status(leader=""), probe("n2"), probe("n3")],
            (12.0, "no_leader"),
            ("no leader",),
        ),
        (
            [status(leader="n2", contact=0.1), unanswered("n2"), probe("n3")],
            (10.0, "leader_stalled n2"),
            ("leader n2", "stalled"),
        ),
        (
            [leading(), probe("n2"), answered("n3"), unanswered("n3")],
            (20.0, "quorum_at_risk"),
            ("n3 is running", "stalled"),
        ),
        (
            [status(leader="n2"), probe("n2"), unreachable("n3"), reaches("n2", "n3")],
            (16.0, "peer_unreachable n3"),
            ("n1 can't connect", "Raft port of n3"),
        ),
        (
            [leading(), unreachable("n2"), unreachable("n3")],
            (13.0, "peer_unreachable n1"),
            ("n1 can't connect", "any other server"),
        ),
    ],
)
def test_each_fault_raises_its_check_first(story, evidence, first, facts):
    """The fault starts at 5 s."""
    raised = story.run(30.0, probe("n1"), *evidence)
    assert raised[0] == first
    assert any(names_all(each, *facts) for each in story.summaries())
    story.run(45.0, leading(), *ANSWERS)
    assert story.names() == set()


def test_a_member_that_goes_offline_again_and_again_is_flapping(story):
    raised = []
    for _ in range(5):
        raised += story.run(story.now + 3, leading(), *N3_DOWN)
        raised += story.run(story.now + 6, leading(), *ANSWERS)
    assert set(checks(raised)) == {"quorum_at_risk", "peer_offline n3", "peer_flapping n3"}
    assert list(story.series) == [("quorum_at_risk", "")]
    risk, flapping = story.summaries()
    assert names_all(risk, "n3", "offline", "failure")
    assert names_all(flapping, "n3", "offline", "15 minutes")


def test_a_leader_that_commits_nothing_is_a_problem(story):
    status = leading(last_log_index=20, commit_index=10)
    others = [probe(peer, last_log_index=20) for peer in ("n1", "n2", "n3")]
    assert story.run(70.0, status, *others) == [(45.0, "leader_unresponsive n1"), (66.0, "commit_stalled")]
    assert names_all(story.summaries()[1], "commit", "10")


def test_a_log_that_grows_but_stays_ten_seconds_behind_is_lagging_and_not_stalled(story):
    raised = []
    for index in range(10, 40):
        status = leading(last_log_index=index + 5, commit_index=index + 4)
        behind = probe("n3", last_log_index=index + 3)
        raised += story.run(story.now + 5, status, probe("n2", last_log_index=index + 5), behind)
    assert checks(raised) == ["follower_lagging n3"]


def test_a_node_that_was_removed_is_a_problem(story):
    story.take(Configuration(servers=(N2, N3), index=2))
    assert checks(story.run(70.0, status(leader="n2"), probe("n2"), probe("n3"))) == [
        "quorum_at_risk",
        "node_removed n1",
    ]
    assert names_all(story.summaries()[1], "n1", "not a member")


def test_a_node_that_has_rejoined_exports_no_old_ticket_when_it_is_a_target_again(story):
    running = status(leader="n2"), probe("n2"), probe("n3")
    story.take(Configuration(servers=(N2, N3, N4), index=2))
    story.run(150.0, *running, probe("n4"))
    assert ("node_removed", "n1") in story.series
    story.take(Configuration(servers=(N1, N2, N3, N4), index=3))
    story.run(155.0, *running, probe("n4"))
    assert ("node_removed", "n1") not in story.series


@pytest.mark.slow
def test_a_node_that_is_down_is_no_missing_leader_and_no_source_that_is_down(story):
    story.table.inputs.up = {"observer": False}
    story.take(StatusLost())
    raised = story.run(40.0, refused("n1"), probe("n2"), probe("n3"))
    assert set(checks(raised)) == {"peer_offline n1", "quorum_at_risk"}
    assert story.run(120.0, refused("n1"), probe("n2"), probe("n3")) == []


def test_a_cluster_that_starts_has_no_problem():
    story = Story()
    story.health.update(ClusterState(POLICY, (), 0.0), 0.0)  # the members were not known yet
    assert story.run(30.0, status(Role.CANDIDATE, leader=""), refused("n2"), refused("n3")) == []
    assert story.run(70.0, status(Role.CANDIDATE, leader=""), refused("n2"), refused("n3"))


def test_an_override_mutes_the_checks_of_its_member(story):
    story.run(40.0, leading(), *N3_DOWN)
    assert cluster_view(story.table, story.now, 0.0, story.health).health.status == "critical"
    story.override("n3", IGNORE)
    story.run(42.0, leading(), *N3_DOWN)
    health = cluster_view(story.table, story.now, 0.0, story.health).health
    assert {each.check: each.muted for each in health.checks} == {
        "quorum_at_risk": True,
        "peer_offline": True,
    }
    assert health.status == "ok"


def test_a_follower_without_log_entries_does_not_count_towards_the_failure_tolerance(story):
    status = leading(last_log_index=20, commit_index=20)
    evidence = [status, probe("n1"), probe("n2", last_log_index=20)]
    assert story.verdict().quorum == Quorum(3, 2, 3, 0, failure_tolerance=1)
    raised = story.run(40.0, *evidence, probe("n3", last_log_index=15))
    assert raised == [(28.0, "quorum_at_risk"), (28.0, "replication_stalled n3")]
    assert names_all(story.summaries()[1], "n3", "log entries")
    assert story.verdict().quorum == Quorum(3, 2, 2, 0, failure_tolerance=0)
    story.run(45.0, *evidence, probe("n3", last_log_index=20))
    assert story.names() == set()
    assert story.verdict().quorum == Quorum(3, 2, 3, 0, failure_tolerance=1)


def test_a_follower_that_returned_has_time_until_the_leader_sends_entries(story):
    """After failures, the leader waits for up to 10.24 s before it tries again."""
    evidence = leading(last_log_index=20, commit_index=20), probe("n1"), probe("n2", last_log_index=20)
    story.run(25.0, *evidence, refused("n3"))
    assert story.run(36.0, *evidence, probe("n3", last_log_index=15)) == []
    assert story.run(60.0, *evidence, probe("n3", last_log_index=20)) == []


@pytest.mark.parametrize(
    ("silence", "expected"),
    [(2.5, {"replication_stalled n3", "quorum_at_risk"}), (4.0, {"follower_lagging n3"})],
)
def test_only_a_longer_interruption_restarts_the_time_without_log_entries(story, silence, expected):
    """If large packets to a Vault follower are lost, it is suspect for a moment again and again."""
    evidence = leading(last_log_index=20, commit_index=20), probe("n1"), probe("n2", last_log_index=20)
    raised = []
    for _ in range(8):
        raised += story.run(story.now + 6.0, *evidence, probe("n3", last_log_index=15))
        raised += story.run(story.now + silence, *evidence, unreachable("n3"))
        assert story.state("n3") is State.SUSPECT
    assert set(checks(raised)) == expected
    assert [labels[0] for labels in story.health.series] == [name for name in expected if "quorum" in name]


def test_a_follower_without_log_entries_detects_this_itself(story):
    stalled = status(leader="n2", last_log_index=10, commit_index=10)
    others = probe("n2", last_log_index=20), probe("n3", last_log_index=20)
    assert checks(story.run(30.0, stalled, *others)) == ["quorum_at_risk", "replication_stalled n1"]
    assert names_all(story.summaries()[1], "n1", "log entries")


def test_an_old_log_index_does_not_mean_that_a_follower_receives_no_entries(story):
    """The probe does not reach n3, but the heartbeats of the leader do."""
    story.run(6.0, IDLE, probe("n1"), probe("n2"), probe("n3", last_log_index=5))
    status = leading(last_log_index=20, commit_index=20)
    assert story.run(90.0, status, probe("n1"), probe("n2", last_log_index=20), answered("n3")) == []


def test_a_follower_that_stays_behind_is_lagging():
    """The answers of n2 are errors, so the index of its log is unknown."""
    story, raised = Story(), []
    for index in range(20, 180):
        probes = probe("n1"), probe("n2", term=None), probe("n3", last_log_index=index - 20)
        raised += story.run(story.now + 1, leading(last_log_index=index, commit_index=index), *probes)
    assert raised == [(75.0, "follower_lagging n3")]
    assert names_all(story.summaries()[0], "n3", "20 s behind")


def test_a_term_above_that_of_the_leader_is_a_problem(story):
    raised = story.run(40.0, IDLE, probe("n1"), probe("n2"), probe("n3", term=7))
    assert checks(raised) == ["term_too_high n3"]
    assert names_all(story.summaries()[0], "n3", "term is 7", "is 3")


@pytest.mark.slow
def test_more_leader_changes_than_voters_are_a_problem(story):
    raised = []
    for term in range(4, 9):
        leads = leading(term=term) if term % 2 else status(leader="n2", term=term)
        raised += [story.run(story.now + 5, leads, *(probe(peer, term=term) for peer in ("n1", "n2", "n3")))]
    assert [checks(each) for each in raised] == [[], [], [], ["leader_unstable"], []]
    assert story.summaries() == ["The leader keeps changing."]
    story.run(950.0, leads, *(probe(peer, term=term) for peer in ("n1", "n2", "n3")), every=1.0)
    assert story.names() == set()


@pytest.mark.slow
@examples(
    "check, sidecar, facts",
    {
        "reload": ("reload_failed n1", {"reload_failed": True}, ("n1", "configuration")),
        "disk": ("disk_full_soon n1", {"free_disk": 2**27}, ("n1", "128 MiB")),
        "own limit": (
            "disk_full_soon n1",
            {"free_disk": 2**30, "limits": Limits(free_disk_mib=2048)},
            ("n1", "1024 MiB"),
        ),
    },
)
def test_the_sidecar_reports_problems_of_its_own_node(story, check, sidecar, facts):
    story.sidecar = SidecarStatus(**sidecar)
    assert checks(story.run(620.0, IDLE, *ANSWERS, every=1.0)) == [check]
    (summary,) = story.summaries()
    assert names_all(summary, *facts)


def test_fewer_voters_than_configured_are_a_problem(story):
    story.table.roster.configured = 5
    assert checks(story.run(70.0, IDLE, *ANSWERS, every=1.0)) == ["voters_missing"]
    assert names_all(story.summaries()[0], "3 voters", "5")


@pytest.mark.slow
def test_an_error_of_the_store_is_a_problem_for_ten_minutes(story):
    story.sidecar = SidecarStatus(store_errors=1)
    assert checks(story.run(620.0, IDLE, *ANSWERS, every=1.0)) == ["store_failing n1"]
    assert story.names() == set()


def test_a_log_that_grows_without_a_snapshot_is_a_problem(story):
    status = leading(last_log_index=200_000, commit_index=200_000, snapshot_index=10)
    others = [probe(peer, last_log_index=200_000) for peer in ("n1", "n2", "n3")]
    assert checks(story.run(620.0, status, *others, every=1.0)) == ["log_growing n1"]
    (summary,) = story.summaries()
    assert names_all(summary, "n1", "snapshot", "199990 entries")


def test_a_problem_names_the_node():
    """The ids of Consul are UUIDs."""
    story = Story(replace(N1, name="db-1"), N2, N3)
    story.sidecar = SidecarStatus(reload_failed=True)
    story.run(5.0, IDLE, *ANSWERS)
    assert names_all(story.summaries()[0], "db-1", "configuration")


@pytest.mark.slow
def test_a_minute_of_slow_commits_is_no_problem_even_if_no_commit_follows(story):
    for _ in range(8):
        story.take(Timed(Timer.COMMIT, 10, 6.0))
        assert story.run(story.now + 10, IDLE, *ANSWERS, every=1.0) == []
    assert story.run(story.now + 100, IDLE, *ANSWERS, every=1.0) == []


@pytest.mark.slow
def test_slow_commits_are_a_problem_until_they_end(story):
    raised = []
    for seconds in (*[0.01] * 30, *[0.5] * 18):
        story.take(Timed(Timer.COMMIT, 10, 10 * seconds))
        raised += story.run(story.now + 10, IDLE, *ANSWERS, every=1.0)
    assert checks(raised) == ["commit_slow"]
    assert names_all(story.summaries()[0], "500 ms", "usually 10 ms")
    story.run(story.now + 2, status(Role.CANDIDATE, leader=""), *ANSWERS)
    assert story.names() == set(), "expected that only a leader has slow commits"
    story.run(story.now + 130, IDLE, *ANSWERS)
    assert story.names() == set(), "expected that a node without commits is not slow"


@pytest.mark.slow
def test_a_node_that_takes_snapshots_has_no_growing_log(story):
    others = [probe(peer, last_log_index=300_000) for peer in ("n1", "n2", "n3")]
    for snapshot in (10, 150_000):
        status = leading(last_log_index=300_000, commit_index=300_000, snapshot_index=snapshot)
        assert story.run(story.now + 400, status, *others, every=1.0) == []


@pytest.mark.parametrize("address", ["10.0.9.9:7000", "10.0.0.1:7001", "", "pod-0.raft:7000"])
def test_a_node_with_a_new_address_that_the_others_do_not_reach_is_a_problem(story, address):
    story.table.node.address = address
    assert story.run(40.0, status(commit_index=10), *ANSWERS) == []
    raised = story.run(60.0, status(Role.CANDIDATE, leader="", commit_index=10), *ANSWERS)
    expected = [True] if address.startswith("10") else []  # it can be unknown, or a name of the same host
    details = [each.summary for each in story.active if each.peer]
    assert [names_all(each, address, "10.0.0.1:7000") for each in details] == expected
    assert raised == [(47.0, "no_leader"), (56.0, "address_changed n1")][: 1 + len(expected)]


@pytest.mark.slow
def test_without_the_indexes_of_the_log_it_has_no_problem(story):
    story.table.roster.configured = 3
    unknown = leading(last_log_index=None, commit_index=None)
    assert story.run(700.0, unknown, *ANSWERS, every=1.0) == []


def test_a_member_that_is_no_voter_is_named_while_voters_are_missing(story):
    others = [replace(each, suffrage=Suffrage.NONVOTER) for each in (N4, N3)]
    story.take(Configuration(servers=(N1, N2, *others), index=2))
    story.table.roster.configured = 3
    assert checks(story.run(80.0, IDLE, *ANSWERS)) == ["quorum_at_risk", "voters_missing"]
    assert names_all(story.summaries()[1], "2 voters", "expects 3", "n3 and n4")


@pytest.mark.parametrize(("override", "raised"), [(IGNORE, True), ("offline", True), ("online", False)])
def test_a_voter_that_an_operator_took_out_of_service_reduces_the_failure_tolerance(override, raised):
    story = Story(*FIVE)
    online = [leading(), *(probe(peer) for peer in ("n1", "n2", "n4", "n5"))]
    story.run(5.0, *online, probe("n3"))
    story.override("n4", override)
    story.run(10.0, *online, probe("n3"))
    assert story.names() == set(), "expected that planned work alone is no problem"
    story.run(40.0, *online, refused("n3"))
    assert ("quorum_at_risk" in story.names()) is raised


def test_a_certificate_that_expires_soon_is_a_problem(story):
    certificate = probe("n3", certificate_left=15 * 86400.0)
    story.now = 10 * 86400.0
    assert story.run(story.now + 75, IDLE, probe("n1"), probe("n2"), certificate) == []
    raised = story.run(
        story.now + 80, IDLE, probe("n1"), probe("n2"), replace(certificate, certificate_left=5 * 86400.0)
    )
    assert checks(raised) == ["certificate_expiring n3"]
    assert names_all(story.summaries()[0], "n3", "certificate", "5 days")
    assert story.run(story.now + 10, IDLE, *ANSWERS) == []
    assert story.names() == set()


def test_a_team_can_ask_for_an_earlier_ticket_about_a_certificate(story):
    story.sidecar = SidecarStatus(limits=Limits(certificate_notice=30 * 86400.0))
    raised = story.run(80, IDLE, probe("n1"), probe("n2"), probe("n3", certificate_left=29 * 86400.0))
    assert checks(raised) == ["certificate_expiring n3"]


def test_a_source_that_is_not_connected_is_a_problem(story):
    story.table.inputs.up = {"observer": None, "node": False, "probe": True, "telemetry": False}
    assert checks(story.run(80.0, IDLE, *ANSWERS)) == ["writes_unknown", "source_down n1"]
    assert names_all(story.summaries()[0], "API", "telemetry")


@pytest.mark.parametrize(("leader", "expected"), [("", ["no_leader"]), (None, [])])
def test_only_a_source_that_names_leaders_proves_that_there_is_none(leader, expected):
    story = Story()
    unknown = status(Role.FOLLOWER, contact=None, commit_index=10, leader_id=leader)
    assert checks(story.run(100.0, unknown, *ANSWERS)) == expected


API = status(Role.FOLLOWER, contact=None, term=None, last_log_index=None, commit_index=None)
"""The status of Vault, which reports neither contacts nor indexes to everyone."""


@pytest.mark.slow
@pytest.mark.parametrize("telemetry_ends", [True, False])
def test_a_source_that_ends_is_no_missing_leader(telemetry_ends):
    """An API that refuses the token names no leader, and telemetry with the same token ends."""
    story = Story()
    assert story.run(20.0, API, LeaderHeard(), TelemetryHeard(), *ANSWERS) == []
    refused_token = replace(API, leader_id=None)
    rest = () if telemetry_ends else (LeaderHeard(), TelemetryHeard())
    story.sidecar = SidecarStatus(refused_token="Vault refuses the token of the sidecar.")
    raised = story.run(120.0, refused_token, *rest, *ANSWERS)
    assert set(checks(raised)) == {"token_refused n1", *["writes_unknown"] * telemetry_ends}
    assert leadership(story.table, story.now).exists is (None if telemetry_ends else True)


def test_telemetry_without_heartbeats_proves_that_there_is_no_leader():
    story = Story()
    unnamed = replace(API, leader_id=None)
    story.run(20.0, unnamed, LeaderHeard(), TelemetryHeard(), *ANSWERS)
    assert story.run(40.0, unnamed, TelemetryHeard(), *ANSWERS) == [(28.0, "no_leader")]


def test_an_old_last_contact_does_not_turn_an_election_into_a_problem():
    story = Story()
    story.run(20.0, API, LeaderHeard(), TelemetryHeard(), *ANSWERS)
    story.run(90.0, API, *ANSWERS)
    without = replace(API, leader_id="")
    assert story.run(93.0, without, *ANSWERS) == []
    assert story.run(99.0, without, *ANSWERS) == [(97.0, "no_leader")]


def test_a_node_that_can_tell_again_has_had_no_leader_only_since_then():
    """The token expired while the node led. Later it steps down, and an election begins."""
    story = Story()
    story.run(20.0, leading(), *ANSWERS)
    story.run(50.0, replace(API, role=Role.UNKNOWN, leader_id=None), *ANSWERS)
    assert story.run(53.0, replace(API, leader_id=""), *ANSWERS) == []
    assert checks(story.run(59.0, replace(API, leader_id=""), *ANSWERS)) == ["no_leader"]


def test_a_refused_token_is_a_problem(story):
    text = "Vault refuses the token of the sidecar."
    story.sidecar = SidecarStatus(refused_token=text)
    assert checks(story.run(80.0, replace(IDLE, commit_age=1.0), *ANSWERS)) == ["token_refused n1"]
    assert text in story.summaries()[0]
    story.sidecar = SidecarStatus()
    story.run(story.now + 2, IDLE, *ANSWERS)
    assert story.names() == set()


@pytest.mark.parametrize(
    ("left", "words"),
    [(2.4 * 86400, "in 2 days"), (7300.0, "in 2 hours"), (150.0, "in 2 minutes"), (9.0, "in a minute")],
)
def test_a_token_that_ends_soon_is_a_problem(story, left, words):
    story.sidecar = SidecarStatus(token_ends_in=left)
    assert checks(story.run(80.0, IDLE, *ANSWERS)) == ["token_expiring n1"]
    assert words in story.summaries()[0]


def test_a_member_that_answers_with_another_id_is_a_problem():
    """The configured ids are wrong: the cluster is healthy, and the sidecar can't see that."""
    story = Story()
    wrong = [
        ProbeResult(peer, ProbeKind.RAFT, Outcome.BAD_ANSWER, host_age=0.0, other_id=f"x{peer}")
        for peer in ("n2", "n3")
    ]
    assert checks(story.run(90.0, probe("n1"), *wrong)) == ["state_unknown n1"]
    assert names_all(story.summaries()[0], "unknown", "n2 answers as xn2", "n3 answers as xn3")
    assert names_all(story.verdict().unknown, "n2 and n3", "unknown")
    story.run(100.0, *ANSWERS)
    assert (story.names(), story.verdict().unknown) == (set(), "")


def test_members_that_are_not_probed_on_purpose_are_no_problem():
    story = Story()
    assert story.run(200.0, status()) == []
    assert story.verdict().unknown == "The state of n3 is unknown."


@pytest.mark.parametrize(
    ("until", "evidence", "text"),
    [
        (50.0, [refused("n2"), refused("n3"), gone("n2")], "n2 and n3 are down"),
        (
            5.0,
            [status(leader=""), probe("n2"), probe("n3")],
            "no leader",
        ),
    ],
)
def test_a_new_sidecar_does_not_know_that_all_is_well(until, evidence, text):
    """No check is active at first, because the cluster may be starting."""
    story = Story()
    assert story.run(until, probe("n1"), *evidence) == []
    unknown = story.verdict().unknown
    assert names_all(unknown, "can't tell whether the cluster works", "no working majority")
    assert text in story.verdict().suspected.summary
    view = cluster_view(story.table, story.now, 0.0, story.health)
    assert (view.health.status, view.health.unknown) == ("unknown", unknown)


def test_observations_that_are_dropped_for_minutes_are_a_problem(story):
    raised = []
    for _ in range(12):
        story.table.inputs.dropped += 10
        raised += story.run(story.now + 30, IDLE, *ANSWERS, every=1.0)
    assert checks(raised) == ["observations_dropped n1"]
    story.run(story.now + 62, IDLE, *ANSWERS)
    assert story.names() == set()


def test_after_a_restart_of_the_sidecar_a_lost_voter_is_a_problem_immediately():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(20).restart("n1", store=True)
    assert sidecars.run(2)["n1"].names() == {"quorum_at_risk", "peer_offline n3"}


def notifying(story):
    return {name_of(each) for each in story.verdict().problems if each.notifies}


def test_an_override_prevents_the_alerts_of_its_member(story):
    story.run(40.0, leading(), *N3_DOWN)
    story.override("n3", IGNORE)
    story.sidecar = SidecarStatus(reload_failed=True)
    story.run(42.0, leading(), *N3_DOWN)
    assert notifying(story) == {"reload_failed n1"}
    story.run(42.0 + TICKET_WAIT, leading(), *N3_DOWN)
    assert [name_of(each) for each in story.verdict().notifications] == ["reload_failed n1"]


def test_every_text_can_name_the_member():
    for check in CHECKS:
        assert "{member}" in check.summary + check.step or check.subject is Subject.CLUSTER


def test_a_sidecar_without_members_only_says_that_it_sees_nothing():
    state, health = ClusterState(POLICY, (), 0.0), HealthChecks()
    state.roster.configured = 3
    for now, leader in ((0.0, "n1"), (15.0, "n2"), (30.0, "n1")):
        state.take(LeaderChanged(leader, ""), now)
        assert health.update(state, now) == ([], [])
    for now in range(31, 100):
        health.update(state, now)
    assert list(map(name_of, health.verdict(state, 99.0).active)) == ["state_unknown"]
    assert (
        cluster_view(state, 100.0, 0.0, health).health.unknown
        == "The sidecar does not know the members of the cluster."
    )
    health.update(state, 100.0, SidecarStatus(node_error="the node is sealed"))
    assert cluster_view(state, 100.0, 0.0, health).health.unknown.endswith(
        "does not know the members of the cluster: the node is sealed."
    )
    began = (health.update(state, now, SidecarStatus(store_errors=1))[0] for now in range(101, 105))
    (problem,) = (each for problems in began for each in problems)
    assert names_all(problem.summary, "this node", "database")


def test_a_sidecar_without_the_status_of_its_node_checks_the_other_members():
    story = Story()
    assert story.run(5.0, *ANSWERS) == []
    raised = story.run(40.0, *N3_DOWN)
    assert set(checks(raised)) == {"peer_offline n3", "quorum_at_risk"}


def test_the_problems_of_a_member_end_when_it_leaves(story):
    story.run(40.0, IDLE, probe("n1"), probe("n2"), probe("n3", term=7))
    assert story.names() == {"term_too_high n3"}
    story.take(Configuration(servers=(N1, N2), index=2))
    story.run(story.now + 0.25, IDLE, probe("n1"), probe("n2"))
    assert story.names() == set()


@pytest.mark.parametrize(
    ("seconds", "agreed"), [(100.0, set()), (30.0, {"peer_offline n3", "quorum_at_risk"})]
)
def test_an_override_at_another_sidecar_prevents_the_alerts_of_its_member_until_it_ends(
    story, seconds, agreed
):
    story.run(5.0, leading(), *ANSWERS)
    story.run(6.0, leading(), *ANSWERS, Report("n3", (), muted=(("n3", seconds),)))
    story.run(60.0, leading(), *N3_DOWN)
    assert notifying(story) == agreed


def test_a_leader_whose_main_loop_disappears_from_its_telemetry_is_stalled(story):
    """On Vault and OpenBao, the Raft port answers only members."""
    alive = (IDLE, *GREETINGS, TelemetryHeard())
    assert story.run(20.0, *alive, MainLoopWorked()) == []
    assert story.run(30.0, *alive) == [(26.0, "leader_stalled n1")]
    assert story.result("n1") == (State.STALLED, Reason.MAIN_LOOP_SILENT)
    assert [story.rows()[peer].unanswered for peer in ("n1", "n2", "n3")] == [True, False, False]
    assert story.run(40.0, *alive, MainLoopWorked()) == []
    assert story.state("n1") is State.ONLINE


def test_a_higher_commit_index_shows_that_a_main_loop_works_again(story):
    alive = (*GREETINGS, TelemetryHeard())
    story.run(20.0, leading(commit_index=10), *alive, MainLoopWorked())
    story.run(30.0, leading(commit_index=10), *alive)
    assert story.state("n1") is State.STALLED
    story.run(30.5, leading(commit_index=11), *alive)
    assert story.state("n1") is State.ONLINE


def test_an_interval_in_which_the_main_loop_worked_does_not_show_that_it_still_works(story):
    others = (IDLE, probe("n2"), probe("n3"))
    story.run(20.0, *others, probe("n1"))
    story.run(23.0, *others, unanswered("n1"))
    story.run(24.0, *others, unanswered("n1"), MainLoopWorked(within=10.0), TelemetryHeard())
    assert story.state("n1") is State.STALLED


def test_an_interval_does_not_contradict_telemetry_that_shows_when_the_main_loop_stopped(
    story,
):
    alive = (IDLE, *GREETINGS, TelemetryHeard())
    story.run(20.0, *alive, MainLoopWorked())
    story.run(24.0, *alive)
    assert story.state("n1") is State.STALLED
    story.take(MainLoopWorked(within=10.0), at=24.5)
    story.run(28.0, *alive)
    assert story.state("n1") is State.STALLED


@pytest.mark.parametrize(("leader_stops", "state"), [(True, State.ONLINE), (False, State.STALLED)])
def test_the_main_loop_of_a_follower_pauses_when_its_leader_stops(story, leader_stops, state):
    """Its last sign can be a second older than the last heartbeat."""
    alive = (status(contact=None), *GREETINGS, TelemetryHeard())
    story.run(20.0, *alive, LeaderHeard(), MainLoopWorked())
    story.run(21.0, *alive, LeaderHeard())
    story.run(23.5, *alive, *([] if leader_stops else [LeaderHeard()]))
    assert story.state("n1") is state


def test_telemetry_that_ends_does_not_stall_the_main_loop(story):
    alive = (IDLE, *GREETINGS)
    story.run(20.0, *alive, TelemetryHeard(), MainLoopWorked())
    assert story.run(60.0, *alive) == []


def test_the_sidecar_of_the_leader_reports_its_main_loop_to_the_others(story):
    alive = (status(leader="n2", contact=0.1), *GREETINGS)
    story.run(20.0, *alive, report("n2", row("n2", heartbeat=0.1, raft=0.5)))
    silent = iter(range(1, 100))
    while story.now < 30.0 and not story.names():
        raft = next(silent) * 0.25
        hangs = report("n2", row("n2", heartbeat=0.1, raft=raft, unanswered=raft >= 5))
        story.run(story.now + 0.25, *alive, hangs)
    assert story.names() == {"leader_stalled n2"}
    assert story.now == 28.0


def test_a_member_with_a_full_disk_does_not_count_for_the_quorum():
    story = Sidecars().configure("n3", free_disk=0).run(30)["n1"]
    assert "quorum_at_risk" in story.names()
    assert story.verdict().quorum == Quorum(3, 2, 3, 0, failure_tolerance=0)


@pytest.mark.parametrize(
    ("free", "names"), [(2**20 - 1, {"disk_full n1", "disk_full_soon n1"}), (2**20, {"disk_full_soon n1"})]
)
def test_a_full_disk_is_named_by_its_own_sidecar(story, free, names):
    story.sidecar = SidecarStatus(free_disk=free)
    story.run(70.0, IDLE, *ANSWERS)
    assert names <= story.names() <= names | {"quorum_at_risk"}
    assert story.health.sidecar.free_disk == free


def unserved(story, until, *evidence):
    """Let the leader leave a request unanswered. Return when each check became active."""
    sent, raised = story.now + 0.25, []
    while story.now < until:
        raised += story.run(story.now + 0.25, *evidence, RequestServed(False, story.now + 0.25 - sent))
    return raised


@pytest.mark.parametrize("seconds", [0.6, 3.0])
def test_a_leader_that_answers_slowly_is_no_problem(story, seconds):
    """A request is open at all times, but each one is answered."""
    while story.now < 60:
        assert unserved(story, story.now + seconds, IDLE, *ANSWERS) == []
        assert seconds > 2 or story.verdict().status == "ok"


def test_a_request_that_is_no_longer_sent_proves_nothing(story):
    unserved(story, 8.0, IDLE, *ANSWERS)
    story.run(40.0, IDLE, *ANSWERS)
    assert story.names() == set()


def test_a_leader_that_serves_no_requests_is_a_problem(story):
    story.run(10.0, IDLE, *ANSWERS, RequestServed(served=True))
    assert story.verdict().writes
    raised = unserved(story, 25.0, IDLE, *ANSWERS)
    assert raised == [(21.0, "leader_unresponsive n1")]
    assert story.verdict().writes is False
    story.run(30.0, IDLE, *ANSWERS, RequestServed(served=True))
    assert story.names() == set()


def test_a_former_leader_that_stays_active_is_a_problem_but_the_cluster_accepts_writes(story):
    deposed = (status(Role.UNKNOWN, None, None, still_active=True), *ANSWERS, report("n2", leads=True))
    story.run(10.0, IDLE, *ANSWERS)
    assert story.run(29.0, *deposed) == []  # a normal step-down ends sooner
    assert checks(story.run(35.0, *deposed)) == ["leader_deposed n1"]
    assert (story.verdict().writes, story.verdict().leader) == (True, "n2")
    story.run(40.0, status(Role.FOLLOWER, "n2"), *ANSWERS)
    assert story.names() == set()


def test_a_leader_whose_api_hangs_answers_no_requests(story):
    """Its API also stops to report that it leads. No other sidecar reports another leader."""
    others = (probe("n2"), probe("n3"))
    story.run(10.0, IDLE, probe("n1"), *others, RequestServed(served=True))
    story.take(StatusLost())
    raised = unserved(story, 25.0, probe("n1"), *others)
    assert raised == [(21.0, "leader_unresponsive n1")]


def test_a_leader_that_is_frozen_or_killed_is_not_only_unresponsive(story):
    others, hangs = (probe("n2"), probe("n3")), RequestServed(served=False, waiting=20.0)
    story.run(10.0, IDLE, probe("n1"), *others, RequestServed(served=True))
    story.take(StatusLost())
    raised = unserved(story, 40.0, unanswered("n1"), *others)
    raised += story.run(45.0, probe("n1"), *others, hangs)  # it has just continued
    raised += story.run(80.0, refused("n1"), *others, hangs)
    assert "leader_unresponsive n1" not in checks(raised)


@pytest.mark.slow
@pytest.mark.parametrize("repaired", [40.0, 100.0], ids=["brief", "long"])
def test_a_solved_problem_is_shown_until_its_alert_ends(story, repaired):
    alive = (leading(), probe("n1"), probe("n2"))
    story.run(repaired, *alive, refused("n3"))
    assert not cluster_view(story.table, story.now, 0.0, story.health).health.ending
    story.run(repaired + 10, *alive, probe("n3"))
    view = cluster_view(story.table, story.now, 0.0, story.health).health
    assert [each.check for each in view.ending] == ["quorum_at_risk"]
    assert view.ending[0].effect == WriteEffect.STILL_WORK
    last_sample = round(story.now + view.ending[0].ends_in_seconds) - QUORUM_AT_RISK.delivery.keep_firing
    for at, published in ((last_sample - 2, True), (last_sample + 2, False)):
        story.run(at, *alive, probe("n3"))
        assert (("quorum_at_risk", "") in story.series) is published
    story.run(250.0, *alive, probe("n3"), every=1.0)
    assert not cluster_view(story.table, story.now, 0.0, story.health).health.ending


def test_a_sidecar_that_only_lost_its_own_leader_does_not_say_that_the_cluster_has_none(story):
    alone = (status(leader=""), probe("n2"), probe("n3"))
    story.run(30.0, *alone)
    assert (story.names(), story.verdict().writes) == ({"no_leader"}, None)
    sidecars = Sidecars()
    sidecars.not_following = {"n3"}
    assert sidecars.run(15).answers() == {("n1", True)}


def test_a_sidecar_says_what_it_cannot_see(story):
    """Only TLS probes: whether the main loops work, and what the logs contain, is unknown."""
    story.run(70.0, status(leader="n2", contact=0.1), greeted("n2"), greeted("n3"))
    blind = {
        need.name: [check.name for check in checks]
        for need, checks in story.health.missing_sources(story.verdict()).items()
    }
    assert blind == {
        "main_loop": ["leader_stalled", "peer_stalled"],
        "log": ["replication_stalled", "follower_lagging"],
        "expected_voters": ["voters_missing"],
        "certificates": ["certificate_expiring"],
        "disk": ["disk_full", "disk_full_soon"],
    }
    view = cluster_view(story.table, story.now, 0.0, story.health).health
    assert view.blind[0].summary == "whether the main loop of each member works"
    story.sidecar, story.table.roster.configured = SidecarStatus(free_disk=2**40), 3
    story.run(110.0, leading(commit_index=10), *ANSWERS, TelemetryHeard())
    assert {need.name for need in story.health.missing_sources(story.verdict())} == {"requests"}


def test_a_frozen_leader_is_a_problem_only_if_its_followers_elect_no_other(story):
    """Their heartbeats from it have ended, so they will elect another leader."""
    story.run(5.0, status(leader="n2", contact=0.1), probe("n2"), probe("n3"))
    frozen = (status(leader="n2", contact=99.0), unanswered("n2"), probe("n3"))
    (at, _), *_ = story.run(15.0, *frozen)
    assert story.names() == {"leader_stalled n2"}
    assert at == 12.0


def test_the_summary_of_an_alert_has_the_effect_on_writes():
    headlines = {check.name: check.headline for check in CHECKS}
    assert names_all(headlines["quorum_lost"], "quorum", "No writes")
    assert headlines["peer_offline"] == "{member} is offline."


def test_a_leader_that_applies_no_entries_is_a_problem(story):
    story.run(10.0, leading(commit_index=10), *ANSWERS)
    raised = story.run(50.0, leading(commit_index=10, fsm_pending=3), *ANSWERS)
    assert raised == [(40.0, "apply_stalled n1")]
    story.run(55.0, leading(commit_index=10, fsm_pending=2), *ANSWERS)
    assert story.names() == set(), "it makes progress"


def test_a_busy_state_machine_is_no_problem(story):
    """Its queue is always full, but Raft hands over new entries."""
    for second in range(1, 100):
        busy = leading(
            commit_index=10 + second, last_log_index=10 + second, applied_index=second, fsm_pending=128
        )
        assert "apply_stalled n1" not in checks(story.run(float(second), busy, probe("n2")))


@pytest.mark.parametrize("heartbeat_timeout", [1.0, 5.0])
def test_the_restarts_of_a_rolling_restart_do_not_add_up(story, heartbeat_timeout):
    """Each member is down for 12 s. The next one stops as soon as the previous one is online."""
    story.take(NodeIdentity("n1", N1.address, heartbeat_timeout))
    for down, up in (("n2", "n3"), ("n3", "n2")):
        assert story.run(story.now + 9, IDLE, probe("n1"), probe(up), refused(down)) == []
        assert story.run(story.now + 3.25, IDLE, probe("n1"), probe(up), probe(down)) == []
    assert story.verdict().pending == ()


def test_a_leader_that_sees_no_log_at_all_has_no_lagging_follower():
    assert Story().run(5.0, leading(last_log_index=None, commit_index=None), *GREETINGS) == []
