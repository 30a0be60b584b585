"""A voter counts for a restart only with what its own sidecar has recently observed."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult, SidecarPaused, Sign
from raft_exporter.config.profiles import profile_of
from tests.cluster.story import refused
from tests.health.faults import FAILS
from tests.health.sidecars import ProbingSidecars, Sidecars

NODES = "n1", "n2", "n3"


def serving(size=3):
    """Return a busy Consul cluster in which each forwarding test works."""
    cluster = Sidecars(size, writes=True).configure(profile=profile_of("consul"))
    cluster.status = {node: {"tests_requests": True, "forwarded_age": 1.0} for node in cluster.stories}
    return cluster.run(5)


def idle(cluster):
    cluster.writes = False
    for node in cluster.stories:
        cluster.status[node]["applied_index"] = cluster.logs[node]
    return cluster.run(16)


def test_a_yes_says_what_it_rests_on():
    advice = serving().advice("n1", "n2")
    assert advice.evidence == (
        "n1 and n3 have stored and applied an entry within 1 s, and served a request since their start."
    )
    assert (advice.safe, advice.unchecked) == (True, "")


def test_a_yes_says_that_the_sidecar_of_the_server_cannot_read_its_snapshots():
    cluster = serving()
    cluster["n2"].sidecar = replace(cluster["n2"].sidecar, snapshots_unread=True)
    cluster.run(2)
    for asked in ("n1", "n2"):
        assert cluster.advice(asked, "n2").unchecked == "This assumes that n2 can start from its snapshots."
    assert not cluster.advice("n2", "n3").unchecked


def test_a_cluster_that_no_client_can_write_to_is_not_called_idle():
    cluster = idle(serving()).configure(api_sign=Sign.EXPIRED, profile=profile_of("vault")).run(20)
    for peer in ("n1", "n2"):
        advice = cluster.advice("n3", peer)
        assert (advice.safe, advice.needs_write) == (False, False)
        assert advice.reasons[0].startswith(
            "Writes are blocked. Most servers have an expired certificate. Repair"
        )


def test_an_idle_cluster_needs_one_write():
    cluster = idle(serving())
    advice = cluster.advice("n1", "n2")
    assert advice.needs_write
    assert advice.reasons[0].startswith(
        "The cluster is idle, so nothing shows that n1 and n3 can still store"
    )
    assert cluster.released() == set()
    for node in NODES:
        cluster.status[node]["applied_index"] = cluster.logs[node] = cluster.logs[node] + 1
    assert cluster.run(10).released() == {*NODES}


def test_a_pause_of_a_sidecar_ends_its_proofs_because_it_can_hide_a_restart():
    cluster = serving()
    cluster.writes = False
    assert cluster.run(2).advice("n1", "n2").safe
    cluster["n3"].take(SidecarPaused())
    assert "n3 has not stored and applied" in cluster.run(3).advice("n1", "n2").reasons[0]
    cluster.writes = True
    assert cluster.run(3).advice("n1", "n2").safe


def test_a_follower_whose_disk_hangs_in_an_idle_cluster_misses_that_write():
    cluster = idle(serving())
    for node in ("n1", "n2"):
        cluster.status[node]["applied_index"] = cluster.logs[node] = cluster.logs[node] + 1
    for _ in range(40):
        assert "n2" not in cluster.run(0.5).released()


def test_an_idle_go_service_keeps_its_yes_and_names_the_assumption():
    advice = Sidecars().run(20).advice("n1", "n2")
    assert advice.safe
    assert advice.evidence == "The logs of n1 and n3 are up to date."
    assert advice.unchecked == "This assumes that n1 and n3 can store and apply writes, and serve clients."


@pytest.mark.parametrize(
    "stuck", [lambda _: {"applied_index": 12}, lambda second: {"fsm_pending": 1 + second}]
)
def test_followers_that_store_but_apply_nothing_do_not_allow_the_leaders_restart(stuck):
    cluster = serving()
    for second in range(32):
        cluster.status["n2"] |= stuck(second)
        cluster.status["n3"] |= stuck(second)
        cluster.run(0.5)
    advice = cluster.advice("n2", "n1")
    assert advice.reasons[0].startswith("n2 and n3 have not stored and applied the latest entries.")
    assert not advice.needs_write


def test_a_voter_that_serves_no_request_after_its_start_does_not_count_although_it_did_before():
    cluster = serving()
    cluster.dead = {"n2"}
    cluster.run(3).dead = set()
    for second in range(30):
        cluster.status["n2"]["forwarded_age"] = 4.0 + second
        cluster.run(0.5)
        cluster.status["n2"]["forwarded_age"] += 0.5
        cluster.run(0.5)
    assert (
        cluster.advice("n1", "n3").reasons[0].startswith("n2 has not served a request that needs the leader")
    )
    assert cluster.released() == {"n2"}
    cluster.status["n2"]["forwarded_age"] = 0.1
    assert cluster.run(1).released() == {*NODES}


def test_the_write_probe_is_a_served_request():
    assert "served a request" in ProbingSidecars().run(5).advice("n1", "n2").evidence


@pytest.mark.parametrize("has_seen_it", [True, False])
def test_the_death_of_a_sidecar_does_not_turn_a_no_into_a_yes(has_seen_it):
    cluster = serving()
    cluster.status["n3"]["applied_index"] = 12
    cluster.run(16).stopped = {"n3"}
    if not has_seen_it:
        cluster.restart("n1", store=True)
    assert "no sidecar reports from there" in cluster.run(30).advice("n1", "n2").reasons[0]


def test_beside_a_sidecar_without_proofs_the_yes_names_its_assumption_until_that_sidecar_dies():
    cluster = serving()
    cluster.rewrite = lambda report: (
        replace(report, assessment=replace(report.assessment, proofs=None))
        if report.reporter == "n3"
        else report
    )
    advice = cluster.run(10).advice("n1", "n2")
    assert advice.evidence.startswith("n1 has stored and applied")
    assert advice.unchecked == "This assumes that n3 can store and apply writes, and serve clients."
    cluster.stopped = {"n3"}
    assert "no sidecar reports from there" in cluster.run(10).advice("n1", "n2").reasons[0]


def test_a_voter_that_has_hung_does_not_count_until_its_page_has_ended():
    cluster = serving()
    cluster.frozen = {"n3"}
    cluster.run(30).frozen = set()
    assert cluster.run(45).advice("n1", "n2").reasons[0] == "n3 has failed, and its page is still open."
    assert cluster.run(30).advice("n1", "n2").safe


def test_a_voter_that_was_only_down_keeps_its_short_wait_while_its_page_is_open():
    cluster = serving()
    cluster.dead = {"n3"}
    cluster.run(30).dead = set()
    assert cluster.run(15).advice("n1", "n2").safe
    assert cluster["n1"].series


def test_a_repair_needs_no_write_and_says_that_it_is_one():
    cluster = idle(serving())
    cluster.dead = {"n3"}
    advice = cluster.run(5).advice("n1", "n3")
    assert (advice.safe, advice.evidence) == (True, "This is a repair: n3 does not work at present.")


def test_a_voter_that_only_looks_dead_needs_the_proofs_of_the_others():
    cluster = serving()
    cluster.block("n3", refused)
    cluster.status["n2"]["applied_index"] = 12
    assert "n2 has not stored and applied" in cluster.run(20).advice("n1", "n3").reasons[1]
    cluster.dead = {"n3"}
    assert cluster.run(5).advice("n1", "n3").safe


def test_a_voter_that_works_only_on_open_connections_may_not_restart():
    cluster = serving()
    cluster.block("n3", refused, ways=["in"])
    cluster.run(20)
    for asked in ("n1", "n3"):
        advice = cluster.advice(asked, "n3")
        assert advice.reasons[0].startswith("New connections to the Raft port fail from n1 and n2 to n3.")
        assert not advice.repair
    cluster.dead = {"n3"}
    assert cluster.run(5).advice("n1", "n3").safe


def test_a_sidecar_that_cannot_connect_does_not_turn_the_restart_of_another_voter_into_a_dropout():
    cluster = serving(5)
    cluster.dead = {"n3", "n4"}
    cluster.run(30).dead = set()
    cluster.run(8).block("n2", refused, ways=["out"])
    assert not any("n3" in reason for reason in cluster.run(25).advice("n1", "n5").reasons)


def test_a_follower_that_cannot_forward_may_restart_but_the_other_follower_may_not():
    cluster = serving()
    cluster.evidence["n2"] = [FAILS]
    assert cluster.run(35).released() == {"n1", "n2"}
    assert cluster.advice("n1", "n3").reasons[0].startswith("n2 can't forward requests to the leader.")


def test_a_voter_that_has_marked_itself_as_removed_can_not_return():
    cluster = serving().configure("n3", api_sign=Sign.REMOVED).run(2)
    assert cluster.advice("n1", "n3").reasons[0].startswith("n3 is marked as removed, and can't return")


def test_no_host_says_healthy_while_a_sidecar_without_a_report_has_an_open_alert():
    cluster = serving()
    cluster.deaf = {("n1", "n3")}
    assert cluster.run(40)["n1"].verdict().status == "ok"
    cluster.evidence["n1"] = [ProbeResult("n3", ProbeKind.SIDECAR, Outcome.BAD_ANSWER, has_ticket=True)]
    assert cluster.run(1).view("n1").health.unknown.startswith("The sidecar on n3 has an open alert.")
    assert cluster.view("n1").health.effect != "healthy"
