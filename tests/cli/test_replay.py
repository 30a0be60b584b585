"""Replaying recorded evidence, and the command ``rehearse``."""

import json
import math

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from raft_exporter.cli.bundle_file import write
from raft_exporter.cli.replay import Replay, Settings, replay, side_by_side, summaries
from raft_exporter.cluster.evidence import (
    Configuration,
    HeartbeatFailed,
    LeaderChanged,
    NodeIdentity,
    Role,
    RoleChanged,
    StatusLost,
)
from raft_exporter.cluster.saved_state import Memory, RememberedMember
from raft_exporter.cluster.states import Reason, State
from raft_exporter.cluster.thresholds import Policy
from raft_exporter.runtime.errors import StoreError
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EntryKind, EventLog
from raft_exporter.storage.evidence_log import Began, Detection, Restored, Took, write_file
from tests.cli.commands import API, failure, printed, run
from tests.cluster.story import (
    N1,
    N2,
    N3,
    N4,
    answered,
    cannot_reach,
    leading,
    probe,
    reaches,
    refused,
    status,
    unanswered,
    unreachable,
)
from tests.storage.sidecar import WALL, Sidecar, alive

SERVERS = (N1, N2, N3, N4)
PEERS = tuple(server.id for server in SERVERS)


def without_restored(changes):
    """Return each change and its time as a tuple, without the members that begin with a stored state."""
    return [
        (at, each.peer, each.before, each.after)
        for at, each in changes
        if each.before is not None or each.after is None or not each.after.restored
    ]


age = st.floats(0, 3, allow_nan=False)
peer = st.sampled_from((*PEERS, "stranger"))
servers = st.lists(st.sampled_from(SERVERS), unique=True).map(tuple)
evidence = st.one_of(
    st.builds(answered, peer, age),
    st.builds(probe, peer),
    st.builds(refused, peer),
    st.builds(unreachable, peer),
    st.builds(unanswered, peer, age, age),
    st.builds(reaches, peer, peer, peer, age=age),
    st.builds(cannot_reach, peer, peer, silence=age),
    st.builds(status, leader=st.sampled_from(PEERS), contact=age, age=age),
    st.builds(leading, age=age),
    st.builds(HeartbeatFailed, peer),
    st.builds(RoleChanged, st.sampled_from(Role), age),
    st.builds(LeaderChanged, peer, st.just(""), age),
    st.just(StatusLost()),
    st.builds(Configuration, servers, st.none() | st.integers(0, 5)),
    st.builds(
        NodeIdentity, st.sampled_from(["n1", "n2"]), st.just("10.0.0.1:7000"), st.none() | st.floats(0.05, 5)
    ),
)
memory = st.builds(
    Memory,
    st.sampled_from([None, "n1", "n2"]),
    st.lists(
        st.builds(
            RememberedMember,
            st.sampled_from(SERVERS),
            st.sampled_from(State),
            st.sampled_from(Reason),
            st.floats(0, 1e6),
            st.none() | age,
            st.booleans(),
            st.lists(st.floats(0, 900), max_size=4).map(tuple),
            st.booleans(),
        ),
        max_size=4,
    ).map(tuple),
)
adopted = st.tuples(servers, st.builds(Policy, gone_after=st.just(6.0), rise_span=st.floats(0, 9)))
REMEMBERED = RememberedMember(N2, State.OFFLINE, Reason.REFUSED, 5.0, 5.0, True)
step = st.tuples(
    st.floats(0.001, 4),
    st.integers(1, 20),
    st.lists(evidence, max_size=6),
    st.booleans(),
    st.none() | adopted,
)
"""Seconds between two detection cycles, the number of cycles, the evidence before each cycle, whether all
members also answer, and the members and thresholds that are set before."""


