"""The command ``rehearse``: what other thresholds would have detected in the last minutes."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any, Final

import click
from rich.console import Console
from rich.table import Table
from rich.text import Text

from raft_exporter.cli.bundle_file import DOCUMENTS, EVIDENCE, read_evidence
from raft_exporter.cli.duration import Duration
from raft_exporter.cli.output import json_option, show, show_json
from raft_exporter.cli.replay import Replay, Settings, StateChange, Summary, replay, side_by_side, summaries
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.cli.terminal import Terminal, plain_table
from raft_exporter.cluster.states import State
from raft_exporter.cluster.thresholds import Policy, Thresholds
from raft_exporter.config import Config, NodeConfig, check
from raft_exporter.config.durations import format_duration
from raft_exporter.runtime.errors import StoreError
from raft_exporter.runtime.text import shown
from raft_exporter.storage.evidence_log import Record, read_records, write_file
from raft_exporter.storage.stored_evidence import StoredEvidence, has_evidence
from raft_exporter.views.member_lookup import find_members, why_not_one
from raft_exporter.views.terminal import COLOURS
from raft_exporter.views.times import UNKNOWN, duration, local_time
from raft_exporter.web.client import SidecarClient

_MAX_DELAYS: Final = 6
"""How many detection delays the summary shows for one member."""


def _thresholds(_: click.Context, __: click.Parameter, texts: tuple[str, ...]) -> dict[str, float]:
    found: dict[str, float] = {}
    for text in texts:
        name, equals, number = text.partition("=")
        if not equals or name not in Policy.__struct_fields__:
            thresholds = ", ".join(Policy.__struct_fields__)
            raise click.BadParameter(
                f"expected THRESHOLD=NUMBER, got {shown(text)} (thresholds: {thresholds})"
            )
        try:
            found[name] = float(number)
        except ValueError:
            raise click.BadParameter(f"expected a number for {name}, got {shown(number)}") from None
    return found


_FILE: Final = click.Path(path_type=Path)


@click.command(epilog="Example: raft-exporter rehearse --set gone_after=8")
@click.option(
    "--file", type=_FILE, help="Read a file from --export, or a bundle, instead of querying the sidecar."
)
@click.option("--store", type=_FILE, help="Read the evidence from a database that has it.")
@click.option("--since", type=Duration(minimum=0), help="Show only the end of the evidence, such as 5m.")
@click.option(
    "--set",
    "thresholds",
    multiple=True,
    callback=_thresholds,
    metavar="THRESHOLD=NUMBER",
    help="Change a threshold of the configuration section 'policy', such as gone_after=8. Repeatable.",
)
@click.option(
    "--heartbeat-timeout", type=Duration(minimum=0), help="Change the HeartbeatTimeout, such as 2s."
)
@click.option(
    "--peer", "peers", multiple=True, help="Show only the member with this name, id or address. Repeatable."
)
@json_option("RAFT_EXPORTER_REHEARSE_JSON")
@click.option(
    "--export", type=_FILE, help="Write the evidence to a new file instead. It is compressed if named .gz."
)
@with_client
def rehearse(
    client: SidecarClient,
    *,
    file: Path | None,
    store: Path | None,
    since: float | None,
    thresholds: dict[str, float],
    heartbeat_timeout: float | None,
    peers: tuple[str, ...],
    as_json: bool,
    export: Path | None,
) -> None:
    """Test other thresholds with recent evidence.

    Replays the last 15 minutes with the recorded and the changed thresholds, side by side.
    """
    if file is not None and store is not None:
        raise click.UsageError("expected --file or --store, not both")
    if store is not None and not has_evidence(store):
        raise StoreError(f"{store}: expected a database with evidence. To query the sidecar, omit --store")
    stored = None if store is None else StoredEvidence(store)
    records: Callable[[], Iterator[Record]]
    if stored is not None:
        source, records = str(store), stored.records
    else:
        source = client.label if file is None else str(file)
        content = client.document(DOCUMENTS[EVIDENCE]) if file is None else read_evidence(file)
        records = partial(read_records, content, source)
    if export is not None:
        click.echo(f"{export}: {write_file(export, records())} records")
        _unused_blocks(stored)
        return
    recorded, other = replay(records()), None
    if recorded.thresholds is None:
        raise StoreError(f"{source}: expected evidence, got none")
    settings = Settings(thresholds, heartbeat_timeout)
    if settings != Settings():
        _check(settings.apply(recorded.thresholds.heartbeat_timeout, recorded.thresholds.policy))
        other = replay(records(), settings)
    if since is not None:
        for each in filter(None, (recorded, other)):
            each.keep_last(since)
    unused = _unused_blocks(stored)
    result = _Result(recorded, other, settings, [peer for name in peers for peer in _ids(recorded, name)])
    if as_json:
        show_json(result.as_json(unused))
    else:
        result.show(Terminal())


def _ids(recorded: Replay, name: str) -> list[str]:
    """Return the ids of the members that a name fits, and warn if it fits none."""
    members = list(recorded.members.values())
    if not (found := find_members(members, name)):
        show(f"raft-exporter: warning: {why_not_one(members, name)}", err=True)
    return [member.id for member in found] or [name]


def _unused_blocks(stored: StoredEvidence | None) -> dict[str, int]:
    """Return how many blocks of stored evidence are damaged or follow a gap, and warn if there are any."""
    damaged, cut_off = (0, 0) if stored is None else (stored.damaged, stored.cut_off)
    if damaged or cut_off:
        show(f"raft-exporter: warning: not used: {damaged} damaged blocks, {cut_off} after a gap", err=True)
    return {"damaged_blocks": damaged, "cut_off_blocks": cut_off}


def _check(thresholds: Thresholds) -> None:
    """Raise ConfigError if the thresholds contradict each other."""
    node = NodeConfig(heartbeat_timeout=thresholds.heartbeat_timeout)
    check(Config(node=node, policy=thresholds.policy), "rehearse")


class _Result:
    """The replays with the recorded and the changed thresholds; ``other`` is None if none was changed.

    ``peers`` are the members to show; empty means all.
    """

    def __init__(
        self, recorded: Replay, other: Replay | None, settings: Settings, peers: Sequence[str]
    ) -> None:
        self._recorded = recorded
        self._other = other
        self._settings = settings
        self._timeline = [
            each for each in side_by_side(recorded, other or Replay()) if not peers or each.peer in peers
        ]
        before, after = summaries(recorded), summaries(other or Replay())
        self._members = {
            peer: (before.get(peer, Summary()), after.get(peer, Summary()))
            for peer in sorted(before.keys() | after.keys())
            if not peers or peer in peers
        }

    def as_json(self, unused_blocks: Mapping[str, int]) -> Mapping[str, Any]:
        """Return the result of ``rehearse`` for ``--json``, with Unix times, and durations in seconds."""
        return {
            "evidence": {
                "from": self._recorded.began,
                "to": self._recorded.ended,
                "records": self._recorded.records,
                "beginnings": len(self._recorded.ends) + 1,
                **unused_blocks,
            },
            "recorded_policies": self._recorded.policies,
            "change": self._settings,
            "timeline": [
                {
                    "at": each.wall,
                    "peer": each.peer,
                    "recorded": _as_json(each.recorded),
                    "other": _as_json(each.other),
                }
                for each in self._timeline
            ],
            "members": [
                {
                    "peer": peer,
                    "recorded": recorded,
                    "other": self._other and other,
                }
                for peer, (recorded, other) in self._members.items()
            ],
        }

    def show(self, console: Console) -> None:
        """Print the changed thresholds, the timeline and a summary of each member."""
        begin, end = local_time(self._recorded.began), local_time(self._recorded.ended)
        console.print(f"{begin} to {end}: {self._recorded.records} records of evidence", soft_wrap=True)
        console.print(f"changed thresholds: {self._changes()}", soft_wrap=True)
        console.print(Text(), self._timeline_table(), Text(), self._summary_table(), sep="\n")

    def _changes(self) -> str:
        recorded = self._recorded.thresholds
        assert recorded is not None  # noqa: S101 - there are records
        changes = [
            f"{name} {value:g} (recorded {getattr(recorded.policy, name):g})"
            for name, value in self._settings.thresholds.items()
        ]
        if (timeout := self._settings.heartbeat_timeout) is not None:
            before = format_duration(recorded.heartbeat_timeout)
            changes.insert(0, f"HeartbeatTimeout {format_duration(timeout)} (recorded {before})")
        return ", ".join(changes) or "none, see --set"

    def _timeline_table(self) -> Table:
        columns = ("recorded", "changed") if self._other else ("recorded",)
        table = _table("time", "member", *columns)
        for each in self._timeline:
            time = f"{datetime.fromtimestamp(each.wall, UTC).astimezone():%m-%d %H:%M:%S.%f}"[:-5]
            cells = (_cell(each.recorded), _cell(each.other))[: len(columns)]
            table.add_row(time, self._recorded.name_of(each.peer), *cells)
        return table

    def _summary_table(self) -> Table:
        table = _table("member", "thresholds", "changes", "offline", "total", "detected after")
        for peer, (recorded, other) in self._members.items():
            _add_summary(table, self._recorded.name_of(peer), "recorded", recorded)
            if self._other:
                _add_summary(table, "", "changed", other)
        return table


def _as_json(change: StateChange | None) -> dict[str, Any] | None:
    if change is None:
        return None
    return {
        "before": change.before and change.before.state,
        "after": change.after and change.after.state,
        "reason": change.after and change.after.reason,
        "silent_for": change.silent_for,
    }


def _cell(change: StateChange | None) -> Text:
    if change is None:
        return Text()
    if change.after is None:
        return Text("left", "dim")
    state = change.after.state
    cell = Text.assemble((state, COLOURS[state]), f" ({change.after.reason})")
    if state is State.OFFLINE and change.before is not None and change.silent_for is not None:
        cell.append(f" after {duration(change.silent_for)}")
    return cell


def _table(*titles: str) -> Table:
    table = plain_table(*titles)
    for column in table.columns:
        column.no_wrap = column.header in {"time", "thresholds", "changes"}
    return table


def _add_summary(table: Table, peer: str, thresholds: str, summary: Summary) -> None:
    delays = [duration(delay) for delay in summary.detected_after]
    more = f", and {len(delays) - _MAX_DELAYS} more" if len(delays) > _MAX_DELAYS else ""
    table.add_row(
        peer,
        thresholds,
        str(summary.flips),
        f"{len(delays)}x",
        duration(summary.offline_seconds),
        ", ".join(delays[:_MAX_DELAYS]) + more or UNKNOWN,
    )
