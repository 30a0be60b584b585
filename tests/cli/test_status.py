"""The command ``status``, once and with ``--watch``."""

import io
import os
import pty
import select
import signal
import subprocess
import sys
import termios
from contextlib import ExitStack

import msgspec
import pytest
import requests
from rich.console import Console

from raft_exporter.cluster.evidence import (
    Configuration,
    LeaderChanged,
    NodeIdentity,
    Report,
    ReportedMember,
    Server,
)
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.storage.events import Entry, EntryKind
from raft_exporter.views.api_responses import Event, Events
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.cluster_view import cluster_view
from tests.cli.commands import API, NO_QUERY, NO_SIDECAR, URL, answer, printed
from tests.cli.conftest import AT, ctrl_c
from tests.web.fake_sidecar import cluster, member

ALTERNATE, MAIN, CURSOR, HOME = "\x1b[?1049h", "\x1b[?1049l", "\x1b[?25h", "\x1b[H"
"""The escape sequences for the alternate screen, the main screen, a visible cursor and its first position."""
REFUSED = f"{NO_QUERY}: Connection refused"


def state():
    state = ClusterState(Thresholds.of(1.0), (), 0.0)
    servers = tuple(Server(id=f"n{number}", address=f"10.0.0.{number}:7000") for number in (1, 2, 3))
    state.take(NodeIdentity(id="n1", address="10.0.0.1:7000"), 0.0)
    state.take(Configuration(servers=servers, index=1), 0.0)
    state.take(LeaderChanged("n2", "10.0.0.2:7000"), 0.0)
    return state


VIEW = cluster_view(state(), 75.0, 0.0)


def test_every_member_is_shown_without_colours_in_80_columns(requests_mock):
    answer(requests_mock, "cluster", VIEW)
    output = printed("status", COLUMNS="80")
    assert "n1: role unknown, term -, leader unknown" in output
    assert "0 of 3 voters online, 3 unknown, quorum 2, failure tolerance unknown" in output
    assert {"n1", "n2", "n3"} <= {line.split()[0] for line in output.splitlines() if line.strip()}
    assert not {"\x1b", "…"} & set(output)
    assert max(map(len, output.splitlines())) <= 80


@pytest.mark.parametrize("columns", [None, "80"])
def test_long_addresses_are_not_cut(requests_mock, columns):
    name, address = "consul-server-0", "consul-server-0.consul-server.production.svc.cluster.local:8300"
    answer(requests_mock, "cluster", cluster(msgspec.structs.replace(member(name), address=address)))
    rows = printed("status", COLUMNS=columns).partition("address")[2].strip().splitlines()
    assert rows[0].split()[:2] == [name, "online"]
    assert "".join(row.split()[-1] for row in rows) == address
    assert (len(rows) == 1) == (columns is None)


def test_the_json_output_is_the_response_of_the_sidecar(requests_mock):
    answer(requests_mock, "cluster", VIEW)
    assert msgspec.json.decode(printed("status", "--json"), type=ClusterView) == VIEW


def test_overrides_and_missing_reports_are_shown(requests_mock):
    changed = state()
    changed.take(Report(reporter="n2", members=(ReportedMember(peer="n3", silence=0.5, raft=0.5),)), 1.0)
    changed.detect(1.0)
    changed.overrides = {"n3": Override(0.0, "n1", "offline", 3600.0, "eve", "disk swap", "n3")}
    answer(requests_mock, "cluster", cluster_view(changed, 1.0, 0.0))
    output = printed("status", "--details", COLUMNS="80")
    lines = [line.split() for line in output.splitlines()]
    assert ["n3", "offline", "override", "-"] in [line[:4] for line in lines]
    assert "n3: override offline by eve, expires in 1h00m (disk swap); detected" in output
    assert "no reports from: n3" in output
    assert ["n2", "-", "-", "0.50s"] in lines
    assert max(map(len, output.splitlines())) <= 80


def test_each_member_has_one_line_and_failing_members_come_first(requests_mock):
    answer(
        requests_mock,
        "cluster",
        cluster(member("n1"), member("n2"), member("n3", State.OFFLINE, Reason.REFUSED)),
    )
    effect, _, _, _, head, *rows = (line.split() for line in printed("status", COLUMNS="80").splitlines())
    assert effect == ["✓", "Healthy"]
    assert head == ["member", "state", "for", "role", "voter", "lag", "address"]
    assert [row[0] for row in rows] == ["n3", "n1", "n2"]


class Watch:
    """Runs ``status --watch`` against a sidecar that answers at first."""

    def __init__(self, requests_mock, clock, monkeypatch):
        self._mock, self._clock, self._monkeypatch = requests_mock, clock, monkeypatch
        self.up()
        self.events("n2 joined the cluster")

    def up(self):
        answer(self._mock, "cluster", VIEW)

    def down(self):
        self._mock.get(f"{API}/cluster", exc=requests.ConnectionError("Connection refused"))

    def events(self, *texts):
        entries = (Event(number, AT, EntryKind.JOINED, text=text) for number, text in enumerate(texts))
        answer(self._mock, "events", Events(tuple(entries), len(texts)))

    def resize(self, width, height):
        self._console.size = width, height

    def run(self, *steps, terminal):
        """Return the output before each pause of 6 s, and after Ctrl-C. Each step happens in one pause."""
        out = io.StringIO()
        self._console = Console(
            file=out, width=120, height=40, force_terminal=terminal, color_system=None, _environ={}
        )
        self._monkeypatch.setattr("raft_exporter.cli.status.Terminal", lambda: self._console)
        self._monkeypatch.setattr("time.time", lambda: AT + self._clock.now - 100.0)
        for number, step in enumerate([*steps, ctrl_c], 1):
            self._clock.at += [(6 * number, lambda: out.write("\0")), (6 * number, step)]
        printed("status", "--watch", "--interval", "6s")
        return out.getvalue().split("\0")


