"""Restarts of Prometheus, of nodes and of sidecars cause no additional alerts."""

import pytest

from lab.raftnodes.cluster import Settings
from tests.e2e.runner import AT_RISK, Scenario, run_scenarios

pytestmark = pytest.mark.lab


def prometheus_restarts(run):
    """Kill one of three nodes, and restart Prometheus while the alerts fire.

    Prometheus needs 5 s until its first scrape. The minute of RaftExporterDown must stay longer than that.
    """
    victim = run.cluster.followers()[0]
    victim.kill()
    expected = {AT_RISK}
    run.until_received(*expected)
    run.monitoring.restart_prometheus()
    run.until_firing(AT_RISK.alert)
    victim.start()
    run.until_resolved()
    return expected


def rolling_restart(run):
    """Restart the node and the sidecar of each member in turn. No alert is sent.

    A sidecar that is away for a minute raises an alert. On a busy machine, its start takes up to 7 s.
    The durations are therefore divided by 2 only.
    """
    for each, node in run.cluster.nodes.items():
        sidecar = run.cluster.sidecars[each]
        sidecar.stop()
        sidecar.start()
        node.stop()
        run.until_state("offline", node, by=[other for other in run.cluster.nodes if other != each])
        node.start()
        run.until_online()
    return set()


@pytest.mark.parametrize(("run", "size", "speed"), [(prometheus_restarts, 3, 5.0), (rolling_restart, 5, 2.0)])
def test_only_the_expected_alerts_fire_and_only_once(run, size, speed, alerting_parts, tmp_path):
    scenario = Scenario("restart", run, size, Settings("500ms", "500ms", "250ms", store="bolt"))
    expected, alert_log = run_scenarios(tmp_path, [scenario], speed)["restart"]
    alert_log.check_each_fired_once(expected.result())
