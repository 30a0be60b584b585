"""The recorded series that remember a day."""

import sys

import pytest
import yaml

from raft_exporter.runtime.packaged_files import rule_texts
from tests.rules.scenario import Scenario

STEP, GONE, DAY = 240, 1200, 86_400
SIDECARS, CLUSTERS = (
    "max by (peer) (instance:raft_sidecar:last)",
    "max by (cluster) (cluster:raft_last_seen:timestamp)",
)
LATER = (GONE + STEP, GONE + 3600, GONE + DAY - 2 * STEP)


@pytest.fixture(params=[False, True], ids=["Prometheus", "added label"])
def day(request):
    scenario = Scenario(step=STEP, adds_label=request.param)
    groups = yaml.safe_load(rule_texts()["raft.rules.yml"])["groups"]
    needed = [each for each in groups if each["name"] in {"raft.members", "raft.day"}]
    scenario.rules = [yaml.safe_dump({"groups": needed})]
    return scenario


def test_a_silent_sidecar_is_0_for_a_day_while_it_is_a_target(day, run):
    cluster = day.cluster()
    cluster.stop("n2", range(GONE, sys.maxsize))
    cluster.end("n3", GONE)
    for at in LATER:
        day.query(at, SIDECARS, {'{peer="n1"}': 1, '{peer="n2"}': 0})
    day.query(GONE + DAY + STEP, SIDECARS, {'{peer="n1"}': 1})
    run(day)


def test_a_removed_cluster_keeps_its_time_for_a_day_and_a_renamed_one_is_0(day, run):
    for name, port in (("removed", 1), ("old", 2)):
        day.cluster(name, size=1, port=port).end("n1", GONE)
    day.cluster("new", size=1, port=2).begin("n1", GONE)
    for at in LATER:
        day.query(
            at, CLUSTERS, {'{cluster="removed"}': GONE - STEP, '{cluster="old"}': 0, '{cluster="new"}': at}
        )
    day.query(GONE + DAY + STEP, CLUSTERS, {'{cluster="new"}': GONE + DAY + STEP})
    run(day)
