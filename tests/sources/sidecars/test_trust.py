"""Authentication of the other sidecars with a secret and with TLS."""

import json

import pytest

from raft_exporter.cluster.evidence import Outcome, Report
from raft_exporter.config.schema import ReportsConfig
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.proof import HEADER, OutgoingRequest, verify_request
from raft_exporter.sources.sidecars.report import encode
from raft_exporter.sources.sidecars.trust import ReportTrust
from raft_exporter.sources.sidecars.without_report import SEALED_WITHOUT_ID, WITHOUT_ID
from tests.serving import serving
from tests.sources.fake_tls import OTHER_CA, Front, certificate, client_config, server_context
from tests.sources.fakes import always, http, once
from tests.sources.node_api.fake import Node, returns, served
from tests.sources.sidecars.fetching import (
    GOOD,
    OVERRIDE,
    TOKEN,
    Heard,
    closed_port,
    fetch,
    fetch_from,
    fetching,
)
from tests.sources.sidecars.signed_answers import proved, to_question
from tests.waiting import until

SECRET, ANOTHER = "a-secret-of-the-cluster", "another-secret-of-it"
BODY = encode(Report("n2", ()))


def trust(tmp_path, *secrets):
    """Return the trust settings for a file with these secrets."""
    file = tmp_path / "secret"
    file.write_text("\n".join(secrets))
    return ReportTrust.of(ReportsConfig(token_file=str(file)), ReportTrust())


def sidecar_of(peer, *secrets):
    """A valid sidecar."""

    def answer(authorization):
        request = verify_request(authorization, [Secret(each) for each in secrets])
        if request is None:
            return http(b'{"error": "no"}', status="401 Unauthorized")
        body = encode(Report(peer, ()))
        return proved(body, request.proof(200, body))

    return answer


def replaying(authorization):
    """Replay the response to an earlier request."""
    return sidecar_of("n2", SECRET)(OutgoingRequest([Secret(SECRET)], "0" * 32).authorization)


def guessing(authorization):
    """Authenticate the response with another secret."""
    nonce = authorization.split("nonce=")[1][:32]
    return sidecar_of("n2", ANOTHER)(OutgoingRequest([Secret(ANOTHER)], nonce).authorization)


def reflecting(authorization):
    return proved(BODY, authorization[-64:])


def tampering(authorization):
    """Change the response of a valid sidecar."""
    return sidecar_of("n2", SECRET)(authorization).replace(b'"isolated":false', b'"isolated":true ')


FALSE = [
    ("no proof", lambda _: GOOD, "unproved"),
    ("an empty proof", lambda _: proved(BODY, ""), "wrong_proof"),
    ("no proof at all but some bytes", lambda _: proved(BODY, "é"), "wrong_proof"),
    ("another secret", guessing, "wrong_proof"),
    ("an old answer", replaying, "wrong_proof"),
    ("the question sent back", reflecting, "wrong_proof"),
    ("an answer that was altered", tampering, "wrong_proof"),
    ("another member's right answer", sidecar_of("n3", SECRET), "wrong_node"),
    ("the asker's own right answer", sidecar_of("n1", SECRET), "wrong_node"),
    ("a sidecar with another secret", sidecar_of("n2", ANOTHER), "unauthorized"),
    ("one that had enough of it", lambda _: http(b"", status="429 Too Many Requests"), "too_many_requests"),
    ("a page", lambda _: http(b"<html>", kind="text/html"), "content_type"),
    ("an error", lambda _: http(b"", status="500 Internal Server Error"), "status"),
    ("no report", lambda _: b"SSH-2.0-OpenSSH_9.2\r\n", "broken"),
]


@pytest.mark.parametrize(("answer", "reason"), [each[1:] for each in FALSE], ids=[each[0] for each in FALSE])
async def test_a_response_without_the_secret_is_refused_and_proves_nothing(tmp_path, answer, reason):
    heard = await fetch(to_question(answer), trust=trust(tmp_path, SECRET))
    assert set(heard.rejected) == {reason}
    assert bool(heard.hint) == (reason not in {"content_type", "status"})
    assert heard.outcomes() == {(Outcome.BAD_ANSWER, None)}
    assert not heard.reports
    assert not heard.messages
    assert bool(heard.clocks) == (reason == "wrong_node")


async def test_a_valid_response_is_accepted_after_invalid_ones(tmp_path):
    false = [answer for _, answer, reason in FALSE if reason != "broken"]
    sidecar = to_question(*false, sidecar_of("n2", SECRET))
    heard = await fetch(sidecar, len(false) + 2, trust=trust(tmp_path, SECRET), on_host=False)
    assert heard.hint == ""
    assert [each.outcome for each in heard.probes].count(Outcome.OK) == len(heard.reports) >= 2
    assert heard.rejected.total() == len(false)


