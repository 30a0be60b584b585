"""Each view of each host takes the start and the duration of an outage from the same record."""

import pytest

from raft_exporter.views import incident
from raft_exporter.views.problems import problem_texts
from raft_exporter.views.recent_writes import recent_writes
from raft_exporter.views.times import local_time
from tests.cluster.story import examples
from tests.health.alerts.outages import resolutions, without
from tests.health.sidecars import ProbingSidecars, Sidecars

START = 19
"""The servers die after second 20. The record allows 2 s for the failure detector."""


def restart(sidecars, nodes, *, store):
    records = {node: sidecars[node].health.writes for node in nodes}
    for node, record in records.items():
        sidecars.restart(node, store=store)
        if store:
            sidecars[node].health.writes.restore(record.inferred, record.measured)


@pytest.mark.parametrize("has_probe", [True, False], ids=["write probe", "no write probe"])
@examples(
    "restarted, store",
    {
        "no restart": ((), False),
        "a restart with a database": (("n1",), True),
        "a restart without a database": (("n1",), False),
        "all restart with their databases": (("n1", "n2", "n3"), True),
    },
)
def test_all_views_at_all_hosts_have_the_same_start_and_duration(has_probe, restarted, store):
    sidecars = (ProbingSidecars() if has_probe else Sidecars(writes=True)).run(15)
    restart(without(sidecars, "n2", "n3", seconds=40), restarted, store=store)
    sidecars.run(30)
    for node, story in sidecars.stories.items():
        health = sidecars.view(node).health
        assert (health.checks[0].check, health.checks[0].since_seconds) == ("quorum_lost", 90 - START)
        assert not has_probe or health.failed_writes.since_seconds == 90 - START
        assert any(each.text.endswith("(quorum_lost, for 1m11s)") for each in problem_texts(health))
        strip = recent_writes(story.health.writes, sidecars.now)
        assert [(each.start, each.end) for each in strip if each.state == "blocked"] == [(START, 90)]

    without(sidecars, seconds=20)
    length = "1 min 12 s" if has_probe else "about 80 seconds"
    assert resolutions(sidecars, "quorum_lost") == {f"Writes work again, after {length}. All voters work."}
    for node, story in sidecars.stories.items():
        record = story.health.writes
        text = incident.report({node: []}, [], 0, sidecars.now, record.inferred, measured=record.measured)
        assert f"Writes were blocked for 1m12s, from {local_time(START)} to {local_time(91)}." in text
