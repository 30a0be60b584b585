"""The list of problems at both ends of a cut link."""

import pytest

from raft_exporter.health.alerts.witness import Witness
from tests.cluster.story import refused, unreachable
from tests.health.sidecars import Sidecars


@pytest.mark.parametrize("result", [refused, unreachable])
def test_a_link_that_the_sidecar_sees_as_cut_is_listed_once_and_not_as_unverified(result):
    cluster, ways = Sidecars(), (("n2", "n3"), ("n3", "n2"))
    cluster.blocked |= dict.fromkeys(ways, result)
    cluster.run(40).deaf.update(ways)
    checks = cluster.run(20).view("n2").health.checks
    assert [each.unverified for each in checks if each.check == "peer_unreachable"] == [False]


def test_the_larger_side_of_a_partition_proves_its_outage_while_one_api_hangs():
    cluster, zone = Sidecars(5).run(20), {"n1", "n2"}
    cut = {
        (one, other)
        for one in cluster.stories
        for other in cluster.stories
        if (one in zone) != (other in zone)
    }
    cluster.blocked, cluster.deaf, cluster.leader = dict.fromkeys(cut, unreachable), cut, ""
    cluster.status["n5"], cluster["n5"].table.inputs.up["node"] = None, False
    cluster.run(20)
    levels = {node: story.health.witness(story.table) for node, story in cluster.stories.items()}
    assert {node for node, level in levels.items() if level is Witness.ALONE} == zone
    assert cluster["n3"].verdict().writes is False
