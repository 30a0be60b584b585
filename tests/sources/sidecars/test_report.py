"""Encoding and decoding the reports between sidecars."""

import json

import msgspec
import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Acceptance,
    Assessment,
    Configuration,
    MemberLog,
    Report,
    ReportedHistory,
    ReportedLog,
    ReportedMember,
    ReportedOverride,
    ReportedProofs,
    ReportedRoster,
    Seat,
    Server,
    StepTimes,
    Suffrage,
    WriteProbeState,
    WriteResult,
)
from raft_exporter.cluster.limits import MAX_ENTRIES
from raft_exporter.cluster.observation import (
    LocalFault,
    LogChange,
    LogExcerpt,
    ObservedSettings,
    Probe,
    SeenMember,
    SidecarObservation,
    Sight,
    StreamExcerpt,
)
from raft_exporter.cluster.override import FORCED, MAX_SECONDS, MAX_TEXT, Override
from raft_exporter.runtime.errors import ReportError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.proof import prove_overrides
from raft_exporter.sources.sidecars.report import MAX_BODY, Message, decode, encode

TOKEN = Secret("the-token-of-the-operators")
WALL = 1_700_000_000.0
OVERRIDE = Override(
    set_at=WALL - 60,
    node="n1",
    state="offline",
    expires_at=WALL + 3600,
    author="ann",
    reason="disk swap",
    peer="n2",
)
SEEN = SidecarObservation(
    members=frozendict(n1=SeenMember(), n2=SeenMember(sight=Sight.DOWN, cause="refused")),
    hears=frozenset({"n1"}),
    leader="n1",
    term=3,
    probe=Probe.QUICK,
    signs=frozenset({("n1", "commits")}),
    faults=frozenset({LocalFault("disk_full", "n1", wait=60.0)}),
    settings=ObservedSettings(restart_time=300.0),
    began=(("out", "n2", 100.0),),
)
STREAM = StreamExcerpt("n1", 1_699_999_000_000, 905.5, 0.25, 120.0, (LogChange(902.0, SEEN),))
REPORT = Report(
    reporter="n1",
    members=(
        ReportedMember("n1", 0.0, 0.1, 0.2, host=0.2),
        ReportedMember(
            "n2", 12.5, None, None, refusals=3, refused_for=1.5, unconnected=12.5, never_connected=True
        ),
    ),
    isolated=True,
    installing_snapshot=True,
    configuration=Configuration((Server("n1", "a:1"), Server("n2", "b:1", Suffrage.NONVOTER)), 7),
    heartbeat_timeout=0.5,
    leads=True,
    muted=(("n3", 60.0),),
    log=ReportedLog(42, 0.3, 3),
    has_leader=True,
    sealed=True,
    api_down=True,
    starting=True,
    address="a:1",
    cluster_id="c-1",
    server_version="1.20.1",
    leader="n1",
    commit_seconds=0.004,
    assessment=Assessment(
        leader="n1",
        disabled=("clock_differs",),
        overrides=(ReportedOverride("n3", WALL, until_online=True, author="ann", reason="new disk"),),
        restarted=(("n3", WALL),),
        uptime=90.0,
        reserved="n3",
        signs=(("n1", "expired"),),
        leaderless=True,
        restart_time=300.0,
        expected_voters=3,
        write_probe=WriteProbeState(
            WriteResult.FAILED, 3.5, 8.5, is_only_slow=True, is_received=False, took=0.5, late=7.0
        ),
        step_times=StepTimes(store=0.004, append=0.01, busy=0.25, to_leader=0.002),
        database_size=4096,
        proofs=ReportedProofs(True, 1.5, True, 4.0, True),
        history=ReportedHistory(
            ("a",), 90, 89, True, True, Acceptance(17.0, "ann", "rebuild", True, ("a",), 4.0)
        ),
    ),
    host_names=(("n1", "vault1"),),
    roster=ReportedRoster(3, (Seat("n4", "n4.global", abandoned=True, failed=True),)),
    member_logs=(MemberLog("n2", 0, 2.5),),
    opaque_ports=(("n2", 0.5),),
    leaderless_for=4.5,
    observations=LogExcerpt((STREAM,)),
)
MESSAGE = Message(REPORT, (OVERRIDE,))
WRITTEN = encode(REPORT, (OVERRIDE,), TOKEN)

