"""A notification does not link to the host that its reader reboots next."""

from raft_exporter.views import metrics
from raft_exporter.views.discovery import better_url, target_groups
from raft_exporter.views.verdict_metrics import VerdictMetrics
from tests.health.sidecars import Sidecars

URLS = {node: f"https://{node}:19641" for node in ("n1", "n2", "n3")}


def test_a_sidecar_beside_a_dead_node_links_to_one_that_reports_and_whose_node_works():
    sidecars = Sidecars()
    state, health = sidecars["n3"].table, sidecars["n3"].health
    exported = VerdictMetrics(
        state, health, lambda: better_url(state, lambda: target_groups(state, URLS), sidecars.now)
    )

    def links():
        families = dict(exported.collect(health.verdict(state, sidecars.now), 1, "own", sidecars.now))
        return {
            labels[-1]: bool(value)
            for labels, value in sorted(families[metrics.ALERT], key=lambda each: each[1])
        }

    sidecars.dead, sidecars.leader = {"n1"}, "n2"
    sidecars.run(20)
    assert links() == {"own": True}
    sidecars.dead, sidecars.leader = {"n1", "n3"}, ""
    sidecars.run(8)
    assert links() == {"own": False, URLS["n2"]: True}
    sidecars.stopped = {"n2"}
    sidecars.run(8)
    assert links()["own"]
