"""Compares our rules with others on the servers' own metrics. See docs/development/measurements.md."""

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import click
import msgspec
from msgspec.structs import replace

from lab.programs import ENDS_WITH_PARENT
from tests.exam.other_rules import score
from tests.exam.other_rules.cases import INCIDENTS, ROUTINE
from tests.exam.other_rules.trial import RESTART_TIME, RESULT
from tests.exam.shapes import usual


def _result(system, shape, step, published, home):
    """Run a step, unless it has logs already. Return None if it has no result."""
    if not home.exists():
        options = [f"--system={system}", f"--steps={step}", f"--against={published}", f"--logs={home}"]
        options += [f"--restart-time={RESTART_TIME}", f"--shape={shape}"]
        command = [*ENDS_WITH_PARENT, sys.executable, "-m", "tests.exam", *options]
        code = subprocess.run(command, stdout=subprocess.DEVNULL, check=False).returncode
        click.echo(f"{step}: the examination ends with exit code {code}", err=True)
    file = home / RESULT
    return msgspec.json.decode(file.read_bytes(), type=score.Result) if file.exists() else None


def _print_table(titles, *rows):
    for row in (titles, ["---"] * len(titles), *rows):
        click.echo(f"| {' | '.join(row)} |")
    click.echo()


@click.command(help=__doc__)
@click.option("--system", type=click.Choice(list(INCIDENTS)), required=True)
@click.option(
    "--published",
    type=click.Path(exists=True, file_okay=False),
    required=True,
    help="The directory of the published rules: SYSTEM/NAME/*.yml. It can be empty.",
)
@click.option(
    "--logs",
    type=click.Path(path_type=Path),
    required=True,
    help="A step that has logs here is not repeated.",
)
@click.option("--jobs", type=click.IntRange(1), default=1, show_default=True, help="Steps at the same time.")
@click.option("--step", "chosen", multiple=True, help="Run only this step. Can be repeated.")
@click.option("--write-probe", is_flag=True, help="Give the sidecars the write probe.")
def main(*, system, published, logs, jobs, chosen, write_probe):
    steps = chosen or (*INCIDENTS[system], *ROUTINE)
    shape = replace(usual(system), write_probe=write_probe)
    home = logs / (f"{system}-write-probe" if write_probe else system)
    with ThreadPoolExecutor(jobs) as threads:
        found = threads.map(lambda step: _result(system, shape, step, published, home / step), steps)
        results = score.without_standing([each for each in found if each])
    if results:
        _print_table(*score.details(results))
        _print_table(*score.totals(results))
    unfinished = set(steps) - {each.step for each in results}
    missed = score.missed_only_by_us(results)
    for title, names in (
        (
            "not counted, because they fire in a healthy cluster",
            {name for each in results for name in each.standing},
        ),
        ("only other rules page for", missed),
        ("no result for", unfinished),
    ):
        if names:
            click.echo(f"{title}: {', '.join(sorted(names))}")
    sys.exit(1 if missed else 2 if unfinished else 0)


if __name__ == "__main__":
    main()
