"""A report reads only the recent events of a bundle, and says the same as with all of them."""

import random
from pathlib import PurePosixPath

import msgspec
import pytest

from raft_exporter.cli.bundle_events import recent_events
from raft_exporter.cli.bundle_file import File
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.runtime.errors import StoreError
from raft_exporter.storage.events import Entry, EntryKind
from raft_exporter.views.api_responses import Event, Events
from raft_exporter.views.incident import report

COUNT, STEP, LAST = 300, 20.0, 900.0
PROBLEMS = [("quorum_lost", None), ("quorum_at_risk", None), ("peer_offline", "n2"), ("disk_full", "n3")]


def some_log(chance):
    """Yield a log that a sidecar could write. Its clock is sometimes set back."""
    raised, is_isolated = set(), False
    for number in range(1, COUNT + 1):
        at = number * STEP - chance.choice([0.0] * 20 + [200.0]) + chance.random()
        (what,) = chance.choices(["start", "isolation", "problem", "leader", "state"], [1, 2, 4, 3, 30])
        peer = chance.choice(["n1", "n2", "n3", *["former"] * (number < 20)])
        if what == "start":
            raised, is_isolated = set(), False
            yield Entry(number, at, EntryKind.STARTED)
        elif what == "isolation":
            is_isolated = not is_isolated
            yield Entry(number, at, EntryKind.ISOLATED if is_isolated else EntryKind.REJOINED)
        elif what == "problem":
            check, peer = key = chance.choice(PROBLEMS)
            raised ^= {key}
            kind = EntryKind.CHECK_RAISED if key in raised else EntryKind.CHECK_CLEARED
            yield Entry(number, at, kind, peer, check=check, summary=f"Nr {number}.", alerted_for=5.0)
        elif what == "leader":
            yield Entry(number, at, EntryKind.STATE, peer, leads=True, leaderless_for=3.0)
        else:
            after = chance.choice([State.ONLINE, State.OFFLINE])
            yield Entry(
                number, at, EntryKind.STATE, peer, None, after, Reason.FRESH, evidence={"refusals": 1}
            )


def as_file(content):
    return File(PurePosixPath("n1/events.json"), msgspec.json.encode(content), 0.0)


@pytest.mark.parametrize("seed", range(30))
def test_the_older_events_that_are_left_out_do_not_change_the_report(seed):
    chance = random.Random(seed)
    whole = {name: tuple(map(Event.of, some_log(chance))) for name in ("n1", "n2", "n3")}
    recent = {name: recent_events(as_file(Events(own, COUNT)), LAST, "x") for name, own in whole.items()}
    until = max(own[-1].at for own in whole.values())
    writes = [WritePeriod(0.0, until - 500.0, work=True)] * (seed % 2)
    assert report(recent, [], until - LAST, until, writes) == report(whole, [], until - LAST, until, writes)
    assert all(len(own) < COUNT / 3 and not any(each.evidence for each in own) for own in recent.values())


def test_an_empty_log_has_no_events():
    assert recent_events(as_file(Events((), 0)), LAST, "x") == ()


@pytest.mark.parametrize("entry", [7, {"at": "noon", "kind": "started"}, {"at": 1.0, "kind": "started"}])
def test_an_invalid_event_names_its_file(entry):
    with pytest.raises(StoreError, match=r"^x: expected a valid n1/events\.json"):
        recent_events(as_file({"entries": [entry], "latest": 1}), LAST, "x")
