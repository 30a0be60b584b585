"""The CPU time of the rules' queries."""

import json

import pytest

from bench.fleet.queries import group_costs
from raft_exporter.runtime.errors import DemoError

pytestmark = pytest.mark.lab

COSTLY = {"expr": "count(max_over_time(raft_cluster_witness[10m:1s]))"}


def rules(**by_interval):
    groups = [{"name": name, "interval": name[1:], "rules": each} for name, each in by_interval.items()]
    return json.dumps({"groups": groups})


async def test_the_cost_of_a_group_depends_on_its_interval():
    (cost,) = await group_costs([rules(_1s=[COSTLY], _1h=[COSTLY])], size=5, rounds=2)
    assert cost["_1s"] > 100 * cost["_1h"] > 0


async def test_a_query_reads_the_past_of_the_recorded_series():
    """The query fails only if several series were recorded half an hour ago."""
    record = {"record": "raft:copy", "expr": "raft_cluster_witness"}
    text = rules(_1m=[record, {"expr": "vector(1) * on () raft:copy offset 30m"}])
    with pytest.raises(DemoError, match="duplicate series"):
        await group_costs([text], size=2, rounds=1)
