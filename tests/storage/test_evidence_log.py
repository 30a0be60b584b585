"""The evidence in memory, and the files that it is exported to."""

import gzip

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    NodeIdentity,
    Outcome,
    ProbeKind,
    ProbeResult,
    Role,
    Server,
    Suffrage,
)
from raft_exporter.cluster.saved_state import Memory
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Policy, Thresholds
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.runtime.errors import StoreError
from raft_exporter.storage import evidence_log
from raft_exporter.storage.evidence_log import (
    Accepted,
    Adopted,
    Began,
    Circumstances,
    Detection,
    EvidenceLog,
    Restored,
    Took,
    read_records,
    write_file,
)
from tests.cluster.story import N1, N2, answered, report, row
from tests.storage.sidecar import WALL, Sidecar, alive


def healthy(seconds: float) -> Sidecar:
    sidecar = Sidecar()
    sidecar.begin()
    sidecar.repeat(seconds, *alive("n1", "n2", "n3"))
    return sidecar


def test_records_match_the_recorded_calls():
    sidecar = Sidecar(static=[Server("n9", "10.0.0.9:1", Suffrage.NONVOTER)], h=2.0)
    memory = Memory("n1", ())
    sidecar.restore(memory, 12.5)
    sidecar.take(NodeIdentity("n1", N1.address))
    sidecar.adopt([N1, N2], Policy(gone_after=7.0))
    sidecar.repeat(0.5, report("n2", row("n3", raft=0.1)))
    assert sidecar.records() == [
        Began(0.0, WALL, 2.0, Policy(gone_after=6.0), (Server("n9", "10.0.0.9:1", Suffrage.NONVOTER),)),
        Restored(0.0, memory, 12.5),
        Took(0.0, NodeIdentity("n1", N1.address)),
        Adopted(0.0, 2.0, Policy(gone_after=7.0), (N1, N2)),
        Took(0.5, report("n2", row("n3", raft=0.1))),
        Detection(0.5, WALL + 0.5),
    ]


@pytest.fixture(scope="module")
def long_running():
    return healthy(2000.0)


def test_the_last_15_minutes_are_kept(long_running):
    records = long_running.records()
    judged = [each.at for each in records if isinstance(each, Detection)]
    assert judged[-1] == 2000.0
    assert 900 <= judged[-1] - judged[0] <= 960
    assert len(judged) == 2 * (judged[-1] - judged[0]) + 1
    assert [each.at for each in records if isinstance(each, Began)] == [judged[0] - 0.5]


def test_a_flood_of_evidence_is_limited_in_records_and_bytes(monkeypatch):
    monkeypatch.setattr(evidence_log, "_SEGMENT_RECORDS", 100)
    sidecar = healthy(10.0)
    for _ in range(100):
        sidecar.repeat(0.5, *[answered("n2")] * 50)
    assert 1500 <= len(sidecar.records()) <= 1700
    monkeypatch.undo()
    monkeypatch.setattr(evidence_log, "_SEGMENT_BYTES", 10)
    size = len(sidecar.log.export())
    for number in range(500):
        sidecar.repeat(0.5, *(answered(f"n{number}-{each}") for each in range(50)))
    assert len(sidecar.log.export()) < 2 * size


def test_truncated_evidence_starts_with_the_same_cluster_state(long_running):
    records = long_running.records()
    began = records[0]
    assert isinstance(began, Began)
    assert began.at > 0
    table = ClusterState(Thresholds.of(began.heartbeat_timeout, began.policy), began.static, began.at)
    for each in records[1:]:
        match each:
            case Took():
                table.take(each.evidence, each.at)
            case Restored():
                assert table.restore(each.memory, each.age, each.at)
            case Detection():
                table.detect(each.at)
    states = {peer: member.detected.state for peer, member in long_running.state.members.items()}
    assert {peer: member.detected.state for peer, member in table.members.items()} == states
    assert table.node.id == "n1"
    assert table.node.role is Role.FOLLOWER


# --- files ---


@pytest.mark.parametrize("name", ["evidence.jsonl", "evidence.jsonl.gz"])
def test_a_file_has_the_same_records(tmp_path, name):
    sidecar = healthy(20.0)
    sidecar.take(ProbeResult("n2", ProbeKind.RAFT, Outcome.OK, round_trip=0.1 + 0.2, host_age=1e-9))
    records = sidecar.records()
    assert write_file(tmp_path / name, records) == len(records)
    assert list(read_records((tmp_path / name).read_bytes(), name)) == records


