"""The gauges of the verdict."""

import pytest

from raft_exporter.cluster.evidence import ServerOpinion, WriteResult
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.alerts.series import LABEL_LENGTH
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.views import metrics
from raft_exporter.views.exposition import Exposition
from raft_exporter.views.problem_labels import SteadyTexts
from tests.cluster.story import N1, N2, Configuration, Server, Story, names_all, unreachable
from tests.health.sidecars import ProbingSidecars, Sidecars

URL = "http://sidecar:19641"


def scraper(sidecars, node):
    story = sidecars[node]
    constants = dict.fromkeys(("perf", "wall", "lag", "store_errors"), lambda: 0)
    exposition = Exposition(story.table, now=lambda: sidecars.now, health=story.health, **constants)
    return lambda metric: dict(dict(exposition.collect(url=URL))[metric])


def weights(scrape):
    return {labels[:2]: value for labels, value in scrape(metrics.ALERT).items()}


@pytest.mark.slow
def test_the_gauge_has_each_problem_with_its_texts_and_then_is_0():
    sidecars = Sidecars()
    scrape = scraper(sidecars, "n2")
    assert scrape(metrics.ALERT) == {}
    sidecars.dead = {"n3"}
    sidecars.run(20)
    ((page, weight),) = scrape(metrics.ALERT).items()
    assert (*page[:5], page[-1], weight) == (
        "quorum_at_risk",
        "",
        "",
        "critical",
        "raftquorumatrisk",
        URL,
        4.4,
    )
    assert names_all(" ".join(page), "n3 is down.", "Start n3 (10.0.0.3).")
    sidecars.dead = set()
    sidecars.run(70)
    assert set(scrape(metrics.ALERT).values()) == {0}
    sidecars.run(300)
    assert scrape(metrics.ALERT) == {}


def test_the_gauges_have_the_node_the_members_their_overrides_and_the_leader():
    sidecars = Sidecars()
    sidecars["n1"].override("n2", "ignore")
    leader, follower = scraper(sidecars.run(1), "n1"), scraper(sidecars, "n3")
    assert follower(metrics.WITNESS) == {("n3", "n3", URL): 4}
    assert follower(metrics.SHARE) == {(): 1 / 3}
    assert (leader(metrics.LEADER_TERM), follower(metrics.LEADER_TERM)) == ({("n1", "n1", URL): 3}, {})
    assert leader(metrics.PEER)["n2", "n2", "ignore", URL] == 0
    assert {labels[0]: value for labels, value in follower(metrics.PEER).items()} == {
        "n1": 1,
        "n2": 0,
        "n3": 1,
    }
    sidecars.leader = "n3"
    sidecars.run(1)
    assert set(leader(metrics.LEADER_TERM).values()) == {0}


def test_a_ticket_has_its_member_and_its_texts():
    sidecars = Sidecars(5)
    sidecars.dead = {"n3"}
    ((ticket, weight),) = scraper(sidecars.run(20 + TICKET_WAIT), "n2")(metrics.ALERT).items()
    assert (*ticket[:5], ticket[-1], weight) == (
        "peer_offline",
        "n3",
        "n3",
        "warning",
        "raftpeeroffline",
        URL,
        4.4,
    )
    assert names_all(" ".join(ticket), "n3 is down.", "Start n3 (10.0.0.3).")


def test_the_page_about_a_missing_voter_has_no_ticket_beside_it():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    assert weights(scraper(sidecars.run(20 + TICKET_WAIT), "n1")).keys() == {("quorum_at_risk", "")}


def worsened(scrape):
    """Return the check and the label ``raft_worsened`` of each open alert."""
    at = metrics.ALERT.labels.index("raft_worsened")
    return {(labels[0], labels[at]) for labels, value in scrape(metrics.ALERT).items() if value}


def test_a_page_gets_another_label_when_the_writes_that_may_stop_do_stop():
    sidecars = ProbingSidecars().run(10)
    sidecars.block("n1", unreachable, ways=["in"])
    scrape = scraper(sidecars.run(25), "n2")
    assert worsened(scrape) == {("leader_unresponsive", "")}
    sidecars.all_probes(WriteResult.FAILED).run(12)
    assert worsened(scrape) == {("leader_unresponsive", ""), ("leader_unresponsive", "true")}


