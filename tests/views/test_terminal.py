"""The output of ``raft-exporter status``."""

import io
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace
from rich.cells import cell_len
from rich.console import Console

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.links import LinkState
from raft_exporter.cluster.states import REASONS, Reason, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.api_types import (
    ClusterView,
    HealthView,
    LinkView,
    NodeView,
    OverrideView,
    QuorumView,
    ReporterView,
    SilenceView,
)
from raft_exporter.views.terminal.connectivity import connectivity_table, unreachable_list
from raft_exporter.views.terminal.labels import labels
from raft_exporter.views.terminal.last_contact import contact_bars
from raft_exporter.views.terminal.plain_text import printable
from raft_exporter.views.terminal.screen import ENTRIES, Screen, Watched
from raft_exporter.views.times import duration
from tests.health.sidecars import Sidecars
from tests.web import fake_sidecar
from tests.web.fake_sidecar import offline_check, quorum_view

AT = 1_700_000_000.0
FRESH = LinkView(LinkState.CONNECTED, 0.3)
SILENT = LinkView(LinkState.NO_CONNECTION, 3.2)
REFUSED = LinkView(LinkState.REFUSED, 7.0)
TROUBLE = (
    (State.ONLINE, Reason.FRESH, 0.3),
    (State.STALLED, Reason.MAIN_LOOP_SILENT, 0.2),
    (State.OFFLINE, Reason.SILENT_FOR_ALL, 22.0),
    (State.ASYMMETRIC, Reason.HEARD_BY_OTHERS, 7.3),
    (State.UNKNOWN, Reason.INSTALLING_SNAPSHOT, 0.4),
    (State.SUSPECT, Reason.PROCESS_SILENT, 3.2),
)
"""Every state, with its longest reason."""
UUIDS = tuple(f"8f6bd0a4-1111-2222-3333-4444555566{number:02d}" for number in range(9))
PLAIN = tuple(f"n{number}" for number in range(1, 10))


def member(peer="n1", silence=0.3, **changes):
    """Return an online member with some fields changed."""
    usual = {"own": peer in {"n1", UUIDS[0]}, "since_seconds": 12.0, "term": 7, "last_log_index": 123}
    return replace(fake_sidecar.member(peer), **usual | {"silence_seconds": quiet(silence)} | changes)


def quiet(silence, report=None, raft=None):
    raft = silence if raft is None else raft
    return SilenceView(heartbeat=None, raft=raft, sidecar=None, report=report, any=silence)


def reporter(peer, links, **changes):
    return replace(
        ReporterView(peer, 0.2, isolated=False, credible=True, links=links, recent=True), **changes
    )


def view(*members, reporters=()):
    return ClusterView(
        version="1",
        node=NodeView("n1", "a:1", True, Role.FOLLOWER, 7, "n2", "b:1", 0.1, 0.1, False, 5, 5, 5),
        quorum=quorum_view([each.state for each in members], 1),
        members=members,
        reporters=reporters,
        thresholds_seconds=Thresholds.of(1.0).thresholds(),
    )


def troubled(ids):
    """Return a cluster with a member in every state, reported by all nodes."""
    members = tuple(
        member(peer, silence, state=state, judged_state=state, reason=reason, flapping=state is State.OFFLINE)
        for peer, (state, reason, silence) in zip(ids, TROUBLE * 2, strict=False)
    )
    links = {
        each.id: LinkView(LinkState.REFUSED, each.silence_seconds.any)
        if each.state is State.OFFLINE
        else fake_sidecar.link_to(each)
        for each in members
    }
    return view(*members, reporters=tuple(reporter(peer, links) for peer in ids))


def some_events(count):
    return tuple(Event(i, AT + i, EntryKind.JOINED, text=f"m{i} joined the cluster") for i in range(count))


def drawn(screen, width=80, *, colour=False):
    out = io.StringIO()
    Console(file=out, width=width, force_terminal=colour, color_system="truecolor" if colour else None).print(
        screen
    )
    return out.getvalue().splitlines()


def bare(lines):
    return [re.sub(r"\x1b\[[0-9;]*m", "", line).rstrip() for line in lines]


def text(view, width=80):
    return "\n".join(bare(drawn(Screen(view), width)))


# sections