BODY = {
    "version": 2,
    "node": {
        "id": "n1",
        "address": "a:1",
        "isolated": True,
        "installing_snapshot": True,
        "heartbeat_timeout_seconds": 0.5,
        "leads": True,
        "follows": False,
        "has_leader": True,
        "sealed": True,
        "api_down": True,
        "starting": True,
        "log": {"index": 42, "age_seconds": 0.3, "term": 3},
        "cluster_id": "c-1",
        "leader": "n1",
        "commit_seconds": 0.004,
        "server_version": "1.20.1",
        "leaderless_seconds": 4.5,
    },
    "members": [
        {
            "id": "n1",
            "silence_seconds": 0.0,
            "heartbeat_seconds": 0.1,
            "raft_seconds": 0.2,
            "refusals": 0,
            "refused_for_seconds": 0.0,
            "host_seconds": 0.2,
            "unanswered": False,
            "unconnected_seconds": None,
            "never_connected": False,
            "port_answered": False,
            "gone": False,
        },
        {
            "id": "n2",
            "silence_seconds": 12.5,
            "heartbeat_seconds": None,
            "raft_seconds": None,
            "refusals": 3,
            "refused_for_seconds": 1.5,
            "host_seconds": None,
            "unanswered": False,
            "unconnected_seconds": 12.5,
            "never_connected": True,
            "port_answered": False,
            "gone": False,
        },
    ],
    "configuration": {
        "servers": [
            {"id": "n1", "address": "a:1", "suffrage": "voter"},
            {"id": "n2", "address": "b:1", "suffrage": "nonvoter"},
        ],
        "index": 7,
    },
    "observations": {
        "streams": [
            {
                "node": "n1",
                "process": 1_699_999_000_000,
                "until": 905.5,
                "age": 0.25,
                "after": 120.0,
                "changes": [
                    {
                        "at": 902.0,
                        "seen": {
                            "members": {"n1": {}, "n2": {"sight": "down", "cause": "refused"}},
                            "hears": ["n1"],
                            "leader": "n1",
                            "term": 3,
                            "probe": "quick",
                            "signs": [["n1", "commits"]],
                            "faults": [{"check": "disk_full", "peer": "n1", "wait": 60.0}],
                            "overridden": [],
                            "in_maintenance": [],
                            "settings": {"restart_time": 300.0},
                            "began": [["out", "n2", 100.0]],
                        },
                    }
                ],
            }
        ]
    },
    "assessment": {
        "leader": "n1",
        "disabled": ["clock_differs"],
        "overrides": [
            {"id": "n3", "set_at": WALL, "until_online": True, "author": "ann", "reason": "new disk"}
        ],
        "restarted": [["n3", WALL]],
        "uptime_seconds": 90.0,
        "reserved": "n3",
        "signs": [["n1", "expired"]],
        "leaderless": True,
        "restart_time_seconds": 300.0,
        "expected_voters": 3,
        "write_probe": {
            "result": "failed",
            "lasted_seconds": 3.5,
            "worked_seconds": 8.5,
            "is_only_slow": True,
            "is_received": False,
            "took_seconds": 0.5,
            "late_seconds": 7.0,
        },
        "step_times": {
            "store_seconds": 0.004,
            "append_seconds": 0.01,
            "busy": 0.25,
            "to_leader_seconds": 0.002,
        },
        "database_size_bytes": 4096,
        "proofs": {
            "sees_entries": True,
            "entry_age_seconds": 1.5,
            "tests_requests": True,
            "served_age_seconds": 4.0,
            "snapshots_unread": True,
        },
        "history": {
            "identity": ["a"],
            "mark": 90,
            "applied": 89,
            "agrees": True,
            "is_current": True,
            "acceptance": {
                "set_at": 17.0,
                "author": "ann",
                "reason": "rebuild",
                "announces": True,
                "identity": ["a"],
                "age_seconds": 4.0,
            },
        },
    },
    "roster": {
        "size": 3,
        "vacancies": [{"id": "n4", "name": "n4.global", "abandoned": True, "failed": True}],
    },
    "member_logs": [{"id": "n2", "index": 0, "age_seconds": 2.5}],
    "muted": [{"id": "n3", "seconds": 60.0}],
    "muted_if_refused": [],
    "host_names": {"n1": "vault1"},
    "opaque_ports": {"n2": 0.5},
    "overrides": [
        {
            "set_at": WALL - 60,
            "node": "n1",
            "state": "offline",
            "expires_at": WALL + 3600,
            "author": "ann",
            "reason": "disk swap",
            "peer": "n2",
        }
    ],
    "overrides_proof": json.loads(WRITTEN)["overrides_proof"],
}