@given(st.none() | st.tuples(memory, st.floats(-10, 4000)), servers, st.lists(step, max_size=12))
@example((Memory("n1", (REMEMBERED,)), 0.0), (N1,), [(1.0, 1, [], False, ((N1, N2), Policy(gone_after=6.0)))])
@settings(max_examples=80)
@pytest.mark.slow
def test_a_replay_with_the_recorded_thresholds_gives_the_same_changes(remembered, static, steps):
    sidecar = Sidecar(static)
    if remembered is not None:
        sidecar.restore(*remembered)
    for every, count, new_evidence, healthy_members, other in steps:
        if other is not None:
            sidecar.adopt(*other)
        for _ in range(count):
            sidecar.at += every
            sidecar.wall += every
            sidecar.take(*new_evidence, *(alive(*PEERS) if healthy_members else ()))
            sidecar.detect()
    records = sidecar.records()
    for replayed in (replay(records), replay(records, Settings({"gone_after": 6.0}))):
        assert without_restored((each.at, each) for each in replayed.changes) == without_restored(
            sidecar.moved
        )


def unreachable_n3(sidecar, seconds):
    """No sidecar reaches n3 for ``seconds``. The other members are healthy."""
    rest = [*alive("n1", "n2"), probe("n1"), probe("n2"), cannot_reach("n2", "n3")]
    sidecar.repeat(seconds, *rest, unreachable("n3"))


def healthy(sidecar, seconds):
    sidecar.repeat(
        seconds, leading(), *(each for name in ("n1", "n2", "n3") for each in (answered(name), probe(name)))
    )


@pytest.fixture
def sidecar():
    """A sidecar after an incident: n3 was unreachable for 20 and for 7 seconds."""
    sidecar = Sidecar()
    sidecar.begin()
    healthy(sidecar, 10.0)
    unreachable_n3(sidecar, 20.0)
    healthy(sidecar, 20.0)
    unreachable_n3(sidecar, 7.0)
    healthy(sidecar, 20.0)
    return sidecar


@pytest.fixture
def file(sidecar, tmp_path):
    """The exported evidence of the incident."""
    file = tmp_path / "evidence.gz"
    file.write_bytes(sidecar.log.export())
    return file


def states(replayed, peer="n3"):
    return [str(each.after.state) for each in replayed.changes if each.peer == peer and each.after]


def offline(replayed):
    """Return the first change to offline."""
    return next(each for each in replayed.changes if each.after and each.after.state is State.OFFLINE)


def test_a_replay_has_the_same_state_changes_as_the_event_log(sidecar):
    written = []
    recorder = EventRecorder(EventLog(1000), lambda: WALL, written.extend)
    for at, moved in sidecar.moved:
        recorder.record_states([moved], at)
    replayed = [
        (
            each.peer,
            each.before and each.before.state,
            each.after and each.after.state,
            each.after and each.after.reason,
        )
        for each in replay(sidecar.records()).changes
    ]
    assert replayed == [
        (each.peer, each.before, each.after, each.reason) for each in written if each.kind is EntryKind.STATE
    ]


TWO_FAILURES = ["online", *("suspect", "offline", "recovering", "online") * 2]
LONGER = Settings({"gone_after": 10.0, "alone_after": 10.0})


def test_other_thresholds_give_other_state_changes(sidecar):
    recorded, longer = replay(sidecar.records()), replay(sidecar.records(), LONGER)
    assert states(recorded) == TWO_FAILURES
    assert states(longer) == ["online", "suspect", "offline", "recovering", "online", "suspect", "online"]
    first = [offline(each) for each in (recorded, longer)]
    assert [each.silent_for for each in first] == [6.0, 10.0]
    assert [each.wall - WALL for each in first] == [16.0, 20.0]


def test_another_heartbeat_timeout_overrides_that_of_the_node(sidecar):
    replayed = replay(sidecar.records(), Settings(heartbeat_timeout=0.5))
    assert states(replayed) == TWO_FAILURES
    assert offline(replayed).silent_for == 3.0, "the recorded timeout gives 6.0"


# --- summaries ---


def test_the_summary_has_state_changes_offline_time_and_delays(sidecar):
    replayed = replay(sidecar.records())
    found = summaries(replayed)
    assert found["n1"].flips == 0
    n3 = found["n3"]
    assert n3.flips == 8
    assert n3.detected_after == [6.0, 6.0]
    changes = [(each.wall, each.after) for each in replayed.changes if each.peer == "n3"]
    offline = [at for at, detected in changes if detected and detected.state is State.OFFLINE]
    back = [
        at
        for (at, _), (_, before) in zip(changes[1:], changes, strict=False)
        if before and before.state is State.OFFLINE
    ]
    assert math.isclose(n3.offline_seconds, sum(back) - sum(offline))


