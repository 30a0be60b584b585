"""Neither old evidence, a silent sidecar nor a check that is turned off turns a no into a yes."""

from raft_exporter.cluster.evidence import ServerOpinion, Sign
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.problems.problem import Phase
from raft_exporter.health.write_sentences import WriteEffect
from tests.cluster.story import gone, refused, unanswered, unreachable
from tests.health.sidecars import ProbingSidecars, Sidecars

OUTDATED = "The sidecar has not checked the cluster in the last seconds. Ask again in a few seconds."


def test_an_old_verdict_allows_no_restart():
    sidecars = Sidecars(non_voters=1)
    story = sidecars["n1"]
    assert sidecars.advice("n1", "n4").safe
    assert restart_advice(story.table, story.health, "n4", sidecars.now + 5).reasons == (OUTDATED,)


def test_the_doubt_of_one_sidecar_is_enough():
    sidecars = Sidecars()
    sidecars.blocked["n2", "n3"] = unanswered
    for _ in range(8):
        reasons = sidecars.run(3).advice("n1", "n1").reasons
        assert reasons[0] in {
            "n3 is not healthy, according to the sidecar on n2.",
            "n3 is unreachable from n2.",
        }


def test_a_leader_that_its_followers_still_name_is_not_out_of_action():
    sidecars = Sidecars().never_heard(stopped={"n1"})
    sidecars.block("n1", refused, ways=["in"])
    sidecars.run(10).not_following = {"n3"}
    for _ in range(10):
        assert not sidecars.run(1).advice("n2", "n1").safe


def test_a_host_that_was_cut_off_has_dropped_out():
    sidecars = Sidecars(writes=True).run(6)
    sidecars.block("n3", unreachable, reports=True)
    sidecars.run(12).blocked, sidecars.deaf = {}, set()
    reasons = sidecars.run(15).advice("n1", "n2").reasons
    assert reasons[0] == "n3 has dropped out recently, and must first keep up for 30 s."


def test_the_restart_of_a_voter_that_is_only_cut_off_is_no_repair():
    sidecars = Sidecars().configure("n3", api_sign=Sign.REMOVED)
    sidecars.block("n3", unreachable, ways=["out"])
    sidecars.not_following = {"n3"}
    advice = sidecars.run(10).advice("n1", "n3")
    assert not advice.repair
    assert advice.reasons[0].startswith("n3 is marked as removed")


def test_a_voter_that_has_failed_in_gossip_does_not_count_even_if_its_check_is_turned_off():
    sidecars = Sidecars().configure(disabled=frozenset({"peer_unreachable"}))
    sidecars.evidence["n1"] = [ServerOpinion(failed_in_gossip=("n3",))]
    assert sidecars.run(25).advice("n1", "n2").reasons[0] == "n3 has a problem whose check is turned off."


def test_a_sidecar_with_an_internal_error_allows_no_restart():
    sidecars = Sidecars()
    sidecars["n1"].health.fail(RuntimeError("a bug"))
    assert (
        sidecars.advice("n1", "n2").reasons[0].startswith("A health check has failed with an internal error.")
    )


def test_auto_unseal_needs_the_report_of_the_leader_even_if_its_checks_are_turned_off():
    disabled = frozenset(check.name for check in CHECKS if check.detection.of_leader)
    sidecars = Sidecars(writes=True).configure(auto_unseal=True, disabled=disabled)
    sidecars.stopped = {"n1"}
    assert sidecars.run(10).advice("n2", "n1").reasons[0].startswith("Only the leader's sidecar knows")


def test_a_server_that_deletes_its_snapshots_may_not_restart_after_its_sidecar_has_stopped():
    sidecars = Sidecars(writes=True).configure("n3", api_sign=Sign.SNAPSHOTS_DELETED).run(3)
    before = sidecars.advice("n1", "n3").reasons
    sidecars.stopped = {"n3"}
    assert "snapshots" in before[0]
    assert sidecars.run(10).advice("n1", "n3").reasons == before


def test_a_voter_does_not_count_as_soon_as_its_own_sidecar_reports_it_as_down():
    sidecars = Sidecars()
    sidecars["n1"].take(gone("n3"))
    assert sidecars.advice("n1", "n2").reasons[0] == "n3 is down, according to its sidecar."


def test_a_voter_that_looks_dead_may_win_an_election_that_has_only_just_begun():
    sidecars = Sidecars()
    sidecars.dead, sidecars.stopped, sidecars.leader = {"n1"}, {"n1"}, ""
    sidecars.block("n1", refused)
    assert sidecars.run(5).advice("n2", "n1").reasons[0].startswith("The cluster has no leader.")
    assert sidecars.run(5).advice("n2", "n1").safe


def test_no_follower_may_restart_while_writes_may_stop():
    sidecars = ProbingSidecars().run(5)
    sidecars.evidence["n2"] = [ServerOpinion(failed_in_gossip=("n1",))]
    assert sidecars.run(4).advice("n2", "n3").reasons[0].startswith(WriteEffect.MAY_STOP)


def test_an_unverified_problem_of_a_non_voter_forbids_no_restart():
    sidecars = Sidecars(non_voters=1).configure("n4", free_disk=0).run(50)
    sidecars.stopped = {"n4"}
    assert Phase.UNVERIFIED in {each.phase for each in sidecars.run(8)["n1"].active}
    assert sidecars.advice("n1", "n2").safe
