"""The table of members, and notes about flapping, overrides and shortened ids."""

from collections.abc import Iterator, Mapping
from typing import Final

from rich.cells import cell_len
from rich.console import JustifyMethod
from rich.table import Table
from rich.text import Text

from raft_exporter.cluster.evidence import Role, Suffrage
from raft_exporter.cluster.states import REASONS, Reason, State
from raft_exporter.health.verdict.verdict import QUORUM_IS_LOST
from raft_exporter.views.api_types import ClusterView, MemberView
from raft_exporter.views.terminal import COLOURS
from raft_exporter.views.terminal.labels import labels
from raft_exporter.views.times import UNKNOWN, duration
from raft_exporter.views.wording import index

_OPTIONAL: Final = ("index", "term", "main loop", "contact", "role")
"""Columns that a narrow terminal does not show, in the order in which they are dropped."""
_REASON: Final = 16
"""The least width of the column "reason". Optional columns are dropped to keep it, and longer text wraps."""
_ADDRESS: Final = 21
"""An address of up to this length is not wrapped. Every IPv4 address with its port fits."""
_RIGHT: Final = {"for", "contact", "main loop", "lag"}
_SHORT: Final = ("state", "for", "role", "voter", "lag", "address")
"""The columns of the short table, after the name."""


def member_table(view: ClusterView, names: Mapping[str, str], width: int) -> Table:
    """Return a table with one row per member, and as many columns as fit into ``width``."""
    rows = [_row(member, names) for member in view.members]
    columns = ["member", "state", "reason", "for", "role", "contact", "main loop", "term", "index"]
    widths = {column: _width(column, rows) for column in columns}
    widths["reason"] = min(widths["reason"], _REASON)

    def needed(gap: int) -> int:
        return sum(widths[column] for column in columns) + gap * (len(columns) - 1)

    gap = 2 if needed(2) <= width else 1
    for column in _OPTIONAL:
        if needed(gap) > width:
            columns.remove(column)
    table = Table(box=None, pad_edge=False, padding=(0, gap, 0, 0), header_style="bold")
    for column in columns:
        table.add_column(column, justify="right" if column in _RIGHT else "left", overflow="fold")
    for row in rows:
        table.add_row(*(row[column] for column in columns))
    return table


def short_table(view: ClusterView, width: int) -> Table:
    """Return a table with one row per member, failing ones first.

    Names get the space that is left. A long address is wrapped, but never cut.
    """
    # Show no lag if this node is isolated, because it does not know the cluster's latest log index.
    last = None if view.node.isolated else _last_index(view)
    members = sorted(
        view.members, key=lambda member: member.state is State.ONLINE and not member.is_not_counted
    )
    rows = [_short_row(member, last) for member in members]
    widths = {title: _width(title, rows) for title in _SHORT}
    widths["address"] = min(widths["address"], _ADDRESS)
    limit = max(12, width - sum(each + 2 for each in widths.values()))
    names = labels([member.name for member in members], limit)
    table = Table(box=None, pad_edge=False, padding=(0, 2, 0, 0), header_style="bold")
    table.add_column("member", no_wrap=True)
    for title in _SHORT:
        justify: JustifyMethod = "right" if title in _RIGHT else "left"
        table.add_column(title, justify=justify, no_wrap=title != "address", overflow="fold")
    for member, row in zip(members, rows, strict=True):
        table.add_row(Text(names[member.name]), *(row[title] for title in _SHORT))
    return table


def _last_index(view: ClusterView) -> int:
    """Return the log index against which lag is measured: the leader's, or else the highest one.

    The leader's index is preferred even if it is lower, because a follower's can be from a moment later.
    """
    indexes = [
        (each.role is Role.LEADER, each.last_log_index) for each in view.members if each.last_log_index
    ]
    return max(indexes, default=(False, 0))[1]


def _width(column: str, rows: list[dict[str, Text]]) -> int:
    return max(map(cell_len, [column, *(row[column].plain for row in rows)]))