def members(sidecars, node):
    return {labels[0]: value for labels, value in scraper(sidecars, node)(metrics.PEER).items()}


@pytest.mark.parametrize("restart_time", [0.0, 300.0])
def test_a_member_that_is_away_is_minus_1_and_only_an_override_makes_it_0(restart_time):
    sidecars = Sidecars().configure(restart_time=restart_time)
    sidecars.dead = {"n3"}
    assert members(sidecars.run(20), "n1") == {"n1": 1, "n2": 1, "n3": -1}
    sidecars["n2"].override("n3", "ignore")
    assert members(sidecars.run(1), "n1") == {"n1": 1, "n2": 1, "n3": 0}


def test_only_a_sidecar_that_can_judge_exports_a_member_as_away_and_then_a_0():
    sidecars = Sidecars()
    judge, cut_off = scraper(sidecars.run(1), "n1"), scraper(sidecars, "n3")
    assert judge(metrics.AWAY) == {}
    sidecars.block("n3", unreachable, reports=True)
    sidecars.run(20)
    assert (judge(metrics.AWAY), cut_off(metrics.AWAY)) == ({("n3",): 1}, {})
    sidecars["n2"].override("n3", "ignore")
    sidecars.run(1)
    assert judge(metrics.AWAY) == {("n3",): 0}


def test_an_alert_names_the_repair_that_ends_it():
    sidecars = Sidecars()
    scrape = scraper(sidecars, "n1")
    sidecars.dead = {"n3"}
    sidecars.run(20)
    (page,) = (dict(zip(metrics.ALERT.labels, each, strict=True)) for each in scrape(metrics.ALERT))
    assert (page["raft_subject"], page["raft_repair"], scrape(metrics.REPAIR)) == ("cluster", "tolerance", {})
    sidecars.dead = set()
    sidecars.run(70)
    assert scrape(metrics.REPAIR) == {("writes",): 1, ("tolerance",): 2}


def test_a_member_that_has_returned_is_1_again():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(20).dead = set()
    assert members(sidecars.run(70), "n1") == {"n1": 1, "n2": 1, "n3": 1}


def test_a_silent_sidecar_beside_a_working_server_leaves_its_member_at_1():
    sidecars = Sidecars()
    sidecars.stopped = {"n3"}
    assert members(sidecars.run(20), "n1") == {"n1": 1, "n2": 1, "n3": 1}


def test_each_member_is_minus_1_at_a_sidecar_that_is_alone():
    sidecars = Sidecars()
    sidecars.block("n3", unreachable, reports=True)
    assert members(sidecars.run(14), "n3") == {"n1": -1, "n2": -1, "n3": -1}


def test_an_isolation_gets_its_ticket_beside_a_lost_quorum_that_is_only_suspected():
    sidecars = Sidecars()
    sidecars.block("n3", unreachable, reports=True)
    scrape = scraper(sidecars.run(14), "n3")
    assert weights(scrape).keys() == {("quorum_lost", "")}
    sidecars.run(2 * TICKET_WAIT)
    assert weights(scrape).keys() == {("quorum_lost", ""), ("node_isolated", "n3")}


def test_the_shares_total_1_while_the_sidecar_of_a_removed_member_is_cut_off():
    sidecars = Sidecars()
    sidecars.block("n3", unreachable, reports=True)
    sidecars.run(20).evidence |= {node: [Configuration((N1, N2), 2)] for node in ("n1", "n2")}
    sidecars.run(5)
    assert sum(scraper(sidecars, node)(metrics.SHARE)[()] for node in sidecars.stories) == 1


def test_a_sidecar_that_becomes_alone_calls_no_problem_solved_and_names_the_unreachable_members():
    sidecars = Sidecars()
    scrape = scraper(sidecars, "n3")
    sidecars.dead = {"n2"}
    sidecars.run(20)
    assert ("quorum_at_risk", "") in weights(scrape)
    sidecars.block("n3", unreachable, reports=True)
    sidecars.run(30 + 2 * TICKET_WAIT)
    assert weights(scrape) == {("node_isolated", "n3"): 4.4, ("quorum_lost", ""): 1.4}
    (lost,) = (labels for labels in scrape(metrics.ALERT) if labels[0] == "quorum_lost")
    assert "(10.0.0." in " ".join(lost)


