"""The command ``events`` shows each event once, also after a restart of the sidecar."""

import json
from contextlib import ExitStack
from unittest.mock import DEFAULT, Mock

import msgspec
import pytest

from raft_exporter.cli.events import Follower
from raft_exporter.runtime.errors import ClientError
from raft_exporter.storage.events import Entry, EntryKind, EventLog
from raft_exporter.views.times import local_time
from raft_exporter.web.client import SidecarClient
from tests.cli.commands import NO_QUERY, REFUSED, failure, in_terminal, printed, run
from tests.cli.conftest import AT, ctrl_c

LATER = AT + 60
RESTARTED = [f"{local_time(LATER)}  {text}" for text in ("this sidecar started", "n2 joined the cluster")]


def join(sidecar, *peers, at=AT):
    for peer in peers:
        sidecar.event_log.add(Entry(0, at, EntryKind.JOINED, peer))


def joined(*peers):
    return [f"{local_time(AT)}  {peer} joined the cluster" for peer in peers]


def restart(sidecar):
    """Restart the sidecar without a database. Then n2 joins."""
    with sidecar.restarted():
        sidecar.event_log = EventLog(10)
        sidecar.event_log.add(Entry(0, LATER, EntryKind.STARTED))
        join(sidecar, "n2", at=LATER)


def follow(clock, steps, *flags):
    """Run with --follow. ``steps`` are calls by the second. Return the lines of the events and the errors."""
    clock.at = [*steps.items(), (max(steps) + 2, ctrl_c)]
    result = run("events", "--follow", *flags)
    assert result.exit_code == 0
    return result.stdout.splitlines(), result.stderr.splitlines()


def test_the_latest_events_are_shown_oldest_first(sidecar):
    join(sidecar, *(f"n{number}" for number in range(30)))
    assert printed("events", "--limit", "2").splitlines() == joined("n28", "n29")
    assert len(printed("events").splitlines()) == 20


def test_a_long_event_is_wrapped_in_a_terminal_but_not_in_a_pipe(sidecar):
    name = "consul-server-0.consul-server.svc"
    join(sidecar, name)
    first, second = in_terminal("events", "--url", sidecar.url, columns=len(joined(name)[0]) - 1)
    assert first == f"{local_time(AT)}  {name} joined the"
    assert second == " " * first.index(name) + "cluster"
    assert printed("events", COLUMNS="40").splitlines() == joined(name)


def test_events_can_be_filtered_by_member(sidecar):
    join(sidecar, "n1", "n2", "n1")
    assert printed("events", "--peer", "n1").splitlines() == joined("n1", "n1")


def test_json_has_one_line_per_event(sidecar):
    join(sidecar, "n1", "n2")
    first, second = map(json.loads, printed("events", "--json").splitlines())
    assert first == {"id": 1, "at": AT, "kind": "joined", "peer": "n1", "text": "n1 joined the cluster"}
    assert second["id"] == 2


def test_follow_needs_a_first_answer(sidecar):
    with sidecar.restarted():
        assert failure("events", "--follow") == f"raft-exporter: {NO_QUERY}: {REFUSED}"


def test_follow_shows_each_event_once_until_ctrl_c(sidecar, clock):
    join(sidecar, "n1", "n2")
    steps = {2: lambda: join(sidecar, "n3"), 4: lambda: join(sidecar, "n4", "n5")}
    assert follow(clock, steps, "--limit", "1") == (joined("n2", "n3", "n4", "n5"), [])


def test_follow_starts_with_an_empty_event_log_and_asks_each_second(sidecar, clock):
    assert follow(clock, {3: lambda: join(sidecar, "n1")}) == (joined("n1"), [])
    assert clock.now == 105.0


def test_follow_can_be_filtered_by_member(sidecar, clock):
    join(sidecar, "n1")
    assert follow(clock, {2: lambda: join(sidecar, "n2", "n1")}, "--peer", "n2") == (joined("n2"), [])


@pytest.mark.parametrize("restarts", [False, True])
def test_follow_reports_a_lost_connection_once_and_continues(sidecar, clock, restarts):
    join(sidecar, "n1", "n1", "n1")
    with ExitStack() as down:

        def back():
            down.close()
            if restarts:
                restart(sidecar)
            else:
                join(sidecar, "n2")

        lines, errors = follow(clock, {1: lambda: down.enter_context(sidecar.restarted()), 4: back})
    assert lines == joined("n1") * 3 + (RESTARTED if restarts else joined("n2"))
    assert errors == [f"raft-exporter: {NO_QUERY}: Connection refused; retrying"]


@pytest.mark.parametrize("known", [1, 2, 5])
def test_follow_shows_the_new_event_log_after_a_restart(sidecar, clock, known):
    join(sidecar, *["n1"] * known)
    lines, errors = follow(clock, {1: lambda: restart(sidecar)})
    assert (lines[known:], errors) == (RESTARTED, ["raft-exporter: the sidecar restarted"])


def test_a_lost_connection_during_a_restart_loses_no_events(sidecar):
    client = SidecarClient(sidecar.url)
    follower = Follower(client, None)
    join(sidecar, "n1", "n2")
    assert len(follower.more()[0]) == 2
    restart(sidecar)
    client.events = Mock(wraps=client.events, side_effect=[DEFAULT, ClientError("no answer"), DEFAULT])
    with pytest.raises(ClientError):
        follower.more()
    (started, _), _ = follower.more()
    assert started.kind is EntryKind.STARTED


def test_many_events_are_not_mistaken_for_a_restart(sidecar, clock):
    join(sidecar, "n1")
    assert follow(clock, {1: lambda: join(sidecar, *["n2"] * 1500)}) == (joined("n1", *["n2"] * 1000), [])


def test_an_event_of_a_later_release_is_shown_with_its_own_kind(sidecar):
    later = {"id": 0, "at": AT, "kind": "volume_accepted", "peer": "n2", "summary": "by ann"}
    sidecar.event_log.add(msgspec.convert(later, Entry))
    assert printed("events") == f"{local_time(AT)}  n2: volume accepted: by ann\n"
    assert json.loads(printed("events", "--json"))["kind"] == "volume_accepted"


@pytest.mark.parametrize("kind", ["", "two words", "\x1b[31m", "x" * 65, 7])
def test_a_kind_that_no_release_can_have_is_refused(kind):
    with pytest.raises(msgspec.ValidationError):
        msgspec.convert({"id": 0, "at": AT, "kind": kind}, Entry)
