"""Signs of one kind of failure act alike. A new row in ``MEANINGS`` is tested here without a change."""

import pytest

from raft_exporter.config.profiles import profile_of
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.signs import MEANINGS, Failure
from tests.health.sidecars import Sidecars

NO_ALERT = set()
WITH_RAFT_CERTIFICATE = {
    Failure.MEMBERSHIP: (NO_ALERT, True),
    Failure.CONNECTIONS: ({"peer_unreachable n3"}, False),
    Failure.INVALID_CERTIFICATE: ({"certificate_expiring n3"}, False),
    Failure.UNTRUSTED_CERTIFICATE: ({"source_down n3"}, True),
}
"""The tickets about a follower that keeps its connections, and whether another follower may restart."""
EXPECTED = {
    "consul": WITH_RAFT_CERTIFICATE,
    "vault": WITH_RAFT_CERTIFICATE | {Failure.INVALID_CERTIFICATE: ({"certificate_expiring n3"}, True)},
}
"""Vault's Raft has certificates of its own, so that of the API prevents no restart."""


@pytest.mark.parametrize("system", ["consul", pytest.param("vault", marks=pytest.mark.slow)])
@pytest.mark.parametrize("sign", MEANINGS)
def test_the_tickets_and_the_restart_advice_follow_the_kind_of_failure(sign, system):
    sidecars = Sidecars(writes=True)
    for node, story in sidecars.stories.items():
        story.sidecar = SidecarStatus(profile=profile_of(system), api_sign=sign if node == "n3" else None)
    found = sidecars.run(62)["n1"].agreed(), sidecars.advice("n1", "n2").safe
    assert found == EXPECTED[system][MEANINGS[sign].failure]
