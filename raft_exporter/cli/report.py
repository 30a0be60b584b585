"""The command ``report``."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

import click
from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cli.bundle_events import recent_events
from raft_exporter.cli.bundle_file import CLUSTER, ERROR, EVENTS, HOST, INDEX, WRITES, Index, read
from raft_exporter.cli.duration import Duration
from raft_exporter.runtime.errors import StoreError
from raft_exporter.runtime.text import one_line
from raft_exporter.views import incident
from raft_exporter.views.api_responses import Event, WritePeriods
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.host_facts import HostFacts
from raft_exporter.views.markdown import escaped
from raft_exporter.views.times import local_time


@dataclass
class _Sidecar:
    """What a bundle has of one sidecar."""

    name: str
    events: tuple[Event, ...] | None = None
    view: ClusterView | None = None
    host: HostFacts | None = None
    writes: WritePeriods = field(default_factory=lambda: WritePeriods(()))


class _Bundle(Struct, frozen=True):
    sidecars: list[_Sidecar]
    written_at: float


@click.command(epilog="Example: raft-exporter report incident.tar.gz > incident.md")
@click.argument("file", type=click.Path(path_type=Path, dir_okay=False))
@click.option(
    "--last", "seconds", type=Duration(), default="24h", show_default=True, help="Only this period."
)
@click.option("--all-events", is_flag=True, help="List each event, with the sidecars that reported it.")
def report(file: Path, seconds: float, *, all_events: bool) -> None:
    """Write the timeline of an incident as Markdown.

    FILE is a bundle, with at most 10,000 files and 4 GiB after unpacking. Its events.json, cluster.json and
    writes.json can have 64 MiB each, and 256 MiB together.
    """
    try:
        bundle = _load(file, seconds)
        events = {each.name: each.events for each in bundle.sidecars if each.events is not None}
        health = [each.view.health for each in bundle.sidecars if each.view is not None]
        until = max([bundle.written_at, *(each[-1].at for each in events.values() if each)])
        writes = [period for sidecar in bundle.sidecars for period in sidecar.writes.periods]
        measured = [period for sidecar in bundle.sidecars for period in sidecar.writes.measured]
        hosts = {each.name: each.host for each in bundle.sidecars}
        text = incident.report(
            events,
            health,
            until - seconds,
            until,
            writes,
            measured=measured,
            hosts=hosts,
            all_events=all_events,
        )
        if gaps := [f"- {escaped(each)}\n" for each in _gaps(bundle, until - seconds)]:
            text += f"\n## Not in this report\n\n{''.join(gaps)}"
    except MemoryError as error:
        raise StoreError(f"{file}: not enough memory to read it") from error
    click.echo(text, nl=False)


def _load(file: Path, seconds: float) -> _Bundle:
    """Read what a report about the last ``seconds`` needs, even from a bundle that was packed again."""
    found: dict[PurePosixPath, _Sidecar] = {}
    member_names: dict[str, str] = {}
    index, changed_at, fault = None, 0.0, None
    for each in read(file, {CLUSTER, EVENTS, ERROR, HOST, INDEX, WRITES}):
        try:
            if each.path.name == INDEX:
                index = each.decoded(Index, file)
                continue
            sidecar = found.setdefault(each.path.parent, _Sidecar(each.path.parent.name or "this-node"))
            if each.path.name == EVENTS:
                sidecar.events = recent_events(each, seconds, file)
                changed_at = max(changed_at, each.changed_at)
            elif each.path.name == WRITES:
                sidecar.writes = each.decoded(WritePeriods, file)
            elif each.path.name == HOST:
                sidecar.host = each.decoded(HostFacts, file)
            elif each.path.name == CLUSTER:
                view = each.decoded(ClusterView, file)
                member_names |= {
                    member.id: member.name for member in view.members if member.name not in {"", member.id}
                }
                sidecar.view = replace(view, members=(), reporters=())
                sidecar.name = sidecar.view.node.id or sidecar.name
        except StoreError as error:
            # Keep reading: the checksum at the end may show that the real cause is a damaged archive.
            fault = fault or error
        del each  # free its content before the next file is read
    if fault is not None:
        raise fault
    if not (places := {folder.parent for folder, each in found.items() if each.events is not None}):
        raise StoreError(f"{file}: expected a bundle written by raft-exporter, got a file without {EVENTS}")
    if len(places) > 1:
        raise StoreError(
            one_line(f"{file}: expected one bundle, got several: {', '.join(sorted(map(str, places)))}")
        )
    order = {folder: position for position, folder in enumerate(index.folders if index else ())}
    folders = sorted(
        (each for each in found if each.parent in places), key=lambda each: order.get(each.name, len(order))
    )
    _set_names({folder: found[folder] for folder in folders}, member_names)
    return _Bundle([found[folder] for folder in folders], index.written_at if index else changed_at)


def _set_names(sidecars: dict[PurePosixPath, _Sidecar], names: dict[str, str]) -> None:
    """Name each sidecar after its member. ``names`` maps the member ids to the member names.

    If two sidecars get the same name, each one's folder in the bundle is added in brackets.
    """
    for sidecar in sidecars.values():
        sidecar.name = names.get(sidecar.name, sidecar.name)
    uses = Counter(sidecar.name for sidecar in sidecars.values())
    for folder, sidecar in sidecars.items():
        if uses[sidecar.name] > 1:
            sidecar.name += f" ({folder.name})"


def _gaps(bundle: _Bundle, since: float) -> Iterator[str]:
    """Yield a note for each sidecar whose events after the Unix time ``since`` are incomplete in the bundle.

    Also yield a note if all events in the bundle are older than ``since``.
    """
    for each in bundle.sidecars:
        if each.events is None:
            yield f"The file has no events from the sidecar of {each.name}."
        elif each.events and each.events[0].id > 1 and each.events[0].at > since:
            first = local_time(each.events[0].at)
            yield f"The file has no events from the sidecar of {each.name} before {first}."
    times = [event.at for each in bundle.sidecars for event in each.events or ()]
    if times and max(times) < since:
        yield f"The latest event is from {local_time(max(times))}. To see it, use a longer --last."
