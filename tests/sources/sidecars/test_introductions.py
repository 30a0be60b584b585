"""A sidecar without a report learns from the others which member its node is."""

from urllib.parse import urlencode

import pytest

from raft_exporter.cluster.evidence import Configuration, MembersNamed, Server, StatusLost
from raft_exporter.health.inputs.introduction import PresumedMember
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.introductions import Introductions, header_for
from raft_exporter.sources.sidecars.proof import OutgoingRequest, verify_request
from tests.cluster.story import N1, N2, Story, leading, probe, refused

POD = Server("id & more", "vault-2.vault-internal:8201")
HEADER = "id=n3&name=vault-2&address=vault-2.vault-internal%3A8201&down=1&muted=1"


def on_vault_2():
    return Introductions(lambda host: host.startswith("vault-2."))


def test_the_header_has_the_member_its_state_and_its_override():
    story, pod = Story(N1, N2, POD), on_vault_2()
    story.run(5, leading(), probe("n1"), probe("n2"), probe(POD.id))
    pod.take(header_for(story.table, POD.id, story.now), 0)
    assert pod.current(0) == PresumedMember(POD.id, POD.id)
    story.run(30, leading(), probe("n1"), probe("n2"), refused(POD.id))
    story.override(POD.id, "ignore")
    pod.take(header_for(story.table, POD.id, story.now), 1)
    assert pod.current(1) == PresumedMember(POD.id, POD.id, is_down=True, is_muted=True)
    story.take(Configuration((N1, N2), 2))
    assert header_for(story.table, POD.id, story.now) == header_for(story.table, "n9", story.now) == ""


def test_the_id_stays_when_the_others_stop_to_ask_but_nothing_stays_muted():
    pod = on_vault_2()
    pod.take(HEADER, 0)
    assert pod.current(14) == PresumedMember("n3", "vault-2", is_down=True, is_muted=True)
    assert pod.current(15) == PresumedMember("n3", "vault-2")


@pytest.mark.parametrize(
    "header",
    [
        HEADER.replace("address=vault-2", "address=vault-1"),
        HEADER.replace("n3", "n%0A3"),
        HEADER.replace("n3", "n" * 300),
        HEADER.replace("id=n3", ""),
        "",
        "%zz&&=\udcff",
    ],
    ids=["another pod had this IP address", "control character", "too long", "no id", "empty", "malformed"],
)
def test_a_header_that_does_not_fit_is_ignored(header):
    pod = on_vault_2()
    pod.take(header, 0)
    assert pod.current(0) == PresumedMember()


def test_another_id_does_not_replace_one_that_is_still_confirmed():
    pod = on_vault_2()
    for now, peer, expected in ((0, "n3", "n3"), (14, "n4", "n3"), (15, "n4", "n4")):
        pod.take(HEADER.replace("n3", peer), now)
        assert pod.current(now).id == expected


def header_during_an_outage():
    story = Story(N1, N2, POD)
    story.run(5, leading(), probe("n1"), probe("n2"), probe(POD.id))
    assert "servers" not in header_for(story.table, POD.id, story.now)
    story.run(10, StatusLost(), refused("n1"), refused("n2"), probe(POD.id))
    return header_for(story.table, POD.id, story.now)


def test_without_a_leader_a_header_with_a_proof_names_the_members():
    header = header_during_an_outage()
    assert on_vault_2().take(header, 0, is_proved=True) == MembersNamed(POD.id, (N1, N2, POD))
    assert on_vault_2().take(header, 0) is None
    assert Introductions(lambda _: False).take(header, 0, is_proved=True) is None


@pytest.mark.parametrize("servers", ["", "[", "[]", '[{"id":"n3"}]', '[{"id":"n\\u001b3","address":"a:1"}]'])
def test_invalid_members_are_ignored(servers):
    pod = on_vault_2()
    assert pod.take(f"{HEADER}&{urlencode({'servers': servers})}", 0, is_proved=True) is None
    assert pod.current(0).id == "n3"


def test_a_proof_is_valid_only_for_its_header_its_request_and_a_shared_secret():
    old, new = Secret("the secret before"), Secret("the secret afterwards")
    request, other = OutgoingRequest((new, old)), OutgoingRequest((new, old))
    proofs = request.prove_introduction(HEADER)
    for secret in (old, new):
        signed = verify_request(request.authorization, (secret,))
        assert signed.proves_introduction(HEADER, proofs)
        assert not signed.proves_introduction(f"{HEADER}&servers=[]", proofs)
        assert not signed.proves_introduction(HEADER, other.prove_introduction(HEADER))
        assert not signed.proves_introduction("\udcff", "")
