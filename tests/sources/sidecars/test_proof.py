"""Authentication between sidecars with a shared secret."""

import os
import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.proof import OutgoingRequest, secrets_from, verify_request

PAGE = Path(__file__).parents[3] / "docs" / "development" / "protocols.md"
OLD, NEW, OTHER = (
    Secret(f"{name} secret of the cluster".replace(" ", "-")) for name in ("old", "new", "other")
)
BODY = b'{"version": 1}'

secrets = st.text(st.characters(min_codepoint=33, max_codepoint=126), min_size=16, max_size=64).map(Secret)


def proof_of(question, known, status=200, body=BODY):
    return verify_request(question.authorization, known).proof(status, body)


@given(secret=secrets, status=st.integers(200, 599), body=st.binary(max_size=100))
def test_both_sides_accept_the_shared_secret(secret, status, body):
    question = OutgoingRequest([secret])
    assert question.is_answered_by(proof_of(question, [secret], status, body), status, body)


def test_a_request_and_its_repr_do_not_contain_the_secret():
    question = OutgoingRequest([OLD, NEW])
    request = verify_request(question.authorization, [OLD])
    for text in (question.authorization, repr(question), repr(request)):
        assert OLD.reveal() not in text
        assert NEW.reveal() not in text


@given(position=st.integers(0), bit=st.integers(0, 6))
def test_a_request_with_any_flipped_bit_is_refused(position, bit):
    given_ = bytearray(OutgoingRequest([OLD]).authorization.encode())
    # The scheme is case-insensitive. Another test covers it.
    given_[12 + position % (len(given_) - 12)] ^= 1 << bit
    assert verify_request(given_.decode("ascii"), [OLD]) is None


@given(
    body=st.binary(min_size=1, max_size=100),
    flip=st.sampled_from(["proof", "body", "status"]),
    position=st.integers(0),
    bit=st.integers(0, 6),
)
def test_a_response_with_any_flipped_bit_is_refused(body, flip, position, bit):
    question, status = OutgoingRequest([OLD]), 200
    proof, changed = bytearray(proof_of(question, [OLD], status, body).encode()), bytearray(body)
    if flip == "proof":
        proof[position % len(proof)] ^= 1 << bit
    elif flip == "body":
        changed[position % len(changed)] ^= 1 << bit
    else:
        status ^= 1 << bit
    assert not question.is_answered_by(proof.decode("ascii"), status, bytes(changed))


@given(position=st.integers(0), bit=st.integers(0, 6))
def test_a_secret_with_any_flipped_bit_is_refused(position, bit):
    changed = bytearray(OLD.reveal().encode())
    changed[position % len(changed)] ^= 1 << bit
    near = Secret(changed.decode("ascii"))
    question = OutgoingRequest([OLD])
    assert verify_request(question.authorization, [near]) is None
    other = OutgoingRequest([near], nonce_of(question))
    assert not question.is_answered_by(proof_of(other, [near]), 200, BODY)


def nonce_of(question):
    return re.search("nonce=([0-9a-f]{32}),", question.authorization)[1]


def test_a_replayed_response_is_refused():
    first, second = OutgoingRequest([OLD]), OutgoingRequest([OLD])
    assert nonce_of(first) != nonce_of(second)
    assert not second.is_answered_by(proof_of(first, [OLD]), 200, BODY)


def test_the_proof_of_a_request_is_not_valid_for_a_response():
    question = OutgoingRequest([OLD])
    (proof,) = re.findall("[0-9a-f]{64}", question.authorization)
    assert not question.is_answered_by(proof, 200, b"")
    answer = proof_of(question, [OLD])
    assert verify_request(question.authorization.replace(proof, answer), [OLD]) is None


@pytest.mark.parametrize(
    "given_",
    [
        None,
        "",
        "Bearer old-secret-of-the-cluster",
        OutgoingRequest([OLD]).authorization + " ",
        OutgoingRequest([OLD]).authorization.replace(", proof", ",proof"),
        OutgoingRequest([OLD]).authorization.upper(),
        OutgoingRequest([OLD]).authorization.replace("nonce=", "nonce=\udcff"),
        OutgoingRequest([OLD, NEW, OTHER]).authorization,
    ],
)
def test_an_invalid_authorization_header_is_refused(given_):
    assert verify_request(given_, [OLD]) is None


