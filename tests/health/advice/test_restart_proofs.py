"""The proofs that the restart of a working voter needs. n1 leads, and the cluster has three voters."""

import pytest

from raft_exporter.cluster.evidence import Outcome, Server, ServerOpinion, Sign
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck
from tests.cluster.story import FIVE, probe, refused, unreachable
from tests.health.sidecars import Sidecars


def hang(sidecars, node, seconds=8):
    """Let a follower store no entries, as with a hung disk."""
    sidecars.without_entries = {node}
    sidecars.run(seconds).without_entries = set()
    return sidecars


def restart(sidecars, node, *, with_sidecar=False):
    sidecars.dead = {node}
    if sidecars.leader == node:
        sidecars.leader = "n2" if node == "n1" else "n1"
    sidecars.run(2).dead = set()
    return sidecars.restart(node) if with_sidecar else sidecars


def seconds_until_yes(sidecars, peer, asked="n1"):
    began = sidecars.now
    while not sidecars.run(0.5).advice(asked, peer).safe:
        assert sidecars.now - began < 120, sidecars.advice(asked, peer).reasons
    return sidecars.now - began


@pytest.fixture
def sidecars():
    return Sidecars(writes=True).run(6)


def test_a_check_must_declare_its_bearing_on_restarts():
    fields = {name: getattr(CHECKS[0], name) for name in HealthCheck.__struct_fields__ if name != "restart"}
    with pytest.raises(TypeError, match="restart"):
        HealthCheck(**fields)


def test_a_good_moment_of_a_follower_whose_disk_hangs_allows_no_restart_of_another_voter(sidecars):
    hang(sidecars, "n2").run(6)
    assert sidecars.released() == {"n2"}
    assert sidecars.advice("n1", "n3").reasons == (
        "n2 has dropped out recently, and must first keep up for 30 s.",
        "While n3 restarts, the cluster may lose its quorum.",
        "This ends by itself, if nothing else goes wrong with n2.",
    )
    assert seconds_until_yes(sidecars, "n3") == pytest.approx(30 - 6, abs=2)


def test_after_three_dropouts_a_voter_must_keep_up_for_longer(sidecars):
    hang(hang(hang(sidecars, "n2", 6).run(5), "n2", 6).run(5), "n2", 6)
    assert seconds_until_yes(sidecars, "n3") == pytest.approx(90, abs=2)


def test_a_hang_soon_after_a_restart_is_a_dropout(sidecars):
    hang(restart(sidecars, "n2").run(16), "n2")
    assert seconds_until_yes(sidecars, "n3") == pytest.approx(30, abs=2)


def test_a_voter_that_gets_its_entries_late_after_a_restart_has_not_dropped_out(sidecars):
    hang(restart(sidecars, "n2").run(7), "n2", 6)
    assert seconds_until_yes(sidecars, "n3") < 5


@pytest.mark.parametrize("with_sidecar", [False, True], ids=["servers", "hosts"])
def test_two_rolling_restarts_wait_only_seconds_even_if_one_server_restarts_twice_in_a_row(
    sidecars, with_sidecar
):
    for node in ("n2", "n3", "n1", "n1", "n3", "n2"):
        assert seconds_until_yes(sidecars, node, asked=node) < 10
        restart(sidecars, node, with_sidecar=with_sidecar).run(8 * (node == "n1"))


def test_a_voter_that_crashes_twice_has_dropped_out(sidecars):
    assert 3 < seconds_until_yes(restart(sidecars, "n2"), "n3") < 10
    assert 30 < seconds_until_yes(restart(sidecars, "n2"), "n3") < 37


def test_a_restart_that_no_sidecar_has_noticed_makes_no_crash_of_the_next_round(sidecars):
    restart(restart(restart(sidecars, "n2").run(8), "n3").run(8), "n2")
    assert seconds_until_yes(sidecars, "n3") < 10


@pytest.mark.parametrize("result", [unreachable, refused], ids=["drop", "reject"])
def test_a_link_that_has_just_failed_is_no_restart(sidecars, result):
    sidecars.blocked["n2", "n3"] = result
    sidecars.run(12).blocked.clear()
    assert 28 < seconds_until_yes(sidecars, "n1") < 50


def test_a_dropout_outlasts_the_restart_of_each_sidecar(sidecars):
    hang(sidecars, "n2")
    for node in ("n1", "n2", "n3"):
        sidecars.restart(node).run(4)
    assert seconds_until_yes(sidecars, "n3") == pytest.approx(30 - 12, abs=2)


def test_the_repair_of_a_dead_voter_does_not_wait_for_the_past_of_another(sidecars):
    hang(sidecars, "n2").run(2).dead = {"n3"}
    assert sidecars.run(3).advice("n1", "n3").safe


def test_five_voters_keep_their_reserve_after_a_dropout():
    sidecars = hang(Sidecars(5, writes=True).run(3), "n2").run(4)
    assert "While n3 restarts, one more failure stops writes." in sidecars.advice("n1", "n3").reasons


def test_a_voter_with_a_problem_does_not_count_unless_its_check_is_turned_off(sidecars):
    sidecars.answers_with["n2"] = {"term": 500}
    sidecars.status["n2"] = {"term": 500}
    sidecars.run(70)
    assert "term" in sidecars.advice("n1", "n3").reasons[0]
    assert sidecars.advice("n1", "n2").safe
    assert sidecars.configure(disabled=frozenset({"term_too_high"})).run(2).advice("n1", "n3").safe


