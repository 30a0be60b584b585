"""The gauges of the verdict."""

import pytest

from raft_exporter.health.checks import CHECKS
from raft_exporter.views import metrics
from raft_exporter.views.exposition import Exposition
from raft_exporter.views.problem_labels import ProblemLabels
from tests.cluster.sidecars import Sidecars
from tests.cluster.story import N1, Server, Story, agreed


def scraper(sidecars, node):
    story = sidecars[node]
    constants = dict.fromkeys(("perf", "wall", "lag", "store_errors"), lambda: 0)
    exposition = Exposition(story.table, now=lambda: sidecars.now, health=story.health, **constants)
    return lambda metric: dict(dict(exposition.collect())[metric])


def test_the_gauge_has_each_problem_with_its_texts_holds_it_and_then_is_0():
    sidecars = Sidecars()
    scrape = scraper(sidecars, "n2")
    assert scrape(metrics.ALERT) == {}
    sidecars.dead = {"n3"}
    sidecars.run(20)
    offline = (
        *("peer_offline", "n3", "n3", "refused", "n3 is offline: the Raft port refuses connections."),
        *("Start n3. If it does not stay up, read the end of its log.", ""),
    )
    assert scrape(metrics.ALERT)[offline] == 1
    sidecars.dead = set()
    sidecars.run(55)
    assert {labels[0] for labels, value in scrape(metrics.ALERT).items() if value} == {
        "peer_offline",
        "quorum_at_risk",
    }
    sidecars.run(15)
    assert set(scrape(metrics.ALERT).values()) == {0}
    sidecars.run(300)
    assert scrape(metrics.ALERT) == {}


def test_a_part_and_a_muted_problem_are_not_in_the_gauge():
    sidecars = Sidecars()
    scrape = scraper(sidecars, "n3")
    sidecars.dead = {"n2"}
    sidecars.run(20)["n1"].override("n2", "ignore")
    sidecars.run(1)
    assert scrape(metrics.ALERT) == {}
    sidecars.dead, sidecars.leader = {"n1", "n2"}, ""
    sidecars.run(20)
    assert [labels[0] for labels, value in scrape(metrics.ALERT).items() if value] == ["quorum_lost"]


def test_a_sidecar_that_is_alone_exports_no_problem_but_keeps_its_own_view_for_prometheus():
    sidecars = Sidecars()
    sidecars.block("n3", reports=True)
    scrape = scraper(sidecars.run(20), "n3")
    assert (scrape(metrics.ALERT), scrape(metrics.ALONE)) == ({}, {(): True})
    assert scrape(metrics.HEALTH_CHECK)["quorum_lost", ""] == 1
    assert (scrape(metrics.CLUSTER_FAILURE_TOLERANCE), scrape(metrics.WRITES)) == ({(): -1}, {(): False})
    assert scraper(sidecars, "n1")(metrics.ALONE) == {(): False}


@pytest.mark.parametrize("check", CHECKS, ids=lambda check: check.name)
def test_each_first_step_fits_into_two_labels(check):
    name = "consul-server-12.eu-central-1.internal"
    for step in (check.step(cause, name) for cause in (None, *check.causes)):
        ((labels, _),) = ProblemLabels(Story().table).alerts([agreed(check)._replace(step=step)], 0.0)
        assert " ".join(labels[-2:]).strip() == step
        assert max(map(len, labels)) <= 200


def test_a_name_that_is_a_number_is_no_figure():
    labels = ProblemLabels(Story(N1, Server("2", "b:1"), Server("3", "c:1")).table)
    for text in ("Lost: 2.", "Lost: 3."):
        assert labels.alerts([agreed(CHECKS[0], summary=text)], 0.0)[0][0][4] == text
