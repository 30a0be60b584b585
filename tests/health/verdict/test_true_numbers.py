"""A number is true, or NaN: no value outlives the role, the term or the source that it came from."""

import msgspec
import pytest
from prometheus_client.parser import text_string_to_metric_families

from lab.judges.claims import contradictions
from raft_exporter.cluster.evidence import (
    LeaderHeard,
    MainLoopWorked,
    MemberLog,
    NodeStatus,
    Outcome,
    ReportedLog,
    Role,
    ServerOpinion,
    StatusLost,
    TelemetryHeard,
    Timed,
    Timer,
)
from raft_exporter.health.inputs.certificates import Certificate
from raft_exporter.health.inputs.profile import Profile
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.views.cluster_view import cluster_view
from raft_exporter.views.exposition import Exposition
from tests.cluster.story import Story, greeted, leading, probe, refused, report, row, status
from tests.exam.numbers import Scrape
from tests.health.sidecars import Sidecars

WALL = 1_700_000_000.0
PROCESSES = (greeted("n1"), greeted("n2"), greeted("n3"))
TELEMETRY = (TelemetryHeard(), MainLoopWorked())
OF_STATUS = ("term", "last_log_index", "commit_index", "applied_index", "snapshot_index", "fsm_pending")


@pytest.fixture
def story():
    return Story()


def scraped(story):
    story.health.update(story.table, story.now, story.sidecar)
    clocks = {"now": lambda: story.now, "wall": lambda: WALL, "perf": float, "lag": float}
    text = Exposition(story.table, store_errors=int, health=story.health, **clocks).text()
    samples = {}
    for family in text_string_to_metric_families(text):
        for each in family.samples:
            samples.setdefault(each.name, []).append((each.labels, each.value))
    return Scrape(story.now, samples)


def number(story, name, **labels):
    """Return the value of a series, or None if it is NaN or absent."""
    return scraped(story).total(name, **labels)


def vault(leader, term=None):
    """The status of n1 as the API of Vault reports it: without a last contact."""
    role = Role.LEADER if leader == "n1" else Role.FOLLOWER
    return NodeStatus(role, term=term, commit_index=10, leader_id=leader, heartbeats=False)


def test_a_new_leader_does_not_count_from_its_last_contact_with_the_old_one(story):
    story.run(10.0, vault("n2"), LeaderHeard(), *TELEMETRY, *PROCESSES)
    assert number(story, "raft_node_leader_silence_seconds") == 0
    story.run(300.0, vault("n1"), *TELEMETRY, *PROCESSES, every=1.0)
    assert number(story, "raft_node_leader_silence_seconds") == 0
    story.run(305.0, vault("n1"), TelemetryHeard(), *PROCESSES)
    assert number(story, "raft_node_leader_silence_seconds") == 5, "its main loop hangs"


@pytest.mark.parametrize(
    "then",
    [(vault("n2"),), (vault("n3"),), (vault("n1"),), (StatusLost(),), (vault(""),)],
    ids=["same leader", "other leader", "leads", "API lost", "no leader"],
)
def test_the_ages_end_with_the_telemetry_that_fed_them(story, then):
    story.run(10.0, vault("n2"), LeaderHeard(), *TELEMETRY, *PROCESSES)
    assert number(story, "raft_peer_silence_seconds", peer="n2", source="heartbeat") == 0
    story.run(60.0, vault("n2"), *PROCESSES)
    story.run(62.0, *then, *PROCESSES)
    assert number(story, "raft_node_leader_silence_seconds") is None
    assert number(story, "raft_node_main_loop_silence_seconds") is None
    assert number(story, "raft_peer_silence_seconds", peer="n2", source="heartbeat") is None


def test_a_follower_without_a_leader_counts_from_its_last_heartbeat(story):
    story.run(10.0, vault("n2"), LeaderHeard(), *TELEMETRY, *PROCESSES)
    story.run(12.0, vault("n2"), *TELEMETRY, *PROCESSES)
    story.run(70.0, vault(""), *TELEMETRY, *PROCESSES)
    assert number(story, "raft_node_leader_silence_seconds") == 60


def test_a_former_leader_counts_from_the_end_of_its_leadership(story):
    story.run(10.0, status(), *PROCESSES)
    story.run(100.0, leading(), *PROCESSES, every=1.0)
    story.run(130.0, status(Role.CANDIDATE, leader="", contact=5.0), *PROCESSES, every=1.0)
    assert number(story, "raft_node_leader_silence_seconds") == 30


def test_a_port_that_refuses_the_probe_says_nothing_about_the_main_loop(story):
    story.run(60.0, status(), probe("n2", Outcome.BAD_ANSWER), report("n2", row("n2", heartbeat=0.1)))
    assert number(story, "raft_peer_silence_seconds", peer="n2", source="raft") is None


def test_a_dead_leader_keeps_its_last_index_and_term(story):
    own_word = report("n2", row("n2", heartbeat=0.1), log=ReportedLog(2300, 0.0, 3))
    story.run(10.0, vault("n2"), own_word, *PROCESSES)
    story.run(90.0, vault("n1"), MemberLog("n2", 0), MemberLog("n3", 0), greeted("n2", Outcome.REFUSED))
    assert number(story, "raft_peer_last_log_index", peer="n2") == 2300
    assert number(story, "raft_peer_term", peer="n2") == 3
    assert number(story, "raft_peer_last_log_index", peer="n3") is None, "the 0 of Vault means unknown"