def test_a_member_that_is_offline_at_the_end_counts_until_then():
    sidecar = Sidecar()
    sidecar.begin()
    healthy(sidecar, 10.0)
    unreachable_n3(sidecar, 30.0)
    replayed = replay(sidecar.records())
    assert summaries(replayed)["n3"].offline_seconds == 24.0


def test_a_member_that_was_restored_as_offline_counts_but_was_not_detected_again():
    sidecar = Sidecar()
    gone = RememberedMember(N3, State.OFFLINE, Reason.REFUSED, 100.0, 106.0)
    sidecar.restore(Memory("n1", (gone,)), 5.0)
    sidecar.begin()
    sidecar.repeat(10.0, *alive("n1", "n2"), unreachable("n3"))
    replayed = replay(sidecar.records())
    (restored,) = [each for each in replayed.changes if each.peer == "n3"]
    assert (restored.before, restored.after and restored.after.reason) == (None, Reason.RESTORED)
    summary = summaries(replayed)["n3"]
    assert (summary.flips, summary.detected_after, summary.offline_seconds) == (0, [], 9.5)


def test_two_timelines_are_merged_by_time_and_member(sidecar):
    rows = list(side_by_side(replay(sidecar.records()), replay(sidecar.records(), LONGER)))
    assert [each.wall for each in rows] == sorted(each.wall for each in rows)
    n3 = [(bool(each.recorded), bool(each.other)) for each in rows if each.peer == "n3"]
    assert n3[:4] == [(True, True), (True, True), (True, False), (False, True)]


# --- invalid records ---

BEGAN = Began(0.0, WALL, 1.0, Policy(), (N2,))


@pytest.mark.parametrize(
    "records",
    [
        [
            BEGAN,
            Took(0.0, NodeIdentity("n1", "", 0.0)),
            Took(1.0, refused("n2")),
            Took(1.0, unreachable("n2")),
            Detection(2.0, WALL),
        ],
        [BEGAN, Took(0.0, NodeIdentity("n1", "", -1.0)), Detection(2.0, WALL)],
        [BEGAN, Took(0.0, NodeIdentity("n1", "", float("inf"))), Detection(2.0, WALL)],
        [
            BEGAN,
            Took(0.0, leading()),
            Took(0.0, NodeIdentity("n1", "")),
            Took(0.0, answered("n2").__class__("n2", 1, 0.0, ())),
        ],
    ],
)
def test_impossible_evidence_is_replayed_or_a_one_line_error(records):
    try:
        replay(records)
    except StoreError as error:
        assert "\n" not in str(error)


def test_evidence_out_of_order_is_an_error():
    with pytest.raises(StoreError, match="expected evidence in chronological order"):
        replay([BEGAN, Detection(2.0, WALL), Detection(1.0, WALL)])
    with pytest.raises(StoreError, match="from the start of a recording"):
        replay([Restored(1.0, Memory(None, ()), 1.0)])


any_records = st.lists(
    st.one_of(
        st.builds(
            Began, st.floats(0, 1e10), st.floats(0, 1e10), st.floats(1e-300, 1e6), st.just(Policy()), servers
        ),
        st.builds(Took, st.floats(0, 1e10), st.from_type(NodeIdentity) | evidence),
        st.builds(Detection, st.floats(0, 1e10), st.floats(0, 1e10)),
        st.builds(Restored, st.floats(0, 1e10), memory, st.floats()),
    ),
    max_size=20,
)


@given(any_records, st.booleans())
def test_any_records_are_replayed_or_a_store_error(records, ordered):
    if ordered:
        records = sorted(records, key=lambda record: (not isinstance(record, Began), record.at))
    replayed = Replay()
    try:
        for record in records:
            replayed.feed(record)
    except StoreError:
        return
    summaries(replayed)


# --- the command ---


def rehearse(*words):
    return printed("rehearse", *words, COLUMNS="80")


