"""Replays a recording, or makes it anew. See docs/development/recordings.md."""

import sys
import tempfile
from pathlib import Path

import click

from lab.judges.belief import first_messages
from lab.recordings import rating
from lab.recordings.packing import pack
from lab.recordings.recording import load
from lab.recordings.replay import replay
from lab.recordings.traces import has_traces, load_traces
from lab.recordings.variations import with_restart, without_write_probe
from lab.writer import BLOCKED
from tests.recordings.catalogue import CATALOGUE
from tests.recordings.run import run


@click.command(help=__doc__)
@click.argument("name", type=click.Choice(CATALOGUE), metavar="NAME")
@click.option("--record", is_flag=True, help="First run the step on real servers, and replace the file.")
@click.option(
    "--logs", type=click.Path(path_type=Path), help="The run's folder. One that exists is only read."
)
@click.option("--restart", type=(str, float), multiple=True, help="Restart a server's sidecar at a second.")
@click.option("--lose-databases", is_flag=True, help="Those restarts lose the database.")
@click.option("--hide-write-probe", is_flag=True, help="Replay without the results of the write probes.")
def main(*, name, record, logs, restart, lose_databases, hide_write_probe):
    entry, real = CATALOGUE[name], []
    if record:
        home = (logs or Path(tempfile.mkdtemp(prefix="recording-")) / name).resolve()
        if not home.exists():
            run(entry, home)
        if not has_traces(home):
            raise click.ClickException(f"the run has not reached its end: see {home}")
        pack(home, entry.file)
        real = load_traces(home).history.heard
    recording = load(entry.file)
    for server, second in restart:
        recording = with_restart(
            recording, server, recording.began + second, keeps_database=not lose_databases
        )
    recording = without_write_probe(recording) if hide_write_probe else recording
    history = rating.history_of(recording, replay(recording))
    violations = rating.violations(history, recording)
    pauses = (each for each in history.blocked() if each.ended - each.began >= BLOCKED)
    lines = [
        *((each.began, f"FAULT {each.name}") for each in history.faults),
        *(
            (each.began, f"{each.name} is away for {each.ended - each.began:.0f} s")
            for each in history.absences
        ),
        *((each.began, f"writes pause for {each.ended - each.began:.0f} s") for each in pauses),
        *((each.at, f"REAL RUN {each.name}") for each in first_messages(real)),
        *((each.at, f"REAL RUN {each.name} is resolved") for each in real if not each.firing),
        *((each.at, f"SENT {each}") for each in history.heard),
        *((each.began, f'VIOLATION of "{each.rule}": {each.text}') for each in violations),
    ]
    click.echo(f"{name}: {entry.story}")
    for at, text in sorted(lines):
        click.echo(f"{at - recording.began:5.0f} s  {text}")
    sys.exit(bool(violations))


if __name__ == "__main__":
    main()