@pytest.mark.parametrize("ids", [PLAIN, UUIDS], ids=["short ids", "long ids"])
@pytest.mark.parametrize("count", [1, 3, 5, 7, 9])
@pytest.mark.parametrize("width", [80, 120])
@pytest.mark.parametrize("colour", [False, True])
def test_states_and_reasons_are_complete_and_lines_fit(ids, count, width, colour):
    cluster = troubled(ids[:count])
    lines = bare(drawn(Screen(cluster), width, colour=colour))
    assert max(map(cell_len, lines)) <= width
    reason = lines[3].index("reason")
    rows = [line for line in lines[4:] if line[reason - 1 : reason] == " " != line[:1]][:count]
    for row, each in zip(rows, cluster.members, strict=True):
        assert f" {each.state} " in row
        assert row[reason:].startswith(REASONS[each.reason].split()[0])
        assert row.split()[0] == labels([each.id], max(12, width // 8))[each.id]
    assert "…" not in "".join(lines)


def test_text_is_the_same_with_and_without_colour():
    cluster = troubled(PLAIN[:5])
    coloured = drawn(Screen(cluster), colour=True)
    assert any("\x1b[" in line for line in coloured)
    assert bare(coloured) == bare(drawn(Screen(cluster)))


def test_no_color_disables_colours(monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    codes = re.findall(r"\x1b\[([0-9;]*)m", "".join(drawn(Screen(troubled(PLAIN[:5])), colour=True)))
    assert {code for pair in codes for code in pair.split(";")} <= {"0", "1", "2", "7"}


def test_narrow_terminal_drops_columns_and_folds_the_rest():
    heads = {
        width: text(troubled(UUIDS[:5]), width).split("\nmember")[1].split("\n")[0].split()
        for width in (200, 80, 58)
    }
    assert heads[200] == ["state", "reason", "for", "role", "contact", "main", "loop", "term", "index"]
    assert heads[80] == heads[200][:-1]
    assert heads[58] == ["state", "reason", "for", "role"]
    narrow = text(troubled(PLAIN[:6]), 34)
    assert max(map(len, narrow.splitlines())) <= 34
    assert "state" in narrow
    assert "reason" in narrow


@pytest.mark.parametrize(
    ("online", "unknown", "line"),
    [
        (5, 0, "5 of 5 voters online, quorum 3, failure tolerance 2"),
        (4, 0, "4 of 5 voters online, quorum 3, failure tolerance 1"),
        (3, 1, "3 of 5 voters online, 1 unknown, quorum 3, failure tolerance unknown"),
        (2, 0, "2 of 5 voters online, quorum 3, quorum lost"),
        (1, 1, "1 of 5 voters online, 1 unknown, quorum 3, quorum lost"),
        (1, 2, "1 of 5 voters online, 2 unknown, quorum 3, failure tolerance unknown"),
    ],
)
def test_head_shows_voters_and_failure_tolerance(online, unknown, line):
    states = [State.ONLINE] * online + [State.UNKNOWN] * unknown + [State.OFFLINE] * (5 - online - unknown)
    members = [member(peer, state=state) for peer, state in zip(PLAIN, states, strict=False)]
    assert text(view(*members)).splitlines()[1] == line


def test_problems_are_shown_with_the_first_thing_to_do():
    shown = text(replace(view(member("n1")), health=HealthView("warning", (offline_check("n3"),))))
    assert (
        "\nwarning: n3 is offline. Writes continue. (peer_offline, for 1m15s)\n  Start the node.\n" in shown
    )


@pytest.mark.parametrize(
    ("change", "mark"),
    [({"isolated": True}, "this node is isolated"), ({"up": False}, "no recent contact with this node")],
)
def test_isolated_node_and_node_without_recent_contact_are_marked(change, mark):
    cluster = view(member())
    assert mark in text(replace(cluster, node=replace(cluster.node, **change)))
    assert mark not in text(cluster)


def test_unknown_values_are_dashes():
    cluster = view(member(term=None, last_log_index=None, silence_seconds=replace(quiet(0.3), raft=None)))
    cluster = replace(
        cluster,
        node=NodeView(None, None, True, Role.UNKNOWN, None, None, None, None, None, False, None, None, None),
        quorum=QuorumView(None, None, None, None, None),
    )
    lines = text(cluster).splitlines()
    assert lines[0] == "unknown node: role unknown, term -, leader unknown"
    assert lines[1] == "no members known, failure tolerance unknown"
    assert lines[4].split() == ["n1", "*", "online", "recent", "contact", "12s", "follower", "0.30s", *"---"]


def test_cluster_without_known_members_is_shown():
    assert "member" in text(view())


def test_override_replaces_the_reason_and_is_described():
    override = OverrideView("offline", "disk swap", "eve", 3600.0)
    lines = text(view(member(), member("n2", state=State.OFFLINE, override=override))).splitlines()
    assert lines[5].split()[:4] == ["n2", "offline", "override", "-"]
    shown = " ".join(lines)
    assert "n2: override offline by eve, expires in 1h00m (disk swap); " in shown
    assert "detected state: online (recent contact)" in shown


def test_ignored_member_shows_its_detected_state_and_reason():
    override = OverrideView("ignore", "test", "eve", 60.0)
    lines = text(view(member(override=override))).splitlines()
    assert lines[4].split()[2:6] == ["online", "recent", "contact", "12s"]
    assert "n1: override ignore by eve, expires in 1m00s (test)" in " ".join(lines)


@pytest.mark.parametrize("reserved", [False, True])
def test_a_maintenance_is_shown_as_one_with_its_end_and_its_reservation(reserved):
    maintenance = OverrideView("ignore", "kernel", "eve", 600.0, until_online=True)
    shown = " ".join(text(view(member(override=maintenance, reserved=reserved))).splitlines())
    assert "n1: maintenance by eve, expires in 10m00s (kernel)" in shown
    assert ("The next restart is reserved for n1." in shown) == reserved


def test_the_reservation_is_not_shown_while_the_restart_is_unsafe():
    sidecars = Sidecars().run(40)
    sidecars.maintain("n1")
    assert "is reserved for n1." in " ".join(text(sidecars.run(5).view("n1")).split())
    sidecars.block("n3", reports=True)
    shown = " ".join(text(sidecars.run(40).view("n1")).split())
    assert "Do not restart n1 now." in shown
    assert "reserved" not in shown


def test_an_online_member_that_does_not_count_has_its_cause():
    assert "n1 receives no log entries" in text(view(member(cause="receives no log entries")))


def test_flapping_and_restored_members_are_marked():
    notes = text(view(member(flapping=True), member("n2", restored=True)))
    assert "n1 is flapping" in notes
    assert "n2: state from before this sidecar restarted" in notes


def test_control_characters_are_escaped():
    lines = drawn(Screen(view(member("a\x1b[31m\n"), member("[red]b"))))
    assert "\x1b" not in "".join(lines)
    assert "a\\x1b[31m\\n" in "".join(lines)
    assert "[red]b" in "".join(lines)


# ids


def test_shortened_ids_are_listed_with_full_id_and_address():
    output = text(view(member(UUIDS[0]), member(UUIDS[1])))
    for peer in UUIDS[:2]:
        assert f"{labels(UUIDS[:2], 12)[peer]} is {peer} at 10.0.0.1:7000" in output


@given(st.sets(st.text("ab-", min_size=1, max_size=40), max_size=9), st.integers(4, 20))
def test_labels_are_unique(ids, limit):
    short = labels(sorted(ids), limit)
    assert short.keys() == ids
    assert len(set(short.values())) == len(ids)
    assert all(len(label) <= len(peer) for peer, label in short.items())
    assert all(label == peer for peer, label in short.items() if len(peer) <= limit)


def test_ids_that_differ_only_in_the_middle_stay_long():
    ids = ["x" * 20 + middle + "y" * 20 for middle in "ab"]
    assert labels(ids, 12) == {each: each for each in ids}
    assert labels([ids[0], "z"], 12) == {ids[0]: "xxxxx..yyyyy", "z": "z"}


def test_characters_outside_the_encoding_are_escaped():
    assert printable(member("n\u2192é"), "latin-1").id == "n\\u2192é"
    assert printable(member("n\u2192"), "utf-8").id == "n\u2192"


# last contact


def bars(*members, width=48, ascii_only=True):
    """Return the bars as plain text."""
    cluster = view(*members)
    names = {each.id: each.id for each in members}
    return [line.plain for line in contact_bars(cluster, names, width, ascii_only=ascii_only)]


@pytest.mark.parametrize(
    ("silence", "bar"),
    [
        (0.2, "    |      |        |         |"),
        (1.9, "### |      |        |         |"),
        (2.6, "####|      |        |         |"),
        (6.1, "####|######|        |         |"),
        (14.9, "####|######|########|#########|"),
        (99.0, "####|######|########|#########|>"),
    ],
)
def test_bar_reaches_a_mark_when_its_threshold_is_reached(silence, bar):
    title, line = bars(member("n2", silence), width=len(f"n2  {duration(silence)}  ") + 31 + len(">"))
    assert title == "contact | suspect 2s | offline 5.5s | 10s if stalled | 15s if not confirmed"
    assert line.split("s  ", 1)[1] == bar


def test_bar_shows_contact_with_other_nodes():
    _, legend, line = bars(member("n2", silence_seconds=quiet(7.0, report=3.0)))
    assert legend == "# no contact with any node  - no contact with this node"
    assert re.fullmatch(r"n2  7\.00s  #+\|#+-+\|-+ +\| +\|", line)
    assert len(bars(member("n2", silence_seconds=quiet(1.0, report=0.1)))) == 2
    assert len(bars(member("n2", silence_seconds=quiet(8.9, report=8.0)))) == 2


def test_silent_main_loop_has_its_own_bar():
    _, first, second = bars(member("n2", silence_seconds=quiet(0.2, raft=12.0)))
    assert first.startswith("n2            0.20s  ")
    assert second.startswith("n2 main loop    12s  ##")
    assert len(bars(member("n2", silence_seconds=quiet(3.0, raft=12.0)))) == 2


def test_equal_thresholds_share_a_mark():
    cluster = replace(view(member()), thresholds_seconds={"suspect_after": 2.0, "alone_after": 2.0})
    _, line = contact_bars(cluster, {"n1": "n1"}, 60, ascii_only=True)
    assert line.plain.count("|") == 1
    assert contact_bars(replace(cluster, thresholds_seconds={}), {"n1": "n1"}, 60, ascii_only=True) == []


def test_bars_need_a_minimum_width():
    assert bars(member(), width=23) == []
    assert bars(member(), width=24) != []


def test_terminal_without_unicode_gets_ascii():
    raw = io.BytesIO()
    out = io.TextIOWrapper(raw, encoding="ascii")
    Console(file=out, width=80).print(Screen(troubled((*PLAIN[:5], "n\u2192"))))
    out.flush()
    assert b"###|##" in raw.getvalue()
    assert b"n\\u2192" in raw.getvalue()
    assert "█" in text(troubled(PLAIN[:5]))


# connectivity


def connectivity(*reporters, count=3, width=80, short=False):
    cluster = view(*(member(peer) for peer in PLAIN[:count]), reporters=reporters)
    names = {peer: peer for peer in PLAIN}
    out = io.StringIO()
    console = Console(file=out, width=width)
    for each in unreachable_list(cluster, names) if short else connectivity_table(cluster, names, width):
        console.print(each)
    return bare(out.getvalue().splitlines())


def test_connectivity_table_shows_the_last_contact():
    lines = connectivity(
        reporter("n1", {"n1": FRESH, "n2": SILENT, "n3": REFUSED}),
        reporter("n2", {"n1": SILENT, "n3": FRESH}, isolated=True, credible=False),
        reporter("n3", {"n1": FRESH, "n2": FRESH, "n3": FRESH}, age_seconds=12.0, recent=False),
    )
    assert [re.split(r"\s{2,}", line.strip()) for line in lines[1:5]] == [
        ["n1", "n2", "n3"],
        ["n1", "0.30s", "timeout 3.20s", "refused 7.00s"],
        ["n2 !", "timeout 3.20s", "-", "0.30s"],
        ["n3 !", "0.30s", "0.30s", "0.30s"],
    ]
    assert lines[5:] == [
        "! n2 is isolated: its reports do not count for the states",
        "! reports of n3 are ignored: last report 12s ago",
    ]


def linked(peer, **states):
    """Return a reporter with these links."""
    links = {other: LinkView(state, 30.0) for other, state in states.items()}
    return reporter(peer, links)


def test_connectivity_tells_a_timeout_from_a_silent_member():
    reporters = linked("n1", n2=LinkState.NO_CONNECTION, n3=LinkState.NO_ANSWER), linked("n2")
    assert [re.split(r"\s{2,}", line) for line in connectivity(*reporters)[2:4]] == [
        ["n1", "-", "timeout 30s", "silent 30s"],
        ["n2", "-", "-", "-"],
    ]
    assert "n2: from n1 timeout 30s, n2 unknown" in connectivity(*reporters, short=True)


def test_a_single_node_that_cannot_connect_has_a_table():
    assert "timeout 30s" in connectivity(linked("n1", n2=LinkState.NO_CONNECTION))[2]


def test_missing_reports_are_listed():
    reporters = reporter("n1", {"n1": FRESH}), reporter("n2", {"n1": FRESH})
    assert connectivity(*reporters)[-1] == "no reports from: n3"


def test_connectivity_is_hidden_while_one_node_reports():
    assert connectivity(reporter("n1", {"n1": FRESH})) == []
    assert connectivity(reporter("n1", {"n1": FRESH}), short=True) == []


@pytest.mark.parametrize("count", [5, 7, 9])
def test_connectivity_table_of_seven_members_fits_into_80_columns(count):
    ids = UUIDS[:count]
    links = dict.fromkeys(ids, FRESH) | {ids[1]: REFUSED, ids[3]: SILENT}
    output = text(view(*map(member, ids), reporters=tuple(reporter(peer, links) for peer in ids)))
    assert ("unreachable members:" in output) == (count > 7)
    assert max(map(len, output.splitlines())) <= 80
    assert output.count("refused") == count
    assert "7.00s" in output


def test_short_list_of_a_healthy_cluster_is_one_line():
    both = [reporter(peer, dict.fromkeys(PLAIN[:2], FRESH)) for peer in PLAIN[:2]]
    lines = connectivity(*both, count=2, short=True)
    assert lines == ["connectivity: 2 nodes report, each reaches every member"]


def test_short_list_contains_only_unreachable_members():
    lines = connectivity(
        reporter("n1", {"n1": FRESH, "n2": SILENT, "n3": REFUSED}),
        reporter("n2", {"n1": FRESH, "n2": FRESH}, isolated=True, credible=False),
        short=True,
    )
    assert lines[:3] == [
        "connectivity: 2 nodes report, unreachable members:",
        "n2: from n1 timeout 3.20s",
        "n3: from n1 refused 7.00s, n2 ! unknown",
    ]


# height, events and lost connections


def watched(cluster, height, events=(), missing=None):
    return bare(drawn(Screen(cluster, Watched("http://127.0.0.1:19641", AT, events, missing), height)))


def sections(lines):
    words = {
        "contact ": "bars",
        "connectivity: last": "table",
        "connectivity: 5 nodes": "short",
        "events": "events",
    }
    return {name for start, name in words.items() if any(line.startswith(start) for line in lines)}


def test_events_are_dropped_first_and_members_never():
    cluster = troubled(PLAIN[:5])
    whole = len(drawn(Screen(cluster)))
    seen_sections = []
    for height in range(whole + 20, 16, -1):
        lines = watched(cluster, height, some_events(30))
        assert len(lines) <= height
        rows = [line.split() for line in lines]
        for each in cluster.members:
            assert any(row[:1] == [each.id] and each.state in row for row in rows)
        if not seen_sections or seen_sections[-1] != sections(lines):
            seen_sections.append(sections(lines))
        hidden = re.search(r"hidden: ([a-z, ]+)  http", lines[0])
        missing = {"bars": "last contact", "events": "events"}
        listed = set(hidden[1].split(", ")) if hidden else set()
        assert {name for key, name in missing.items() if key not in sections(lines)} == listed - {
            "connectivity"
        }
    assert seen_sections[:2] == [{"bars", "table", "events"}, {"bars", "table"}]
    assert {"short", "bars"} in seen_sections
    assert seen_sections[-1] == set()


def test_missing_lines_are_counted_if_the_members_do_not_fit():
    lines = watched(troubled(PLAIN[:5]), 8, some_events(3))
    assert len(lines) == 8
    assert re.fullmatch(r"\d+ more lines: make the terminal taller", lines[-1])


def test_latest_events_fill_the_remaining_height():
    cluster = view(member(), member("n2"))
    without = len(watched(cluster, 100))
    for room in range(3, 9):
        lines = watched(cluster, without + room, some_events(30))
        assert lines[without + 1] == "events"
        shown = [line.split("  ")[1] for line in lines[without + 2 :]]
        assert shown == [f"m{number} joined the cluster" for number in range(30 - room + 2, 30)]


def test_folded_event_is_shown_completely_or_not_at_all():
    cluster = view(member())
    without = len(watched(cluster, 100))
    long = Event(1, AT, EntryKind.JOINED, text="word " * 30 + "end")
    shown = [any("end" in line for line in watched(cluster, without + room, (long,))) for room in range(7)]
    assert shown == [False] * 5 + [True] * 2


def test_without_height_limit_some_events_are_shown():
    lines = watched(view(member()), None, some_events(30))
    assert sum("joined the cluster" in line for line in lines) == ENTRIES


def test_empty_event_log_has_no_section():
    lines = watched(view(member()), 24)
    assert "events" not in sections(lines)
    assert "hidden" not in lines[0]


def test_unavailable_events_are_explained_in_one_line():
    for height in (None, 24):
        assert "no events: got 404" in watched(view(member()), height, missing="no events: got 404")
    assert "no events" not in "".join(watched(view(member()), 7, missing="no events: got 404"))


def test_stale_screen_starts_with_the_reason():
    lost = Watched("http://127.0.0.1:19641", AT, some_events(1), silent_for=12.0, error="no way there")
    for height in (None, 24):
        lines = bare(drawn(Screen(view(member()), lost, height), 120))
        assert lines[0].startswith("stale: no answer for 12s: no way there; last state of 11-1")
        assert any("joined the cluster" in line for line in lines)


def test_event_time_out_of_range_is_a_number():
    odd = Event(1, 1e18, EntryKind.JOINED, text="n2 joined the cluster")
    assert "1e+18  n2 joined the cluster" in watched(view(member()), None, (odd,))


def test_an_isolated_node_shows_no_lag_and_no_role_of_the_members_that_it_does_not_reach():
    lost = member("n2", state=State.UNKNOWN, judged_state=State.UNKNOWN, reason=Reason.ISOLATED)
    cluster = view(member(role=Role.CANDIDATE), replace(lost, role=Role.LEADER))
    cluster = replace(cluster, node=replace(cluster.node, isolated=True))
    rows = [line.split() for line in drawn(Screen(cluster, details=False))[-2:]]
    assert [(row[0], row[3], row[5]) for row in rows] == [("n2", "-", "-"), ("n1", "candidate", "-")]


@pytest.mark.parametrize("recent", [True, False])
def test_a_contact_is_only_green_in_a_recent_report(recent):
    links = {"n1": FRESH, "n2": FRESH}
    reporters = (
        reporter("n1", links),
        reporter("n2", links, recent=recent, age_seconds=0.2 if recent else 12.0),
    )
    cluster = view(member("n1"), member("n2"), reporters=reporters)
    table = connectivity_table(cluster, {"n1": "n1", "n2": "n2"}, 80)[1]
    assert ("\x1b[32m" in drawn(table, colour=True)[-1]) == recent


def test_the_leader_has_no_lag_although_the_index_of_a_follower_is_newer():
    members = member(last_log_index=126), member("n2", role=Role.LEADER), member("n3", last_log_index=100)
    rows = [line.split() for line in drawn(Screen(view(*members), details=False))[-3:]]
    assert [row[5] for row in rows] == ["0", "0", "23"]


@pytest.mark.parametrize("details", [True, False])
def test_the_versions_are_shown_only_while_they_differ(details):
    def lines(*versions):
        members = (member(peer, server_version=each) for peer, each in zip(PLAIN, versions, strict=False))
        return [line for line in drawn(Screen(view(*members), details=details)) if "1.2" in line]

    assert lines("1.20", "1.21", "1.20") == ["The versions differ: 1.20 on n1, n3; 1.21 on n2."]
    assert lines("1.21", "1.21", "") == []