def test_the_command_shows_both_timelines_and_their_summary(file):
    output = rehearse("--file", file, "--set", "gone_after=10", "--set", "alone_after=10")
    assert "changed thresholds: gone_after 10 (recorded 6), alone_after 10 (recorded 15)" in output
    lines = [line.split() for line in output.splitlines()]
    assert ["time", "member", "recorded", "changed"] in lines
    assert (output.count("after 6.00s"), output.count("after 10s")) == (2, 1)
    assert any(line[:4] == ["n3", "recorded", "8", "2x"] for line in lines)
    assert any(line[:3] == ["changed", "6", "1x"] for line in lines)
    assert max(map(len, output.splitlines())) <= 80


def test_the_command_shows_a_changed_heartbeat_timeout(file):
    output = rehearse("--file", file, "--heartbeat-timeout", "2s")
    assert "changed thresholds: HeartbeatTimeout 2s (recorded 1s)" in output


def test_without_changed_thresholds_the_command_shows_only_the_recorded_timeline(file):
    _, rest = rehearse("--file", file).split("changed thresholds: none, see --set")
    assert "changed" not in rest


def test_the_command_prints_json(sidecar, file):
    found = json.loads(
        rehearse("--file", file, "--set", "gone_after=10", "--set", "alone_after=10", "--json")
    )
    assert found["change"] == {"thresholds": LONGER.thresholds, "heartbeat_timeout": None}
    assert found["evidence"]["records"] == len(sidecar.records())
    (n3,) = [each for each in found["members"] if each["peer"] == "n3"]
    assert (n3["recorded"]["detected_after"], n3["other"]["detected_after"]) == ([6.0, 6.0], [10.0])
    assert found["recorded_policies"][0]["multiples"]["gone_after"] == 6.0
    alone = [each for each in found["timeline"] if each["other"] is None]
    assert {each["peer"] for each in alone} == {"n3"}
    assert alone[0]["recorded"]["after"] == "offline"


def test_the_command_shows_single_members(file):
    found = json.loads(rehearse("--file", file, "--peer", "n3", "--json"))
    assert {each["peer"] for each in found["timeline"]} == {"n3"}
    assert [(each["peer"], each["other"]) for each in found["members"]] == [("n3", None)]


def test_the_command_requests_the_evidence_of_a_sidecar_and_exports_it(sidecar, tmp_path, requests_mock):
    requests_mock.get(f"{API}/evidence", content=sidecar.log.export())
    exported = tmp_path / "evidence.jsonl"
    assert rehearse("--export", exported) == f"{exported}: {len(sidecar.records())} records\n"
    words = ("--set", "suspect_after=3", "--heartbeat-timeout", "2s")
    assert rehearse(*words) == rehearse("--file", exported, *words)
    assert failure("rehearse", "--export", exported) == f"raft-exporter: {exported}: File exists"


def test_the_command_reads_the_evidence_of_the_first_sidecar_in_a_bundle(file, tmp_path):
    files = {"n1": {"evidence.jsonl.gz": file.read_bytes()}, "n2": {"evidence.jsonl.gz": b"other"}}
    write(tmp_path / "bundle.tar.gz", files, WALL)
    assert rehearse("--file", tmp_path / "bundle.tar.gz") == rehearse("--file", file)


@pytest.mark.parametrize(
    ("flag", "message"),
    [
        ("--set=gone_after=1", "policy.gone_after: expected more than suspect_after (2), got 1"),
        ("--set=gone_after=0", "policy.gone_after: expected a number above 0, up to 1000, got 0"),
        ("--set=gone_after=nan", "policy.gone_after: expected"),
        ("--heartbeat-timeout=0s", "node.heartbeat_timeout: expected"),
    ],
)
def test_invalid_thresholds_are_an_error(file, flag, message):
    result = run("rehearse", "--file", file, flag)
    assert result.exit_code == 2
    assert f"rehearse: {message}" in result.stderr


def test_a_missing_empty_or_invalid_file_is_a_one_line_error(tmp_path):
    path = tmp_path / "a"
    assert failure("rehearse", "--file", path) == f"raft-exporter: {path}: No such file or directory"
    write_file(path, [])
    assert failure("rehearse", "--file", path) == f"raft-exporter: {path}: expected evidence, got none"
    path.write_bytes(b"garbage")
    assert failure("rehearse", "--file", path)


def test_an_unknown_member_causes_a_list_of_the_members(file):
    assert (
        "expected a member of the cluster (n1 at " in run("rehearse", "--file", file, "--peer", "n9").stderr
    )
