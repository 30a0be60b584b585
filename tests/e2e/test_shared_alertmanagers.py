"""The shipped route in a company's cluster of real Alertmanagers."""

from collections import defaultdict
from datetime import UTC, datetime, timedelta
from itertools import product

import pytest
import requests
import yaml

from lab.acceleration import accelerated
from lab.alertmanager_example import ROUTE
from raft_exporter.cli.alert_path.fit import PEER_TIMEOUT
from raft_exporter.demo.cluster import until
from raft_exporter.demo.receiver import Receiver
from tests.e2e.alertmanagers import start_alertmanagers

pytestmark = pytest.mark.lab

SPEED = 2
PATIENCE = 240.0
DURATIONS = range(41, 68, 3)
"""Seconds of each incident. They end all over the second ``group_interval``, which lasts from 36 to 71 s."""
FULL_EXCHANGE = f"--cluster.pushpull-interval={5 / SPEED}s"
"""The flag that docs/alerting.md asks for. Without it, gossip misses the third peer now and then."""
HASTY = {"matchers": ["alertname = Hasty"], "receiver": "hasty", "group_wait": "1s", "group_interval": "10s"}
"""A route whose interval is shorter than the wait of a peer. It shows that the test can see the fault."""
ALERTS = {
    "RaftQuorumLost": "critical",
    "RaftPeerOffline": "warning",
    "RaftOverrideActive": "info",
    "Hasty": "critical",
}


def company(url):
    general = {"matchers": ["severity = critical"], "receiver": "default"}
    route = {"receiver": "default", "group_by": ["..."], "group_wait": "1s"}
    hooks = (
        {"name": name, "webhook_configs": [{"url": url}]} for name in ("default", "pager", "ticket", "hasty")
    )
    config = {"route": route | {"routes": [ROUTE, HASTY, general]}, "receivers": [{"name": "none"}, *hooks]}
    return accelerated(yaml.safe_dump(config), SPEED)


def incidents():
    now = datetime.now(UTC)
    return [
        {
            "labels": {"alertname": name, "severity": ALERTS[name], "cluster": f"c{seconds}"},
            "endsAt": (now + timedelta(seconds=seconds / SPEED)).isoformat(),
        }
        for name, seconds in product(ALERTS, DURATIONS)
    ]


def is_idle(address):
    """Return whether an Alertmanager has deleted all its groups, and so can't send anything more."""
    metrics = requests.get(f"http://{address}/metrics", timeout=30).text
    return "alertmanager_dispatcher_aggregation_groups 0" in metrics.splitlines()


@pytest.mark.parametrize(("count", "flags"), [(2, []), (3, [FULL_EXCHANGE])], ids=["pair", "three"])
def test_each_incident_is_sent_once_and_resolved_once(home, count, flags):
    with Receiver() as receiver:
        timeout = f"--cluster.peer-timeout={PEER_TIMEOUT / SPEED}s"
        peers, alerts = start_alertmanagers(home, company(receiver.url), count, timeout, *flags), incidents()
        for address in peers:
            requests.post(f"http://{address}/api/v2/alerts", json=alerts, timeout=30).raise_for_status()
        until("a notification", lambda: receiver.notifications, PATIENCE)
        until("all is sent", lambda: all(map(is_idle, peers)), PATIENCE)
    heard = defaultdict(lambda: defaultdict(list))
    for each in receiver.notifications:
        heard[each.receiver][each.alerts[0].labels["cluster"]].append(each.status)
    assert any("firing" in statuses[statuses.index("resolved") :] for statuses in heard.pop("hasty").values())
    once = {f"c{seconds}": ["firing", "resolved"] for seconds in DURATIONS}
    assert heard == {"pager": once, "ticket": once}