@pytest.mark.parametrize(
    ("rejected", "released"), [("n2", {"n2"}), ("n1 n2 n3", {"n1", "n2", "n3"})], ids=["one", "all"]
)
def test_a_voter_whose_new_certificate_has_another_ca_does_not_count(sidecars, rejected, released):
    for peer in rejected.split():
        sidecars.answers_with[peer] = {"outcome": Outcome.BAD_ANSWER, "sign": Sign.OTHER_CA}
    assert sidecars.run(40).released() == released


def test_a_refusal_names_the_member_that_may_wait_for_its_promotion():
    assert Sidecars(2, non_voters=1).advice("n1", "n2").reasons == (
        "While n2 restarts, the cluster has no quorum.",
        "If the cluster is about to promote n3, this ends by itself.",
    )


def test_a_refusal_for_another_maintenance_says_that_it_ends_by_itself(sidecars):
    sidecars.maintain("n1")
    assert "ends by itself" in sidecars.run(3).advice("n1", "n3").reasons[-1]


def test_a_ticket_about_a_sidecar_has_no_bearing(sidecars):
    sidecars.configure("n2", reload_failed=True).run(70)
    assert [problem.check.name for problem in sidecars["n1"].verdict().problems] == ["reload_failed"]
    assert sidecars.released() == {"n1", "n2", "n3"}


def test_no_restart_is_safe_while_no_api_names_the_leader(sidecars):
    sidecars.status = dict.fromkeys(sidecars.stories)
    assert sidecars.run(6).released() == set()
    assert "can't tell which server is the leader" in sidecars.advice("n1", "n3").reasons[0]


def test_a_known_leader_is_not_enough_while_no_sidecar_would_notice_its_hang():
    sidecars = Sidecars().run(12)
    sidecars.stopped = {"n1"}
    assert sidecars.run(6)["n2"].verdict().leader == "n1"
    assert sidecars.advice("n2", "n1").reasons[0].startswith("The sidecar has no proof that writes work.")


class OnlyProbes(Sidecars):
    """No source names the leader."""

    def _observed(self, node):
        return (probe(peer, last_log_index=10) for peer in self.stories)


def test_with_probes_alone_a_yes_says_what_it_assumes():
    advice = OnlyProbes().run(5).advice("n1", "n2")
    assert advice.safe
    assert advice.unchecked == (
        "No data source names the leader, so this assumes that writes work. "
        "This assumes that n1 and n3 can store and apply writes, and serve clients."
    )


@pytest.mark.parametrize("node", ["n1", "n3"])
def test_an_api_that_has_never_answered_could_have_named_the_leader(node):
    sidecars = OnlyProbes()
    sidecars[node].table.inputs.up["node"] = False
    assert not sidecars.run(5).advice("n1", "n2").safe


class AtLoopback(Sidecars):
    servers = (Server("n1", "127.0.0.1:7000"), *FIVE[1:])


def test_a_leader_with_a_loopback_address_must_not_restart_but_a_follower_may():
    sidecars = AtLoopback().run(5)
    for node in sidecars.stories:
        assert sidecars.advice(node, "n1").reasons[0].startswith("n1 has a loopback address")
    sidecars.leader = "n2"
    assert sidecars.run(10).advice("n1", "n1").safe


def test_the_page_names_the_loopback_address_if_no_leader_lasts():
    sidecars = AtLoopback()
    sidecars.leader = ""
    (page,) = (each for each in sidecars.run(30)["n2"].verdict().problems if each.check.name == "no_leader")
    assert "n1 has a loopback address" in page.title
    assert "peers.json" in page.step


def test_a_seal_that_fails_forbids_restarts_even_if_its_check_is_turned_off(sidecars):
    sidecars.evidence["n1"] = [ServerOpinion(seal_fails=True)]
    assert sidecars.configure(disabled=frozenset({"seal_failing"})).run(2).released() == set()


@pytest.mark.parametrize(("since_restart", "is_dropout"), [(2, False), (25, True)])
def test_a_follower_that_lacks_a_leader_just_after_another_restart_has_not_dropped_out(
    since_restart, is_dropout
):
    sidecars = Sidecars()
    sidecars.dead = {"n2"}
    sidecars.run(3).dead = set()
    sidecars.run(since_restart).not_following = {"n3"}
    assert not sidecars.run(8).advice("n1", "n2").safe
    sidecars.not_following = set()
    assert sidecars.run(8).advice("n1", "n2").safe is not is_dropout


@pytest.mark.parametrize(("seconds", "is_dropout"), [(4, False), (10, True)])
def test_a_follower_that_learns_late_of_a_new_leader_has_not_dropped_out(seconds, is_dropout):
    """The probes have missed the quick restart that caused the election."""
    sidecars = Sidecars().run(6)
    sidecars.leader, sidecars.not_following = "n2", {"n1"}
    assert not sidecars.run(seconds).advice("n2", "n3").safe
    sidecars.not_following = set()
    assert sidecars.run(8).advice("n2", "n3").safe is not is_dropout


def test_voters_that_crash_together_twice_have_dropped_out():
    sidecars = Sidecars(5, writes=True).run(3)
    waits = []
    for crashed in ({"n2", "n3"}, {"n2", "n3", "n4"}):
        sidecars.dead = crashed
        sidecars.run(2).dead = set()
        waits.append(seconds_until_yes(sidecars, "n1"))
    assert waits[0] < 10
    assert 30 < waits[1] < 37