@pytest.mark.slow
def test_a_node_of_another_cluster_withdraws_its_tickets_but_not_its_pages():
    sidecars = Sidecars()
    scrape = scraper(sidecars, "n3")
    sidecars.blocked = {("n3", "n2"): unreachable}
    sidecars.run(30 + TICKET_WAIT).blocked["n2", "n3"] = unreachable
    sidecars.run(45)
    assert weights(scrape)["quorum_at_risk", ""] >= 2
    assert weights(scrape)["peer_unreachable", "n2"] >= 2
    for node, cluster_id in (("n1", "old"), ("n2", "old"), ("n3", "new")):
        sidecars.evidence[node] = [ServerOpinion(cluster_id=cluster_id)]
    sidecars.run(25)
    assert weights(scrape)["two_clusters", "n3"] >= 2
    assert weights(scrape)["peer_unreachable", "n2"] == 0
    assert ("quorum_at_risk", "") not in weights(scrape)


def test_a_sidecar_that_is_alone_keeps_its_own_view_for_the_released_rules():
    sidecars = Sidecars()
    sidecars.block("n3", reports=True)
    scrape = scraper(sidecars.run(20), "n3")
    assert scrape(metrics.HEALTH_CHECK)["quorum_lost", ""] == 1
    assert (scrape(metrics.CLUSTER_FAILURE_TOLERANCE), scrape(metrics.WRITES)) == ({(): -1}, {(): False})


@pytest.mark.slow
def test_a_problem_that_the_others_do_not_confirm_weighs_less_than_any_witness():
    sidecars = Sidecars(5)
    sidecars["n5"].health._enter_verdict = lambda *_: ([], [])  # as if the vote had rejected it
    sidecars.dead = {"n2"}
    scrape = scraper(sidecars.run(70), "n5")
    assert weights(scrape) == {}
    sidecars.run(10)
    assert weights(scrape) == {("peer_offline", "n2"): 0.5}


@pytest.mark.parametrize("check", CHECKS, ids=lambda check: check.name)
def test_each_first_step_fits_into_two_labels_with_room_for_an_address(check):
    name = "consul-server-12.eu-central-1.internal"
    for system in ("vault", "consul", "nomad", "rqlite", "weaviate", ""):
        about = TemplateContext([name], profile=profile_of(system))
        assert (
            max(len(check.step_for(cause, about)) for cause in (None, *check.causes)) <= 2 * LABEL_LENGTH - 70
        )


def test_a_text_starts_no_new_series_for_each_number():
    texts, key = SteadyTexts(Sidecars()["n1"].table), ("peer_offline", "n3")

    def shown(text, at=700.0):
        return texts.of({key: text}, at)[key]

    assert shown("n3 lacks 5 entries.", at=0.0) == "n3 lacks 5 entries."
    assert shown("n3 lacks 80 entries.", at=599.0) == "n3 lacks 5 entries."
    assert shown("n3 lacks 90 entries.", at=600.0) == "n3 lacks 90 entries."
    assert shown("n3 is offline: it is sealed.") == "n3 is offline: it is sealed."
    for text in (
        "Lost: vault-{}.",
        "Lost: n{}, n4.",
        "The others use 10.0.0.{}:8201.",
        "Lost: {}.b.example.",
    ):
        assert [shown(text.format(number)) for number in (2, 1)] == [text.format(2), text.format(1)]
    assert shown("x" * 500) == "x" * 197 + "..."


def test_a_name_that_is_a_number_is_no_figure():
    texts = SteadyTexts(Story(N1, Server("2", "b:1"), Server("3", "c:1")).table)
    for text in ("Lost: 2.", "Lost: 3."):
        assert texts.of({("quorum_lost", ""): text}, 0.0) == {("quorum_lost", ""): text}


@pytest.mark.parametrize(
    ("text", "is_steady"),
    [
        ("Writes still work, with {} of 5 voters.", False),
        ("The cluster needs 5 of its 9 voters, and has {}.", False),
        ("{} of 10 GiB are free.", True),
    ],
)
def test_a_count_of_voters_is_always_current(text, is_steady):
    texts, key = SteadyTexts(Sidecars()["n1"].table), ("peer_offline", "n3")
    texts.of({key: text.format(3)}, 0.0)
    assert texts.of({key: text.format(4)}, 5.0) == {key: text.format(3 if is_steady else 4)}