async def test_with_a_secret_a_refused_connection_still_proves_the_host(tmp_path):
    heard = await fetch_from(closed_port(), trust=trust(tmp_path, SECRET))
    assert heard.outcomes() == {(Outcome.REFUSED, 0.0)}


async def test_the_secret_is_never_sent_and_each_nonce_is_unique(tmp_path):
    sidecar = always(GOOD)
    await fetch(sidecar, 20, trust=trust(tmp_path, SECRET, ANOTHER))
    heads = [each.decode() for each in sidecar.requests]
    assert not [head for head in heads if SECRET in head or ANOTHER in head]
    assert len({head.split("nonce=")[1][:32] for head in heads}) == len(heads)


async def test_a_sidecar_without_the_secret_has_a_hint():
    heard = await fetch(always(http(b"{}", status="401 Unauthorized")))
    assert set(heard.rejected) == {"unauthorized"}
    assert "reports.token_file is missing here, or has a different secret" in heard.hint


@pytest.mark.parametrize("secret", [(), (SECRET,)])
async def test_overrides_are_fresh_if_the_response_has_a_proof(tmp_path, secret):
    """The secret proves them, or the operators' token if there is no secret."""
    body = encode(Report("n2", ()), (OVERRIDE,), TOKEN)
    proofs = [True, False]

    def answer(authorization):
        request = verify_request(authorization, [Secret(each) for each in secret] or [TOKEN])
        return proved(body, request.proof(200, body)) if secret or proofs.pop(0) else http(body)

    heard = await fetch(to_question(answer), trust=trust(tmp_path, *secret) if secret else None)
    assert [each.fresh for each in heard.messages[:2]] == [True, bool(secret)]
    assert {each.overrides for each in heard.messages} == {(OVERRIDE,)}
    assert not heard.rejected


async def test_a_new_secret_applies_without_a_lost_report(tmp_path):
    asking = trust(tmp_path, SECRET)
    (tmp_path / "there").mkdir()
    there = trust(tmp_path / "there", SECRET).secrets
    heard = Heard()

    def answer(authorization):
        return sidecar_of("n2", *(each.reveal() for each in there.get()))(authorization)

    steps = [
        (tmp_path, f"{ANOTHER}\n{SECRET}"),
        (tmp_path / "there", f"{ANOTHER}\n{SECRET}"),
        (tmp_path, ANOTHER),
        (tmp_path / "there", ANOTHER),
        (tmp_path, ""),
    ]
    async with (
        serving(to_question(answer)) as port,
        fetching(f"http://127.0.0.1:{port}", heard, trust=asking),
    ):
        for home, text in steps:
            (home / "secret").write_text(text)
            seen = len(heard.reports)
            await until(lambda seen=seen: len(heard.reports) >= seen + 2)
    assert set(heard.rejected) == {"token_file"}


# TLS


def tls_sidecar(leaf=None):
    """Run the sidecar of n2 on the real server class. It has no secret, and requires a client certificate."""
    return served(Node({"/api/v1/report": returns(BODY)}), tls=server_context(leaf, asks=True))


def client(tmp_path, leaf, **more):
    return ReportTrust.of(ReportsConfig(tls=client_config(tmp_path, leaf, **more)), ReportTrust())


SERVERS = {
    "right": (certificate(), {}),
    "right by another name": (certificate("n2.raft"), {"server_name": "n2.raft"}),
    "wrong but not looked at": (certificate("n9.raft", ca=OTHER_CA), {"verify": False}),
    "wrong CA": (certificate(ca=OTHER_CA), {}),
    "expired": (certificate(days=-1), {}),
    "wrong name": (certificate("127.0.0.2"), {}),
    "wrong server name": (certificate(), {"server_name": "n2.raft"}),
}
CLIENTS = {
    "right": certificate("n1.raft"),
    "none": None,
    "wrong CA": certificate("n1.raft", ca=OTHER_CA),
    "expired": certificate(days=-1),
}


@pytest.mark.parametrize("shown", CLIENTS)
@pytest.mark.parametrize("server", SERVERS)
async def test_with_mutual_tls_both_certificates_must_be_valid(tmp_path, server, shown):
    leaf, more = SERVERS[server]
    async with tls_sidecar(leaf) as url:
        heard = await fetch_from(url, trust=client(tmp_path, CLIENTS[shown], **more))
    taken = server in {"right", "right by another name", "wrong but not looked at"}
    if taken and shown == "right":
        assert not heard.rejected
        assert heard.reports
    else:
        # asyncio's server sends no alert when it refuses a certificate.
        assert set(heard.rejected) == {"broken" if taken else "tls"}
        assert not heard.reports
        assert heard.outcomes() == {
            (Outcome.BAD_ANSWER, 0.0 if server == "wrong but not looked at" else None)
        }