def test_the_scheme_is_case_insensitive():
    assert verify_request(OutgoingRequest([OLD]).authorization.replace("Raft-Report", "raft-REPORT"), [OLD])


@pytest.mark.parametrize("proof", ["", "é" * 64, "0" * 63, "0" * 65, "G" * 64])
def test_an_invalid_proof_header_is_refused(proof):
    assert not OutgoingRequest([OLD]).is_answered_by(proof, 200, BODY)


@pytest.mark.parametrize(
    ("asking", "answering"),
    [
        ([OLD], [OLD]),
        ([NEW, OLD], [OLD]),
        ([OLD], [NEW, OLD]),
        ([NEW, OLD], [NEW, OLD]),
        ([NEW], [NEW, OLD]),
        ([NEW, OLD], [NEW]),
        ([NEW], [NEW]),
    ],
)
def test_a_secret_can_be_rotated_without_a_gap(asking, answering):
    question = OutgoingRequest(asking)
    assert question.is_answered_by(proof_of(question, answering), 200, BODY)


@pytest.mark.parametrize(
    ("asking", "answering"), [([NEW], [OLD]), ([NEW, OLD], [OTHER]), ([OTHER], [NEW, OLD])]
)
def test_different_secrets_are_refused(asking, answering):
    question = OutgoingRequest(asking)
    assert verify_request(question.authorization, answering) is None
    other = OutgoingRequest(answering, nonce_of(question))
    assert not question.is_answered_by(proof_of(other, answering), 200, BODY)


def test_the_documented_example_is_right():
    example = PAGE.read_text().partition("### Authentication of reports")[2].partition("\n### ")[0]
    secret, authorization, nonce, proof, body = (
        re.search(pattern, example, re.MULTILINE)[1]
        for pattern in (
            "secret `([^`]+)`",
            "^Authorization: (.+)$",
            "^Authorization: .*nonce=([0-9a-f]+)",
            "^Raft-Report-Proof: (.+)$",
            r"^(\{.+\})$",
        )
    )
    known = [Secret(secret)]
    assert verify_request(authorization, known).proof(200, body.encode()) == proof
    assert OutgoingRequest(known, nonce).authorization == authorization


# the file

GOOD = "a-secret-of-the-cluster"


def revealed(found):
    return [each.reveal() for each in found.get()]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (GOOD, [GOOD]),
        (f"\ufeff {GOOD}\r\n\r\n", [GOOD]),
        (f"{GOOD}\n{GOOD}-before\n", [GOOD, f"{GOOD}-before"]),
    ],
)
def test_a_file_has_the_current_and_optionally_the_previous_secret(tmp_path, text, expected):
    (tmp_path / "s").write_text(text)
    assert revealed(secrets_from(str(tmp_path / "s"))) == expected


@pytest.mark.parametrize(
    "text",
    ["", "\n", "too-short", f"{GOOD}\ntoo-short", f"{GOOD}\n" * 3, f"{GOOD} b", f"{GOOD}é", "x" * 1025],
)
def test_an_invalid_secret_is_an_error_that_does_not_contain_it(tmp_path, text):
    (tmp_path / "s").write_text(text)
    with pytest.raises(StartError, match="expected one secret of 16 to 1024 visible ASCII") as error:
        secrets_from(str(tmp_path / "s"))
    assert GOOD not in str(error.value)
    assert "too-short" not in str(error.value)


def test_a_missing_file_is_an_error_in_one_line(tmp_path):
    with pytest.raises(StartError, match=r"/s: No such file or directory$"):
        secrets_from(str(tmp_path / "s"))


def test_a_changed_file_is_read_again_and_an_invalid_secret_is_ignored(tmp_path, caplog):
    file, failures = tmp_path / "s", []
    file.write_text(GOOD)
    found = secrets_from(str(file))
    file.write_text("bad")
    for _ in range(3):
        assert revealed(found) == [GOOD]
    found.get(lambda: failures.append("bad"))
    assert failures == ["bad"]
    assert [each.getMessage() for each in caplog.records] == [
        "reading changed files failed, keeping the previous version"
    ]
    with pytest.raises(StartError):
        found.refresh()
    new = tmp_path / "new"
    new.write_text(f"{GOOD}-2")
    new.replace(file)
    assert revealed(found) == [f"{GOOD}-2"]
    os.unlink(file)
    assert revealed(found) == [f"{GOOD}-2"]
    assert len(caplog.records) == 2
