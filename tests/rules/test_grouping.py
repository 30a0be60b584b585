"""The groups of the example configuration, in a real Alertmanager."""

import pytest

from lab.acceleration import accelerated
from lab.monitoring import alertmanager_alone
from raft_exporter.demo.cluster import until
from raft_exporter.demo.receiver import Receiver
from raft_exporter.runtime.packaged_files import alertmanager_text

pytestmark = pytest.mark.lab

PATIENCE = 120.0
ABOUT_A_LEADER = ["RaftLeaderStalled", "RaftLeaderUnresponsive", "RaftLeaderDeposed", "RaftApplyStalled"]


@pytest.fixture(scope="module")
def message(tmp_path_factory):
    """Yield a function that sends an alert, and returns the status of each alert in the next message."""
    with Receiver() as receiver:
        config = accelerated(alertmanager_text(), 10).replace("http://127.0.0.1:9099", receiver.url)

        def send(name, peer, worsened="", **times):
            labels = {"alertname": name, "severity": "critical", "cluster": name, "peer": peer}
            alert = {"labels": labels | {"worsened": worsened}, "startsAt": "2020-01-01T00:00:00Z", **times}
            before = len(receiver.notifications)
            post([alert])
            until("a message", lambda: len(receiver.notifications) > before, PATIENCE)
            sent = receiver.notifications[before].alerts
            return {each.labels.get("peer" if peer else "worsened", ""): each.status for each in sent}

        with alertmanager_alone(tmp_path_factory.mktemp("grouping"), config, PATIENCE) as post:
            yield send


@pytest.mark.parametrize("name", ABOUT_A_LEADER)
def test_the_resolved_alert_of_an_earlier_leader_does_not_repeat_a_page(message, name):
    assert message(name, "n1") == {"n1": "firing"}
    assert message(name, "n2") == {"n2": "firing"}
    assert message(name, "n1", endsAt="2020-01-01T00:01:00Z") == {"n1": "resolved"}


def test_a_graver_effect_is_a_page_of_its_own(message):
    assert message("RaftNoLeader", "") == {"": "firing"}
    assert message("RaftNoLeader", "", worsened="true") == {"true": "firing"}
