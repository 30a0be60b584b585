"""Each sign has a complete row."""

import pytest

from raft_exporter.cluster.evidence import Sign
from raft_exporter.health.inputs.signs import MEANINGS, Failure, signs_of


def test_only_the_signs_that_need_more_evidence_have_no_row():
    assert set(Sign) - MEANINGS.keys() == {
        Sign.REPLACED,
        Sign.NEEDS_SNAPSHOT,
        Sign.REQUESTS_FAIL,
        Sign.DISK_WAS_FULL,
        Sign.SNAPSHOTS_DELETED,
        Sign.NO_ROOM_FOR_SNAPSHOT,
        Sign.VOLUME_MISSING,
        Sign.TOKEN_REFUSED,
        Sign.NAME_SERVER_FAILS,
        Sign.GOSSIP_PORT_BLOCKED,
        Sign.GOSSIP_PORT_UNTESTED,
    }


@pytest.mark.parametrize(
    "sign", signs_of(Failure.INVALID_CERTIFICATE) + signs_of(Failure.UNTRUSTED_CERTIFICATE)
)
def test_doctor_has_words_for_each_bad_certificate(sign):
    assert "certificate" in MEANINGS[sign].at_raft_port[0]
