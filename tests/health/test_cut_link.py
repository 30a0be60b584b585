"""The list of problems at both ends of a cut link."""

import pytest

from tests.cluster.story import refused, unanswered
from tests.health.sidecars import Sidecars


@pytest.mark.parametrize("result", [refused, unanswered])
def test_a_link_that_the_sidecar_sees_as_cut_is_not_listed_as_unverified(result):
    cluster, ways = Sidecars().run(40), (("n2", "n3"), ("n3", "n2"))
    cluster.blocked |= dict.fromkeys(ways, result)
    cluster.run(40).deaf.update(ways)
    checks = cluster.run(20).view("n2").health.checks
    links = {each.peer: each for each in checks if each.check == "peer_unreachable"}
    assert (links["n2"].unverified, links["n2"].fold) == (True, "repeated")
    assert not links["n3"].unverified
    assert links["n3"].fold != "repeated"