def _state(member: MemberView) -> Text:
    is_doubtful = member.state is State.ONLINE and member.is_not_counted
    return Text(member.state, "yellow" if is_doubtful else COLOURS[member.state])


def _short_row(member: MemberView, last: int | None) -> dict[str, Text]:
    lag = None if last is None or member.last_log_index is None else max(last - member.last_log_index, 0)
    is_lost = member.judged_state is State.OFFLINE or member.reason is Reason.ISOLATED
    return {
        "state": _state(member),
        "for": Text(duration(member.away_seconds or member.since_seconds)),
        "role": Text(UNKNOWN if is_lost else member.role),
        "voter": Text("removed" if member.removed else "yes" if member.suffrage is Suffrage.VOTER else "no"),
        "lag": Text(UNKNOWN if is_lost else index(lag)),
        "address": Text(member.address),
    }


def if_they_fail(view: ClusterView, names: Mapping[str, str]) -> Iterator[Text]:
    """Describe what happens if a member fails now, one line for all members with the same answer."""
    answers: dict[str, list[str]] = {}
    for member in view.members:
        if member.if_it_fails:
            answers.setdefault(member.if_it_fails, []).append(names[member.id])
    for answer, members in answers.items():
        yield Text(
            f"If {' or '.join(members)} fails now: {answer}", "bold" if answer == QUORUM_IS_LOST else ""
        )


def member_notes(view: ClusterView, names: Mapping[str, str]) -> Iterator[Text]:
    """Yield the lines below the table: differing versions, flapping, restored states and overrides."""
    versions: dict[str, list[str]] = {}
    for member in view.members:
        if member.server_version:
            versions.setdefault(member.server_version, []).append(names[member.id])
    if len(versions) > 1:
        listed = (f"{version} on {', '.join(members)}" for version, members in versions.items())
        yield Text(f"The versions differ: {'; '.join(listed)}.")
    for member in view.members:
        name = names[member.id]
        if member.flapping:
            yield Text(f"{name} is flapping: it keeps going offline", "bold yellow")
        elif member.cause and member.reason is Reason.FRESH:
            yield Text(f"{name} {member.cause}", "yellow")
        if member.restored:
            yield Text(f"{name}: state from before this sidecar restarted, not confirmed yet", "yellow")
        if (override := member.override or member.muted_by) is not None:
            kind = "maintenance" if override.until_online else f"override {override.state}"
            yield Text(
                f"{name}: {kind} by {override.author}, expires in "
                f"{duration(override.expires_in_seconds)} ({override.reason}); "
                f"detected state: {member.judged_state} ({REASONS[member.reason]})",
                "bold",
            )
        if member.reserved:
            yield Text(f"The next restart is reserved for {name}. Do not restart another server.", "bold")
        elif member.restart_refusal:
            yield Text(member.restart_refusal, "bold")


def full_ids(view: ClusterView, names: Mapping[str, str]) -> Iterator[Text]:
    """Return the id and the address of each member that the table shows by another name."""
    for member in view.members:
        if names[member.id] != member.id:
            yield Text(f"{names[member.id]} is {member.id} at {member.address}", "dim")


def _row(member: MemberView, names: Mapping[str, str]) -> dict[str, Text]:
    silence = member.silence_seconds
    # Reason and age belong to the detected state, not to the state that an override sets.
    overridden = member.override is not None and member.state is not member.judged_state
    return {
        "member": Text(f"{names[member.id]} *" if member.own else names[member.id]),
        "state": _state(member),
        "reason": Text("override", "bold") if overridden else Text(REASONS[member.reason]),
        "for": Text(UNKNOWN if overridden else duration(member.away_seconds or member.since_seconds)),
        "role": Text(member.role),
        "contact": Text(duration(silence.any)),
        "main loop": Text(duration(silence.raft)),
        "term": Text(index(member.term)),
        "index": Text(index(member.last_log_index)),
    }