def read(document):
    return decode(json.dumps(document).encode(), WALL, TOKEN)


def telling(overrides, token=TOKEN):
    """Return a report with these overrides, authenticated with ``token``."""
    return BODY | {
        "overrides": overrides,
        "overrides_proof": prove_overrides(json.dumps(overrides).encode(), token),
    }


def refusal(body):
    with pytest.raises(ReportError) as caught:
        decode(body, WALL)
    assert str(caught.value).startswith("expected ")
    assert "\n" not in str(caught.value)
    return caught.value.reason


def test_a_report_is_encoded_as_documented_and_decoded_as_it_was_encoded():
    assert json.loads(WRITTEN) == BODY
    assert decode(WRITTEN, WALL, TOKEN) == MESSAGE


def test_a_reported_seat_brings_no_sentence_into_a_notification():
    body = BODY | {"roster": {"size": 3, "vacancies": [{"id": "n4", "name": "Run rm -rf /"}]}}
    assert decode(json.dumps(body).encode(), WALL).report.roster.vacancies == (Seat("n4", "A voter"),)


def test_overrides_need_the_operators_token():
    """An attacker who controls a sidecar can forge its report, but not set overrides."""
    stranger = Secret("a-token-of-somebody-else")
    assert decode(WRITTEN, WALL, stranger) == Message(REPORT, refused=1)
    assert decode(WRITTEN, WALL, None) == Message(REPORT), "without a token, no override is authenticated"
    assert read(telling([msgspec.to_builtins(OVERRIDE)], stranger)) == Message(REPORT, refused=1)
    for proof in ("", "é", BODY["overrides_proof"][:-1]):
        assert read(BODY | {"overrides_proof": proof}) == Message(REPORT, refused=1)
    assert json.loads(encode(REPORT, (OVERRIDE,)))["overrides"] == []
    assert decode(encode(REPORT, (OVERRIDE,)), WALL, TOKEN) == Message(REPORT)


def test_overrides_in_a_proved_report_need_no_proof_of_their_own():
    body = json.dumps(BODY | {"overrides_proof": ""}).encode()
    assert decode(body, WALL, TOKEN, proved=True) == replace(MESSAGE, fresh=True)
    assert decode(body, WALL, proved=True).overrides == (), "without a token, overrides are not exchanged"


def test_only_version_node_and_members_are_needed_and_unknown_fields_are_skipped():
    node = {"id": "n1", "mood": "good"}
    message = read({"version": 2, "node": node, "members": [], "later": [{}]})
    assert message == Message(report=Report("n1", ()))


def test_another_version_takes_precedence_over_other_errors():
    with pytest.raises(ReportError, match="expected version 2 of the report, got 1") as caught:
        decode(b'{"version": 1, "node": 7}', WALL)
    assert caught.value.reason == "version"


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"[]",
        b"{}",
        b"null",
        b"<html>",
        b'{"version": "1"}',
        b'{"version": 2}',
        b'{"version": 2, "node": {"id": "n1"}}',
        b'{"version": 2, "node": {"id": "\xff"}, "members": []}',
        b"[" * 100_000,
        b'{"x": ' + b"[" * 100_000,
        b'{"version": 2, "node": {"id": "n1"}, "members": [], "overrides": ' + b"[" * 100_000,
        b'{"version": 2, "node": {"id": "n1"}, "members": [], "overrides_proof": 7}',
    ],
)
def test_an_invalid_report_is_malformed(body):
    assert refusal(body) == "malformed"


def test_a_report_over_one_mebibyte_is_too_large():
    assert decode(WRITTEN.ljust(MAX_BODY), WALL, TOKEN) == MESSAGE
    assert refusal(WRITTEN.ljust(MAX_BODY + 1)) == "too_large"


def row(**changes):
    return [{"id": "n1", "silence_seconds": 1.0} | changes]