@pytest.fixture
def watch(requests_mock, clock, monkeypatch):
    return Watch(requests_mock, clock, monkeypatch)


@pytest.mark.parametrize("terminal", [False, True])
def test_each_screen_has_the_time_the_members_and_the_latest_events(watch, terminal):
    *shown, _ = watch.run(lambda: watch.events("n2 joined the cluster", "n3 left"), terminal=terminal)
    assert all(f":13:2{second}  {URL}" in text for second, text in zip("06", shown, strict=True))
    assert all("10.0.0.3:7000" in text and "n2 joined the cluster" in text for text in shown)
    assert ["n3 left" in text for text in shown] == [False, True]


def test_a_terminal_shows_the_last_state_as_stale_until_the_next_response(watch):
    first, lost, longer, back, _ = watch.run(watch.down, watch.down, watch.up, terminal=True)
    assert "stale" not in first + back
    assert f"stale: no answer for 6.00s: {REFUSED}; last state of 11-1" in lost
    assert f"stale: no answer for 12s: {REFUSED}; last state of 11-1" in longer
    assert all("0 of 3 voters online" in text and "n2 joined" in text for text in (first, lost, longer, back))


def test_a_pipe_gets_one_line_per_missing_response(watch):
    shown = watch.run(watch.down, watch.down, watch.up, terminal=False)
    assert shown[1:3] == [f"no answer for 6.00s: {REFUSED}\n", f"no answer for 12s: {REFUSED}\n"]
    assert "0 of 3 voters online" in shown[3]
    assert "\x1b" not in "".join(shown)


@pytest.mark.parametrize("terminal", [False, True])
def test_an_error_is_shown_until_the_first_response(watch, terminal):
    watch.down()
    shown = watch.run(watch.down, watch.up, terminal=terminal)
    assert f"no answer for 0.00s: {REFUSED}" in shown[0]
    assert f"no answer for 6.00s: {REFUSED}" in shown[1]
    assert "stale" not in "".join(shown)
    assert "0 of 3 voters online" in shown[2]


@pytest.mark.parametrize("reply", [{"status_code": 404}, {"content": b"{}"}])
def test_the_state_is_shown_without_an_event_log(watch, requests_mock, reply):
    requests_mock.get(f"{API}/events", **reply)
    shown, _ = watch.run(terminal=True)
    assert "0 of 3 voters online" in shown
    assert f"no event log: {NO_SIDECAR}" in shown
    assert "stale" not in shown


def test_events_fill_the_screen_and_the_last_state_remains_in_the_terminal(watch, requests_mock):
    watch.events(*(f"m{number} joined the cluster" for number in range(60)))
    shown, end = watch.run(terminal=True)
    assert requests_mock.last_request.query == "after=0&limit=40"
    before, _, page = shown.partition(ALTERNATE)
    assert "n1" not in before
    assert len(page.split(HOME)[-1].splitlines()) == 40
    rest = end.partition(MAIN)[2]
    assert "0 of 3 voters online" in rest
    assert CURSOR in end
    assert rest.endswith("m59 joined the cluster\n")


def test_the_next_screen_fits_the_new_size_of_the_terminal(watch):
    _, smaller, _ = watch.run(lambda: watch.resize(60, 9), terminal=True)
    assert [len(line) for line in smaller.split(HOME)[-1].splitlines()] == [60] * 9


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_real_terminal_is_redrawn_after_a_resize_and_restored_at_the_end(sidecar, number):
    sidecar.view = VIEW
    sidecar.event_log.add(Entry(0, AT, EntryKind.JOINED, "n2"))
    command = [sys.executable, "-m", "raft_exporter", "status", "--watch", "--interval", "1h"]
    environment = {key: value for key, value in os.environ.items() if key not in {"COLUMNS", "LINES"}}
    environment |= {"TERM": "xterm-256color", "RAFT_EXPORTER_STATUS_URL": sidecar.url}
    with ExitStack() as stack:
        controller, terminal = pty.openpty()
        stack.callback(os.close, controller)
        termios.tcsetwinsize(controller, (24, 80))
        process = subprocess.Popen(command, stdin=terminal, stdout=terminal, stderr=terminal, env=environment)
        stack.enter_context(process)
        stack.callback(process.kill)
        os.close(terminal)

        def until(word):
            text = ""
            while word not in text:
                assert select.select([controller], [], [], 20)[0], text
                text += os.read(controller, 65536).decode(errors="replace")
            return text

        assert ALTERNATE in until("n2 joined the cluster")
        termios.tcsetwinsize(controller, (4, 100))
        process.send_signal(signal.SIGWINCH)  # the kernel only signals processes of the controlling terminal
        assert len(until("more lines").split(HOME)[-1].splitlines()) == 4
        process.send_signal(number)
        last = until("n2 joined")
        assert process.wait(20) == 0
        assert last.index(MAIN) < last.index("0 of 3 voters online")
        assert CURSOR in last
