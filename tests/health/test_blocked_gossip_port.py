"""A firewall lacks the TCP port of gossip. The servers work, but one that restarts can't join again."""

import pytest

from raft_exporter.cluster.evidence import Sign
from raft_exporter.config.profiles import profile_of
from tests.health.sidecars import Sidecars

PORT = "the gossip port (8301 by default)"


def with_links(*links, sign=Sign.GOSSIP_PORT_BLOCKED):
    """Return a Consul cluster with a sign for each link, such as "n1 n2" for that from n1 to n2."""
    sidecars = Sidecars(writes=True).configure(profile=profile_of("consul"))
    for node in sidecars.stories:
        signs = tuple((target, sign) for source, target in map(str.split, links) if source == node)
        sidecars.configure(node, gossip_signs=signs)
    return sidecars.run(5)


@pytest.mark.parametrize("asked", ["n1", "n2", "n3"])
def test_each_sidecar_refuses_with_the_port_and_the_hosts(asked):
    sidecars = with_links("n1 n2", "n3 n2", "n2 n3")
    assert sidecars.advice(asked, "n2").reasons == (
        f"New TCP connections to {PORT} fail from n2 to n3, and from n1 and n3 to n2. "
        "Open it, or a restarted server may not rejoin.",
    )


def test_only_the_two_ends_of_a_blocked_link_are_refused_and_no_alert_fires():
    sidecars = with_links("n2 n3").run(40)
    assert (sidecars.released(), sidecars.statuses()) == ({"n1"}, {"ok"})


def test_a_server_that_is_down_may_be_repaired():
    sidecars = with_links("n1 n3", "n2 n3", "n3 n1")
    sidecars.dead = {"n3"}
    assert sidecars.run(20).released() == {"n3"}


def test_the_port_of_a_server_that_is_down_is_not_blocked():
    sidecars = with_links("n2 n3")
    assert PORT in " ".join(sidecars.advice("n1", "n2").reasons)
    sidecars.dead = {"n3"}
    assert PORT not in " ".join(sidecars.run(20).advice("n1", "n2").reasons)


def test_a_port_that_the_sidecar_has_never_reached_is_an_assumption():
    advice = with_links("n2 n1", "n2 n3", sign=Sign.GOSSIP_PORT_UNTESTED).advice("n1", "n2")
    assert advice.safe
    assert advice.unchecked.endswith(
        f"No test has reached {PORT} from n2 to n1 and n3, so this assumes that it is open for TCP."
    )