def test_a_detection_has_what_has_changed_and_each_segment_begins_with_everything():
    sidecar, copies = Sidecar(), []
    log = EvidenceLog(sidecar.state, (), lambda: WALL, copies.append)
    status, decision = SidecarStatus(free_disk=9, unix_time=WALL), Accepted("ann", "rebuilt", announces=False)
    log.add_detection(1.0, Circumstances(), status)
    log.add_decision(decision)
    log.add_detection(2.0, Circumstances(api_refuses=True), replace(status, unix_time=WALL + 1))
    for at in (61.0, 62.0):
        log.add_detection(at, Circumstances(), status)
    _, first, second, third, fourth = read_records(log.export(), "the log")
    assert (first.changes["free_disk"], first.changes.keys() & {"profile", "unix_time"}) == (9, set())
    assert (second.changes, second.decisions) == ({"api_refuses": True}, (decision,))
    assert (third.changes, third.decisions) == ({"api_refuses": False}, ())
    assert fourth.changes == first.changes
    assert [each.at for each in copies] == [0.0, 1.0, 2.0, 61.0, 62.0]


def test_a_file_is_compressed_if_its_name_ends_in_gz(tmp_path):
    record = Detection(1.5, WALL)
    write_file(tmp_path / "a", [record])
    write_file(tmp_path / "a.gz", [record])
    text = b'{"format":"raft-exporter evidence","version":1}\n["judged",1.5,1700000000.0,{},[]]\n'
    assert (tmp_path / "a").read_bytes() == text
    assert gzip.decompress((tmp_path / "a.gz").read_bytes()) == text


def test_an_existing_file_is_not_overwritten(tmp_path):
    (tmp_path / "a").touch()
    with pytest.raises(StoreError, match="a: File exists"):
        write_file(tmp_path / "a", [])


HEADER = b'{"format":"raft-exporter evidence","version":1}\n'
PACKED = gzip.compress(HEADER + b'["judged",1.5,1.0]\n' * 1000, mtime=0)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"", "expected an evidence file written by raft-exporter, got something else"),
        (b"garbage\n", "got something else"),
        (b"\0" * 100_000, "got something else"),
        (HEADER.replace(b"1}", b"2}"), "got something else"),
        (gzip.compress(b"garbage", mtime=0), "got something else"),
        (HEADER + b"garbage\n", "line 2: expected an evidence record"),
        (HEADER + b'["judged",1.5,1.0]\n["judged",1.5,1.0', "line 3: expected a complete line"),
        (HEADER + b'["judged",null,1.0]\n', "line 2: .*Expected `float`, got `null`"),
        (HEADER + b'["judged",1e999,1.0]\n', "line 2: "),
        (HEADER + b'["judged",-1,1.0]\n', "line 2: "),
        (HEADER + b'["judged",1' + b"0" * 5000 + b",1.0]\n", "line 2: "),
        (HEADER + b'["judged",1.5,1e300]\n', "line 2: "),
        (HEADER + b'["no such",1.5]\n', "line 2: .*Invalid value 'no such'"),
        (HEADER + b'["took",1.5,{"type":"HeartbeatFailed","peer":"\xff"}]\n', "line 2: "),
        (HEADER + b"[" * 100_000 + b"\n", "line 2: "),
        (
            HEADER + b"x" * (17 << 20) + b"\n",
            "line 2: expected a complete line, got a truncated or oversized one",
        ),
        (PACKED[:-20], r"line \d+: expected a complete gzip file"),
        (PACKED[:30] + b"\xff\xff" + PACKED[32:], r"line \d+: expected a complete gzip file"),
        (PACKED[:-8] + bytes(8), r"line \d+: expected a complete gzip file"),
        (PACKED[:5], r"line \d+: expected a complete gzip file"),
    ],
)
def test_a_bad_file_is_one_clear_error(content, message):
    with pytest.raises(StoreError, match="^evidence: [^\n]*" + message) as caught:
        list(read_records(content, "evidence"))
    assert "\n" not in str(caught.value)


@pytest.mark.parametrize("packed", [bytes, gzip.compress])
@pytest.mark.parametrize(
    "saved",
    [
        lambda text: text.replace(b"\n", b"\r\n"),
        lambda text: b"\xef\xbb\xbf" + text,
        lambda text: text + b"\n \n",
        bytes.rstrip,
    ],
    ids=["CRLF", "BOM", "blank lines", "no last line break"],
)
def test_a_file_that_an_editor_has_saved_has_the_same_records(packed, saved):
    content = HEADER + b'["judged",1.5,1.0]\n' * 2
    assert list(read_records(packed(saved(content)), "saved")) == list(read_records(content, "original"))
