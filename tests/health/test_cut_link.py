"""The list of problems at both ends of a cut link."""

import pytest

from tests.cluster.story import refused, unreachable
from tests.health.sidecars import Sidecars


@pytest.mark.parametrize("result", [refused, unreachable])
def test_a_link_that_the_sidecar_sees_as_cut_is_listed_once_and_not_as_unverified(result):
    cluster, ways = Sidecars(), (("n2", "n3"), ("n3", "n2"))
    cluster.blocked |= dict.fromkeys(ways, result)
    cluster.run(40).deaf.update(ways)
    checks = cluster.run(20).view("n2").health.checks
    assert [each.unverified for each in checks if each.check == "peer_unreachable"] == [False]
