"""Planned work with real nodes, sidecars and Prometheus. Only one sidecar has the override."""

from contextlib import ExitStack

import pytest

from lab.monitoring import WHOLE, Monitoring
from lab.programs import find
from lab.raftnodes.cluster import Cluster
from raft_exporter.demo.cluster import until
from raft_exporter.demo.monitoring import Watch, shipped_rules
from raft_exporter.runtime.secret import Secret
from raft_exporter.web.client import Credentials, SidecarClient

pytestmark = pytest.mark.part("lab")  # it depends on real elections

PATIENCE = 180.0
OVERRIDE = {"RaftOverrideActive"}
FAULT = {"RaftQuorumAtRisk", "RaftExporterDown"}
"""The second is about the sidecar of a working member. It fires after a minute, as a muted ticket would."""


@pytest.fixture
def clusters(tmp_path):
    """Run clusters whose sidecars have different tokens, so that they do not share overrides."""
    find("raftnode")
    found = {}
    with ExitStack() as stack:
        for name in ("other", "own", "none"):
            (tmp_path / name).mkdir()
            cluster = Cluster(tmp_path / name)
            for node, sidecar in cluster.sidecars.items():
                token = f"the-token-of-{node}-alone"
                sidecar.env = {"RAFT_EXPORTER_TOKEN": token}
                sidecar.client = SidecarClient(sidecar.url, Credentials(token=Secret(token)))
            found[name] = stack.enter_context(cluster)
        yield found


def test_an_override_at_one_sidecar_mutes_all_alerts_about_its_member(clusters, tmp_path):
    """The sidecar of another member has the override, or that of a host that is switched off, or none."""
    find("prometheus")
    watch = Watch({name: cluster.targets for name, cluster in clusters.items()}, shipped_rules(tmp_path))
    with Monitoring(tmp_path, watch) as monitoring:

        def fired():
            """Return all alerts that have fired so far, by cluster."""
            samples = monitoring.query('max_over_time(ALERTS{alertstate="firing"}[1h])')
            return {
                name: {each.labels["alertname"] for each in samples if each.labels["cluster"] == name}
                for name in clusters
            }

        until("Prometheus answers", monitoring.ready, PATIENCE)
        until("all clusters are healthy", lambda: len(monitoring.query(WHOLE)) == len(clusters), PATIENCE)
        stopped = {name: cluster.followers()[0].id for name, cluster in clusters.items()}
        for name, holder in (("other", clusters["other"].leader().id), ("own", stopped["own"])):
            client = clusters[name].sidecars[holder].client
            client.set_override(stopped[name], "ignore", 3600.0, "eve", "disk swap")
        healthy = {"other": OVERRIDE, "own": OVERRIDE, "none": set()}
        until("Prometheus knows the overrides", lambda: fired() == healthy, PATIENCE)
        for name, member in stopped.items():
            clusters[name].nodes[member].stop()
            if name != "other":
                clusters[name].sidecars[member].stop()
        clusters["none"].sidecars[clusters["none"].followers()[0].id].stop()
        until("the alerts without an override", lambda: fired()["none"] >= FAULT, PATIENCE)
        assert fired() == healthy | {"none": FAULT}
