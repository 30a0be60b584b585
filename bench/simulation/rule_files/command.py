"""Pass the scrapes of today's sidecars through promtool with two rule files, and compare their pages.

The scrapes come from the recordings and from simulations of all families. The exit code is 1 if today's file
misses a page, begins it later, or interrupts it. promtool evaluates all rules every 5 s, so this does not
show what a slower recording rule delays.
"""

import fnmatch
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Final

import click
import msgspec
import yaml
from msgspec import Struct

from bench.shared.checkout import ROOT, output_of
from bench.shared.summary import finish, table
from bench.simulation.rule_files.cases import RECORDINGS, Case, case_named, name_of
from bench.simulation.rule_files.differences import Difference, Kind, differences
from bench.simulation.rule_files.promtool import Pages, RuleFile
from lab.releases import LAST_RELEASE, commit_of
from raft_exporter.runtime.errors import DemoError
from raft_exporter.runtime.packaged_files import ALERT_FILE, rules_text

_LOSSES: Final = {Kind.MISSING, Kind.LATER, Kind.INTERRUPTED}


class Result(Struct):
    """A case, and the pages of each rule file by its digest."""

    case: Case
    pages: dict[str, Pages] = {}


def result_of(name: str, files: list[RuleFile], folder: Path) -> Result:
    """Return the result of a case. Compute only what the folder lacks, and store that."""
    path = folder / f"{name}.json"
    result = (
        msgspec.json.decode(path.read_bytes(), type=Result) if path.exists() else Result(case_named(name))
    )
    for file in files:
        if file.digest not in result.pages:
            result.pages[file.digest] = file.pages(result.case)
            partial = path.with_suffix(".part")
            partial.write_bytes(msgspec.json.encode(result))
            partial.replace(path)
    return result


def size_of(text: str) -> dict[str, int]:
    """Return the size of a rule file. Expressions count without comments, and with single spaces."""
    rules = [rule for group in yaml.safe_load(text)["groups"] for rule in group["rules"]]
    lengths = [_length(rule["expr"]) for rule in rules]
    of_alerts = (_length(rule["expr"]) for rule in rules if "alert" in rule)
    return {
        "kB": round(len(text.encode()) / 1000),
        "lines": text.count("\n"),
        "characters of PromQL": sum(lengths),
        "in the median alert": round(statistics.median(of_alerts)),
        "in the longest rule": max(lengths),
    }


def _length(expression: str) -> int:
    lines = (line.strip() for line in expression.splitlines())
    return len(" ".join(line for line in lines if not line.startswith("#")))


def compare(names: list[str], texts: list[str], folder: Path) -> tuple[list[Difference], dict[str, int]]:
    """Return the differences between two files, and some totals. Print each finding to standard error."""
    files = [RuleFile(text) for text in texts]
    found: list[Difference] = []
    pages = broken = 0
    for name in names:
        try:
            result = result_of(name, files, folder)
        except DemoError as error:
            raise DemoError(f"{name}: {error}") from error
        old, new = (result.pages[file.digest] for file in files)
        of_case = list(differences(old, new))
        for line in (*of_case, *(f"the simulation's judges: {each}" for each in result.case.violations)):
            print(f"{name}: {line}", file=sys.stderr, flush=True)
        found += of_case
        pages += sum(map(len, old.values()))
        broken += bool(result.case.violations)
    return found, {"cases": len(names), "pages of the other file": pages, "with a broken invariant": broken}


@click.command(help=__doc__)
@click.option("--against", default=LAST_RELEASE, show_default=True, help="The commit of the other rule file.")
@click.option(
    "--recordings", default="*", show_default=True, help='A pattern of their names, or "" for none.'
)
@click.option("--seed", default=1, show_default=True, type=int, help="The seed of the first simulation.")
@click.option("--runs", default=8, show_default=True, type=int, help="Number of simulations.")
@click.option(
    "--keep",
    type=click.Path(file_okay=False, path_type=Path),
    help="Keep the scrapes and pages in this folder, and continue with it. Empty it if the sidecar changes.",
)
def main(against: str, recordings: str, seed: int, runs: int, keep: Path | None) -> None:
    """Run the benchmark and print the results."""
    names = [*fnmatch.filter(RECORDINGS, recordings), *map(name_of, range(seed, seed + runs))]
    try:
        old = output_of(["git", "show", f"{commit_of(against)}:rules/{ALERT_FILE}"], ROOT).decode()
        with tempfile.TemporaryDirectory(prefix="raft-rule-files-") as home:
            (folder := keep or Path(home)).mkdir(parents=True, exist_ok=True)
            found, totals = compare(names, [old, rules_text()], folder)
    except (DemoError, OSError) as error:
        raise click.ClickException(str(error)) from error
    sizes = {against: size_of(old), "current": size_of(rules_text())}
    seconds = {kind: [each.end - each.start for each in found if each.kind is kind] for kind in Kind}
    tables = (
        table(
            ["size", *sizes],
            [[row, *(f"{each[row]:,}" for each in sizes.values())] for row in sizes[against]],
        ),
        table(["compared", "number"], [[name, str(number)] for name, number in totals.items()]),
        table(
            ["with today's file, a page", "times", "longest, s"],
            [[kind, str(len(each)), f"{max(each, default=0):g}"] for kind, each in seconds.items()],
        ),
    )
    finish("\n\n".join(tables), {"sizes": sizes, **totals, "seconds": seconds})
    sys.exit(any(seconds[kind] for kind in _LOSSES))
