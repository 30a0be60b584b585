"""Writes a bundle with the events of a month, in which a server keeps crashing."""

from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Final

import msgspec

from raft_exporter.cli.bundle_file import EVENTS, WRITES, write
from raft_exporter.cluster.facts import MemberEvidence
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.storage.events import Entry, EntryKind, evidence_ages
from raft_exporter.views.api_responses import Event, Events, WritePeriods

_END: Final = 1_800_000_000.0
_MONTH: Final = 30 * 86400.0
_MEMBERS: Final = ("n1", "n2", "n3")


def write_bundle(path: Path, count: int) -> None:
    """Write a bundle of three sidecars with ``count`` events each."""
    writes = msgspec.json.encode(WritePeriods((WritePeriod(_END - _MONTH, _END, work=True),)))
    files = {}
    for position, name in enumerate(_MEMBERS):
        events = tuple(
            Event.of(msgspec.structs.replace(entry, id=number, at=_time(number / count) + position / 10))
            for number, entry in enumerate(islice(_crashes(), count), 1)
        )
        files[name] = {EVENTS: msgspec.json.encode(Events(events, count)), WRITES: writes}
    write(path, files, _END)


def _time(share: float) -> float:
    return _END - _MONTH * (1 - share)


def _crashes() -> Iterator[Entry]:
    """Yield the events of one crash after the other, without their ids and times."""
    seen = MemberEvidence(armed_at=0.123456, status_at=1.234567, contact_at=1.234567, run_first_at=0.345678)
    evidence = evidence_ages(seen, 10.0)

    def change(before: State, after: State, reason: Reason) -> Entry:
        return Entry(0, 0.0, EntryKind.STATE, "n3", before, after, reason, 12.3456789, evidence=evidence)

    def problem(kind: EntryKind) -> Entry:
        return Entry(0, 0.0, kind, "n3", check="peer_offline", summary="n3 is down.")

    while True:
        yield change(State.ONLINE, State.SUSPECT, Reason.REFUSED)
        yield change(State.SUSPECT, State.OFFLINE, Reason.REFUSED)
        yield problem(EntryKind.CHECK_RAISED)
        yield change(State.OFFLINE, State.RECOVERING, Reason.FRESH)
        yield change(State.RECOVERING, State.ONLINE, Reason.FRESH)
        yield problem(EntryKind.CHECK_CLEARED)