def test_a_member_that_runs_loses_the_numbers_that_no_source_renews(story):
    story.run(10.0, vault("n1", term=3), report("n2", log=ReportedLog(2300, 0.0, 3)), *PROCESSES)
    assert number(story, "raft_node_term") == number(story, "raft_peer_term", peer="n2") == 3
    story.run(30.0, vault("n3"), *PROCESSES)
    assert number(story, "raft_node_term") is None
    assert number(story, "raft_peer_term") is None
    assert number(story, "raft_peer_last_log_index", peer="n2") is None


def test_a_follower_has_no_older_term_than_its_leader(story):
    story.run(10.0, vault("n2", term=3), report("n2", log=ReportedLog(10, 0.0, 4)), *PROCESSES)
    assert number(story, "raft_node_term") is None
    story.run(11.0, vault("n2", term=4), report("n2", log=ReportedLog(10, 0.0, 4)), *PROCESSES)
    assert number(story, "raft_node_term") == 4


@pytest.mark.parametrize("name", [*OF_STATUS, "thread_saturation", "version_info"])
def test_a_dead_node_has_no_numbers(story, name):
    story.run(10.0, leading(), probe("n1"), ServerOpinion(version="1.2"), Timed(Timer.MAIN_THREAD, 1, 0.5))
    assert number(story, f"raft_node_{name}") is not None
    story.run(30.0, StatusLost(refused=True), refused("n1"))
    assert number(story, f"raft_node_{name}") is None


@pytest.mark.parametrize(
    ("roles", "elections"),
    [
        ("follower leader", 1),
        ("follower candidate leader", 1),
        ("follower unknown leader", 1),
        ("follower candidate unknown candidate follower", 1),
        ("unknown leader unknown leader follower", 0),
    ],
)
def test_each_election_counts_once_whichever_roles_the_polls_see(story, roles, elections):
    story.take(*(NodeStatus(Role(each)) for each in roles.split()))
    assert number(story, "raft_node_elections_total") == elections


@pytest.mark.parametrize(
    ("has_seal", "failure", "sealed"),
    [
        (True, "", 0),
        (True, "sealed", 1),
        (True, "not_initialized", 1),
        (True, "refused", None),
        (False, "", None),
    ],
)
def test_a_server_is_sealed_only_if_it_says_so(story, has_seal, failure, sealed):
    story.sidecar = SidecarStatus(profile=Profile(has_seal=has_seal), node_failure=failure)
    story.run(5.0, StatusLost() if failure else vault("n2"))
    assert number(story, "raft_node_sealed") == sealed


def test_the_certificates_and_the_data_of_the_server_are_exported(story):
    name = "raft_node_certificate_expiry_timestamp_seconds"
    story.sidecar = SidecarStatus(api_certificate=Certificate(0, WALL + 50), data_bytes={"log": 7})
    story.run(5.0, status(), probe("n1", certificate_left=90.0))
    assert (number(story, name, port="api"), number(story, name, port="raft")) == (WALL + 50, WALL + 90)
    assert number(story, "raft_node_data_bytes", part="log") == 7
    story.sidecar = SidecarStatus()
    story.run(15.0, refused("n1"))
    assert number(story, name) is None


def test_the_opinion_of_the_autopilot_ends_with_its_server(story):
    story.run(5.0, vault("n1"), ServerOpinion(autopilot=(("n2", True), ("n3", False), ("other", True))))
    found = scraped(story).of("raft_peer_autopilot_healthy")
    assert found == [({"peer": "n2"}, 1), ({"peer": "n3"}, 0)]
    story.take(StatusLost())
    assert number(story, "raft_peer_autopilot_healthy") is None


def test_each_sidecar_reports_the_version_of_its_server(story):
    def versions():
        return [each.server_version for each in cluster_view(story.table, story.now, WALL).members]

    story.run(5.0, status(), ServerOpinion(version="1.20.1"), report("n2", server_version="1.21.0"))
    assert versions() == ["1.20.1", "1.21.0", ""]
    assert story.table.report(story.now).server_version == "1.20.1"
    story.run(15.0, StatusLost())
    assert versions() == ["", "", ""]
    assert story.table.report(story.now).server_version == ""


@pytest.mark.parametrize(("dead", "leader"), [("n3", "n1"), ("n1", "n3")], ids=["a follower", "the leader"])
def test_the_quorum_follows_an_offline_member_within_one_report(dead, leader):
    sidecars = Sidecars().run(30)
    own = sidecars["n2"]
    sidecars.dead, sidecars.leader, sidecars.deaf = {dead}, leader, {("n2", "n1"), ("n2", "n3")}
    while number(own, "raft_peer_state", peer=dead, state="offline") != 1:
        assert sidecars.run(0.5).now < 40
    assert number(own, "raft_cluster_failure_tolerance") == 0
    assert number(own, "raft_cluster_voters_online") == 3, "the earlier reports of the others still count"
    sidecars.deaf = set()
    sidecars.run(0.5)
    assert number(own, "raft_cluster_voters_online") == 2
    assert number(own, "raft_cluster_failure_tolerance") == 0


def test_the_leaders_older_index_does_not_shorten_the_log_of_a_dead_member():
    story = Story()
    story.run(5.0, leading(), probe("n3", last_log_index=1432))
    story.run(8.0, leading(), refused("n3"))
    story.take(MemberLog("n3", 1403))
    assert story.table.members["n3"].last_log_index == 1432


@pytest.mark.parametrize("not_following", [set(), {"n2", "n3"}])
def test_no_leader_never_stands_beside_a_leader(not_following):
    sidecars = Sidecars(writes=True)
    sidecars.leader = ""
    sidecars.run(30)
    sidecars.leader, sidecars.not_following = "n1", not_following
    for _ in range(6):
        for node in sidecars.run(0.5).stories:
            assert [*contradictions(msgspec.to_builtins(sidecars.view(node)))] == []
    assert sidecars.answers() == {("n1", True)}