@pytest.mark.parametrize("shown", ["none", "wrong CA", "expired"])
async def test_the_alert_of_a_server_that_refuses_the_certificate_is_counted_as_tls(tmp_path, shown):
    refusing = Front(always(GOOD), context=server_context(asks=True))
    heard = await fetch(refusing, scheme="https", trust=client(tmp_path, CLIENTS[shown]))
    assert (set(heard.rejected), heard.outcomes()) == ({"tls"}, {(Outcome.BAD_ANSWER, None)})


async def test_a_server_without_tls_proves_nothing(tmp_path):
    heard = await fetch(once(GOOD), scheme="https", trust=client(tmp_path, None))
    assert (set(heard.rejected), heard.outcomes()) == ({"tls"}, {(Outcome.BAD_ANSWER, None)})


async def test_with_tls_only_a_report_proves_the_host(tmp_path):
    """The client can't distinguish whether the connection ended during or after the handshake."""
    async with tls_sidecar() as url:
        heard = await fetch_from(f"{url}/nowhere", trust=client(tmp_path, CLIENTS["right"]))
    assert (set(heard.rejected), heard.outcomes()) == ({"status"}, {(Outcome.BAD_ANSWER, None)})


async def test_new_certificate_files_apply_as_soon_as_they_are_valid(tmp_path):
    heard, both = Heard(), tmp_path / "both.pem"
    async with tls_sidecar() as url, fetching(url, heard, trust=client(tmp_path, CLIENTS["right"])):
        await until(lambda: heard.reports)
        both.write_bytes(certificate("n1.raft").private_key_pem.bytes())
        seen = len(heard.reports)
        await until(lambda: len(heard.reports) >= seen + 2)
        assert heard.rejected.keys() == {"tls"}
        CLIENTS["wrong CA"].private_key_and_cert_chain_pem.write_to_path(both)
        await until(lambda: heard.probes[-1].outcome is Outcome.BAD_ANSWER)
        certificate("n1.raft").private_key_and_cert_chain_pem.write_to_path(both)
        await until(lambda: heard.probes[-1].outcome is Outcome.OK)


@pytest.mark.parametrize(
    ("error", "secret", "sealed"),
    [(SEALED_WITHOUT_ID, SECRET, True), (SEALED_WITHOUT_ID, None, False), (WITHOUT_ID, SECRET, False)],
)
async def test_a_sidecar_without_a_report_must_prove_that_its_node_is_sealed(tmp_path, error, secret, sealed):
    def answer(authorization):
        body = f'{{"error": "{error}"}}'.encode()
        proof = secret and verify_request(authorization, [Secret(secret)]).proof(503, body)
        return http(body, status="503 Service Unavailable", extra=f"{HEADER}: {proof}\r\n")

    heard = await fetch(to_question(answer), 1, trust=trust(tmp_path, SECRET))
    assert heard.probes[0].sealed is sealed


def without_report(fields, secret):
    def answer(authorization):
        body = json.dumps({"error": WITHOUT_ID} | fields).encode()
        proof = secret and verify_request(authorization, [Secret(secret)]).proof(503, body)
        return http(body, status="503 Service Unavailable", extra=f"{HEADER}: {proof}\r\n")

    return to_question(answer)


@pytest.mark.parametrize("secret", [SECRET, None])
async def test_it_must_also_prove_that_its_node_has_not_joined(tmp_path, secret):
    heard = await fetch(without_report({"not_joined": True}, secret), 1, trust=trust(tmp_path, SECRET))
    assert heard.probes[0].not_joined is bool(secret)


@pytest.mark.parametrize("secret", [SECRET, None])
async def test_it_must_also_prove_that_its_node_was_removed(tmp_path, secret):
    heard = await fetch(without_report({"removed": True}, secret), 1, trust=trust(tmp_path, SECRET))
    assert heard.probes[0].knows_removal is bool(secret)


@pytest.mark.parametrize(
    ("cluster_id", "secret", "counts"), [("c-2", SECRET, True), ("c-2", None, False), (7, SECRET, False)]
)
async def test_it_must_also_prove_the_cluster_of_its_node(tmp_path, cluster_id, secret, counts):
    answer = without_report({"address": "a:1", "cluster_id": cluster_id}, secret)
    heard = await fetch(answer, 2, trust=trust(tmp_path, SECRET))
    assert bool(heard.others) is counts