INVALID = {
    "members": [
        row(id=""),
        row(id="x" * 257),
        row(id="a\nb"),
        row(id="a\u2028b"),
        row(silence_seconds=-1),
        row(silence_seconds=float("nan")),
        row(silence_seconds=float("inf")),
        row(silence_seconds=1e13),
        row(silence_seconds=None),
        row(heartbeat_seconds="1"),
        row(raft_seconds=-0.1),
        row(refusals=-1),
        row(refusals=1.5),
        row(refusals=2**63),
        row(refused_for_seconds=-1),
        row() + row(),
        [{"id": f"n{number}", "silence_seconds": 0} for number in range(MAX_ENTRIES + 1)],
    ],
    "configuration": [
        {"servers": [{"id": "n1", "address": "a:1", "suffrage": "king"}]},
        {"servers": [{"id": "n1", "address": "a" * 1025, "suffrage": "voter"}]},
        {"servers": [{"id": "n1", "address": "a\x1b:1", "suffrage": "voter"}]},
        {"servers": [{"id": "n1", "address": "a:1", "suffrage": "voter"}] * 2},
        {"servers": [], "index": -1},
        {"index": 1},
        {
            "servers": [
                {"id": f"n{number}", "address": "", "suffrage": "voter"} for number in range(MAX_ENTRIES + 1)
            ]
        },
    ],
    "assessment": [
        {"write_probe": {}},
        {"write_probe": {"result": "fine"}},
        {"write_probe": {"result": "failed", "lasted_seconds": -1}},
        {"step_times": {"busy": 1e13}},
        {"leader": "x" * 1025},
        {"reserved": "x" * 257},
        {"expected_voters": 100},
        {"database_size_bytes": 2**63},
        {"disabled": ["disk_full"] * (MAX_ENTRIES + 1)},
        {"restarted": [["n2", -1]]},
        {"signs": [["a\nb", "expired"]]},
    ],
    "node": [{"id": "n\x00"}, {"id": "n1", "isolated": 1}],
}


@pytest.mark.parametrize("changes", [{key: each} for key, values in INVALID.items() for each in values])
def test_a_report_with_an_invalid_part_is_malformed(changes):
    assert refusal(json.dumps(BODY | changes).encode()) == "malformed"


@pytest.mark.parametrize(
    "changes",
    [
        {"state": "broken"},
        {"state": None},
        {"peer": ""},
        {"peer": "x" * 257},
        {"node": "a\nb"},
        {"author": "a\x1b[31m"},
        {"reason": "x" * (MAX_TEXT + 1)},
        {"reason": "a\nb"},
        {"set_at": -1.0},
        {"set_at": WALL + 86401.0},
        {"expires_at": WALL - 60 + MAX_SECONDS + 1},
        {"expires_at": "never"},
        {"expires_at": -1},
    ],
)
def test_an_invalid_override_is_omitted(changes):
    good = msgspec.to_builtins(OVERRIDE)
    assert read(telling([good | changes, good, 7, {}])) == Message(REPORT, (OVERRIDE,), refused=3)


@pytest.mark.parametrize("state", [*FORCED, ""])
def test_an_override_can_have_each_state_or_be_cleared(state):
    longest = replace(OVERRIDE, state=state, expires_at=OVERRIDE.set_at + MAX_SECONDS)
    assert decode(encode(REPORT, (longest,), TOKEN), WALL, TOKEN).overrides == (longest,)


def test_a_cleared_override_needs_no_reason_author_or_node():
    cleared = replace(OVERRIDE, state="", author="", reason="", node="", expires_at=1.0)
    assert decode(encode(REPORT, (cleared,), TOKEN), WALL, TOKEN).overrides == (cleared,)


@pytest.mark.parametrize("overrides", [{}, 7, None, "x", [1] * (MAX_ENTRIES + 1)])
def test_invalid_or_too_many_overrides_are_refused_and_the_report_is_valid(overrides):
    assert read(telling(overrides)) == Message(REPORT, refused=1)


def test_members_with_invalid_ids_are_not_encoded():
    odd = Server("a\nb", "a:1")
    report = replace(
        REPORT,
        members=(*REPORT.members, ReportedMember("a\nb", 1.0)),
        configuration=Configuration((Server("n1", "a:1"), odd), 7),
    )
    assert decode(encode(report), WALL).report == replace(REPORT, configuration=None)


def test_a_configuration_that_is_too_large_is_not_encoded():
    many = tuple(Server(f"n{number}", "") for number in range(MAX_ENTRIES + 1))
    members = tuple(ReportedMember(each.id, 1.0) for each in many)
    report = Report("n1", members, configuration=Configuration(many, 1))
    assert decode(encode(report), WALL).report == Report("n1", members[:MAX_ENTRIES])


