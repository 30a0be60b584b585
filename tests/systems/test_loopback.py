"""Real servers on loopback. These tests need no root."""

import pytest

from lab.alert_log import FIRED_ONCE
from lab.monitoring import Alerting
from lab.servers.cluster import Cluster
from lab.servers.systems import SYSTEMS
from lab.servers.variants import EXAMPLE, ONE_LINE
from raft_exporter.demo.cluster import until
from raft_exporter.web.client import Credentials, SidecarClient
from tests.e2e.accelerated_sidecar import SPEED
from tests.e2e.runner import AT_RISK, TIMEOUT


@pytest.mark.slow
def test_all_checks_pass_with_the_example_for_openbao(home):
    cluster = home.run(Cluster("openbao", EXAMPLE, home.path))
    leader = cluster.leader()
    sidecar = cluster.sidecars[leader.id]
    client = SidecarClient(sidecar.url, Credentials())

    def all_pass():
        """Return whether the checks pass, except those of unused sources and of the blind spots."""
        optional = {"observer", "write probe", "can't see", "not supported"}
        return {each.ok for each in client.checkup().checks if each.name not in optional} == {True}

    until("all checks pass", lambda: sidecar.view() and all_pass())
    view = client.cluster()
    assert (view.node.id, view.node.role, view.node.leader) == (leader.id, "leader", leader.id)
    assert [member.id for member in view.members] == ["n1", "n2", "n3"]


@pytest.mark.part("other")
@pytest.mark.parametrize("system", [name for name, server in SYSTEMS.items() if server.removes_dead_servers])
def test_a_dead_server_raises_each_alert_once_although_the_cluster_removes_it(system, home):
    cluster = home.run(Cluster(system, ONE_LINE, home.path))
    alerting = home.run(Alerting(home.path, {"": cluster.targets}, interval="2s", speed=SPEED))
    until("the rules see all voters", lambda: alerting.sees_whole(""), TIMEOUT)
    victim, other = cluster.followers()
    members = cluster.sidecars["n1"].view()["members"]
    (peer,) = (each["id"] for each in members if each["address"].startswith(f"{victim.host}:"))
    victim.kill()
    expected = (AT_RISK,)
    until("the alerts", lambda: alerting.alert_log().all_received(expected), TIMEOUT)
    until("its removal", lambda: victim.host not in other.members(), TIMEOUT)
    covered = f'raft_health_check{{check="peer_offline", peer="{peer}"}} == 1'
    until("the problem that its page covers", lambda: alerting.query(covered), TIMEOUT)
    victim.start()
    until("the end of the alerts", lambda: alerting.alert_log().all_resolved(), TIMEOUT)
    assert alerting.alert_log().status_changes() == dict.fromkeys(expected, FIRED_ONCE)
    # When RaftQuorumAtRisk is resolved, its list of the members that are down can be empty.
    texts = [
        alert.annotations["description"]
        for each in alerting.notifications
        for alert in each.alerts
        if (alert.name, alert.status) != ("RaftQuorumAtRisk", "resolved")
    ]
    assert all(victim.name in text for text in texts), texts
