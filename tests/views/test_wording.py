"""Texts of events, reasons, times and solved problems."""

import time

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.held_stops import FORCED_STOP
from raft_exporter.cluster.override import FORCED, Override
from raft_exporter.cluster.states import REASONS, Reason, State
from raft_exporter.health.checks import CHECKS, past_summary
from raft_exporter.storage.events import Entry, EntryKind
from raft_exporter.views.times import local_time
from raft_exporter.views.wording import sentence

OVERRIDE = Override(1000.0, "n1", "offline", 8200.0, "ann", "disk swap", "n2")


def event(kind, **facts):
    return Entry(1, 0.0, EntryKind[kind], **facts)


def change(before, after, reason, seconds):
    return event("STATE", peer="n2", before=before, after=after, reason=reason, before_for=seconds)


MAINTENANCE = replace(OVERRIDE, state="ignore", until_online=True)
SENTENCES = {
    "this sidecar started": event("STARTED"),
    "problem: n3 is offline.": event("CHECK_RAISED", summary="n3 is offline."),
    "solved after 2m00s: n3 was offline.": event(
        "CHECK_CLEARED", peer="n3", before_for=120.0, check="peer_offline", summary="n3 is recovering."
    ),
    "solved: The disk is slow.": event(
        "CHECK_CLEARED", check="of_another_version", summary="The disk is slow."
    ),
    "n2 is offline: the Raft port refuses connections (was online for 3m20s)": change(
        State.ONLINE, State.OFFLINE, Reason.REFUSED, 200.0
    ),
    "n2 is online: recent contact (was down for 22s)": change(
        State.RECOVERING, State.ONLINE, Reason.FRESH, 22.0
    ),
    "n2 joined the cluster": event("JOINED", peer="n2"),
    "n2 left the cluster (was suspect for 12s)": event(
        "LEFT", peer="n2", before=State.SUSPECT, before_for=12.0
    ),
    "this node is isolated: it does not reach a majority of the voters": event("ISOLATED"),
    "this node reaches a majority of the voters again": event("REJOINED"),
    "ann set override offline for n2 (2h00m): disk swap": event("OVERRIDE_SET", peer="n2", override=OVERRIDE),
    "ann set override ignore for n2 (2h00m)": event(
        "OVERRIDE_SET", override=replace(OVERRIDE, state="ignore", reason="")
    ),
    "ann cleared the override for n2: done": event(
        "OVERRIDE_CLEARED", override=replace(OVERRIDE, state="", reason="done")
    ),
    "muted after 36s: n2 is down.": event(
        "CHECK_CLEARED",
        check="quorum_at_risk",
        before_for=36.0,
        summary="n2 is down.",
        replaced_by="override",
    ),
    "ann started a maintenance of n2 (at most 2h00m): disk swap": event("OVERRIDE_SET", override=MAINTENANCE),
    "ann ended the maintenance of n2: done": event(
        "OVERRIDE_CLEARED", override=replace(MAINTENANCE, state="", reason="done")
    ),
    "systemd forced the stop of n2 before it was safe": event(
        "OVERRIDE_CLEARED", override=replace(MAINTENANCE, state="", author="systemd", reason=FORCED_STOP)
    ),
    "the maintenance of n2 expired (started by ann)": event("OVERRIDE_EXPIRED", override=MAINTENANCE),
    "override offline for n2 expired (set by ann)": event("OVERRIDE_EXPIRED", override=OVERRIDE),
}


@pytest.mark.parametrize(("text", "entry"), SENTENCES.items(), ids=list(SENTENCES))
def test_event_is_described_in_a_sentence(entry, text):
    assert sentence(entry) == text


@pytest.mark.parametrize("kind", EntryKind)
def test_every_event_kind_has_a_sentence(kind):
    bare = sentence(Entry(1, 0.0, kind, peer="n2"))
    assert bare.strip()
    assert "None" not in bare.replace(" is None", "")
    for state in (*FORCED, ""):
        assert "n2" in sentence(Entry(1, 0.0, kind, peer="n2", override=replace(OVERRIDE, state=state)))


@pytest.mark.parametrize("reason", Reason)
def test_every_reason_has_a_unique_text(reason):
    words = REASONS[reason]
    text = sentence(Entry(1, 0.0, EntryKind.STATE, peer="n2", after=State.SUSPECT, reason=reason))
    assert text == f"n2 is suspect: {words}"
    assert len(set(REASONS.values())) == len(REASONS)


@pytest.mark.parametrize(
    ("zone", "text"), [("UTC", "2023-11-14 22:13:20+00:00"), ("Asia/Kolkata", "2023-11-15 03:43:20+05:30")]
)
def test_local_time_has_its_offset(zone, text, monkeypatch):
    monkeypatch.setenv("TZ", zone)
    time.tzset()
    try:
        assert local_time(1_700_000_000.0) == text
    finally:
        monkeypatch.undo()
        time.tzset()


@pytest.mark.parametrize("at", [1e18, -1e18, float("inf"), float("nan")])
def test_an_invalid_time_is_shown_as_a_number(at):
    assert local_time(at) == f"{at:g}"


@pytest.mark.parametrize("check", CHECKS, ids=lambda each: each.name)
def test_each_check_has_a_text_in_the_past_tense(check):
    present, past = check.summary.format(member="n3"), past_summary(check.name, "n3")
    assert past
    assert past != present or "could" in present


def test_a_name_stays_as_it_is():
    assert past_summary("disk_full", "has-is").startswith("has-is's disk was")
    assert past_summary("of_another_version", "n3") == ""
    assert past_summary("source_down", "").startswith("The sidecar on this node ")