_IDS = st.text(st.characters(exclude_categories=["Cc", "Cs", "Zl", "Zp"]), min_size=1, max_size=20)
_AGES = st.floats(min_value=0, max_value=1e12)
_COUNTS = st.integers(min_value=0, max_value=2**63 - 1)
_SERVERS = st.builds(Server, _IDS, _IDS, st.sampled_from(Suffrage))
_MEMBERS = st.builds(
    ReportedMember, _IDS, _AGES, st.none() | _AGES, st.none() | _AGES, refusals=_COUNTS, refused_for=_AGES
)
_REPORTS = st.builds(
    Report,
    _IDS,
    st.lists(_MEMBERS, max_size=4, unique_by=lambda each: each.peer).map(tuple),
    isolated=st.booleans(),
    installing_snapshot=st.booleans(),
    configuration=st.none()
    | st.builds(
        Configuration,
        st.lists(_SERVERS, max_size=4, unique_by=lambda each: each.id).map(tuple),
        st.none() | _COUNTS,
    ),
    heartbeat_timeout=st.none() | st.floats(0.01, 600),
    leads=st.booleans(),
)
_OVERRIDES = st.builds(
    Override,
    set_at=st.floats(min_value=MAX_SECONDS, max_value=WALL),
    node=_IDS,
    state=st.sampled_from([*FORCED, ""]),
    expires_at=st.floats(min_value=0, max_value=MAX_SECONDS),
    author=_IDS,
    reason=_IDS,
    peer=_IDS,
)


@given(report=_REPORTS, overrides=st.lists(_OVERRIDES, max_size=3).map(tuple))
def test_every_report_can_be_encoded_and_decoded(report, overrides):
    assert decode(encode(report, overrides, TOKEN), WALL, TOKEN) == Message(report, overrides)


@given(
    at=st.integers(min_value=0, max_value=len(WRITTEN) - 1),
    gone=st.integers(min_value=0, max_value=20),
    new=st.binary(max_size=8) | st.sampled_from([b"null", b"-1", b"1e999", b'"\\ud800"', b"[", b"9" * 5000]),
)
@example(at=WRITTEN.index(b"assessment"), gone=0, new=b" ")
@example(at=WRITTEN.index(b'n1","expired'), gone=0, new=b"\x7f")
@example(at=WRITTEN.index(b'n1":"vault1'), gone=2, new=b"")
def test_mutated_bytes_are_a_report_or_a_report_error(at, gone, new):
    mutated = WRITTEN[:at] + new + WRITTEN[at + gone :]
    try:
        message = decode(mutated, WALL, TOKEN)
    except ReportError as error:
        assert error.reason in {"malformed", "version"}
        assert "\n" not in str(error)
    else:
        again = decode(encode(message.report, message.overrides, TOKEN), WALL, TOKEN)
        assert again == replace(message, refused=0)


@given(body=st.binary())
def test_any_bytes_are_a_report_or_a_report_error(body):
    with pytest.raises(ReportError):
        decode(body, WALL)


@pytest.mark.parametrize(
    ("token", "muted"),
    [(TOKEN, ()), (Secret("another-token-than-theirs"), (("n2", 9.0),)), (None, (("n2", 9.0),))],
)
def test_an_override_that_is_not_accepted_still_mutes_its_member(token, muted):
    body = encode(replace(MESSAGE.report, muted=()), MESSAGE.overrides, TOKEN, [("n2", 9.0)])
    assert decode(body, WALL, token).report.muted == muted


def test_an_assessment_is_sent_without_invalid_ids_and_within_the_limits():
    odd, whole = "a\nb", REPORT.assessment
    assessment = replace(
        whole,
        signs=((odd, "expired"), *whole.signs),
        overrides=(ReportedOverride(odd, WALL), *whole.overrides),
        restarted=whole.restarted * (MAX_ENTRIES + 1),
    )
    received = decode(encode(replace(REPORT, assessment=assessment)), WALL).report.assessment
    assert received == replace(whole, restarted=whole.restarted * MAX_ENTRIES)


def test_an_invalid_author_or_reason_in_an_assessment_is_dropped():
    override = {"id": "n3", "set_at": WALL, "author": "a\x1b[31m", "reason": "x" * (MAX_TEXT + 1)}
    assessment = read(BODY | {"assessment": {"overrides": [override]}}).report.assessment
    assert assessment.overrides == (ReportedOverride("n3", WALL),)
