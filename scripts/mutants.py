"""Finds gaps in the tests of one module. mutmut plants small bugs, and each one must fail a quick test.

``make mutants`` calls this script. See "Mutation testing" in docs/development/measurements.md.
"""

import argparse
import difflib
import json
import re
import resource
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).resolve().parents[1]
_PACKAGE: Final = "raft_exporter"
_COPIED: Final = (_PACKAGE, "tests", "pyproject.toml")
"""What mutmut copies. The tests find everything else, such as the docs, through links."""
_MEMORY: Final = 2 << 30
"""The bytes that a test run may use. A mutant can turn a loop into one that fills a list for ever."""
_SURVIVED: Final = (0, 5, 33)
"""The exit codes that mutmut records if all tests pass, or if no test calls the changed function."""


class UsageError(Exception):
    """The input is wrong. The message says what was expected."""


def find_module(name: str) -> Path:
    """Return the path of a module, from the root. ``name`` is that path, or an end of it that is unique."""
    paths = sorted(path.relative_to(ROOT) for path in (ROOT / _PACKAGE).rglob("*.py"))
    found = [path for path in paths if f"/{path}".endswith(f"/{name.removeprefix('./')}")]
    if len(found) > 1:
        raise UsageError(f"MODULE={name} matches several files: {', '.join(map(str, found))}")
    if not found:
        raise UsageError(f"MODULE={name} is no file in {_PACKAGE}/, expected one like history/log_lag.py")
    return found[0]


def find_tests(module: Path, names: Sequence[str]) -> list[str]:
    """Return the tests with the given ``names``, or else the nearest ones.

    Those are the module's own test file. If it has none, they are the test files that import the module.
    """
    if missing := [name for name in names if not (ROOT / name.partition("::")[0]).exists()]:
        raise UsageError(f"TESTS: {missing[0]} does not exist, expected files or folders in tests/")
    if names:
        return list(names)
    own = Path("tests", *module.parts[1:-1], f"test_{module.name}")
    if (ROOT / own).exists():
        return [str(own)]
    imported = f"from {'.'.join(module.with_suffix('').parts)} import"
    users = [path for path in (ROOT / "tests").rglob("test_*.py") if imported in path.read_text()]
    if not users:
        raise UsageError(f"{own} does not exist, and no test imports the module: set TESTS")
    return sorted(str(path.relative_to(ROOT)) for path in users)


def _prepare(folder: Path, module: Path, tests: Sequence[str]) -> None:
    """Create an empty project for mutmut, which takes its settings only from a file."""
    shutil.rmtree(folder, ignore_errors=True)
    (folder / "mutants").mkdir(parents=True)
    for path in ROOT.iterdir():
        if path.name in _COPIED:
            (folder / path.name).symlink_to(path)
        elif not path.name.startswith(".") and path.name != "build":
            (folder / "mutants" / path.name).symlink_to(path)
    # Random examples would give another result each time.
    selection = "\n    ".join((*tests, "--part=quick", "-m", "not hypothesis"))
    (folder / "setup.cfg").write_text(
        f"[mutmut]\nsource_paths = {_PACKAGE}\nonly_mutate = {module}\ntimeout_constant = 3\n"
        f"pytest_add_cli_args = --tb=no\n    --assert=plain\n"
        f"pytest_add_cli_args_test_selection = {selection}\n"
    )


def _mutmut(folder: Path, *arguments: str) -> bool:
    """Run mutmut in ``folder``, and return whether it has worked. Its output goes to a log there."""
    with (folder / "mutmut.log").open("a") as log:
        command = [sys.executable, "-m", "mutmut", *arguments]
        return subprocess.run(command, cwd=folder, stdout=log, stderr=log, check=False).returncode == 0


def changed_lines(source: str, mutant: str) -> str:
    """Return the lines that a mutant changes, as a diff. ``source`` is the file with all mutants."""

    def lines(name: str) -> list[str]:
        function = re.search(rf"^( *)(?:async )?def {name}(\(.*\n(?:\1[ )].*\n|\n)*)", source, re.MULTILINE)
        return function[2].splitlines() if function else []

    name = mutant.rpartition(".")[2]
    old, new = lines(f"{name.rpartition('_')[0]}_orig"), lines(name)
    changes = [f"  {line[0]} {line[2:].strip()}" for line in difflib.ndiff(old, new) if line[0] in "+-"]
    return "\n".join((name.lstrip("xǁ_").replace("ǁ", ".").replace("__mutmut_", " #"), *changes))


def run(module: Path, tests: Sequence[str], *, processes: int | None, again: bool) -> int:
    """Test the mutants of a module, print the survivors and the share of killed ones, and return 0 or 1."""
    folder = ROOT / "build/mutants" / ".".join(module.with_suffix("").parts[1:])
    record, source = folder.with_name(f"{folder.name}.json"), (ROOT / module).read_text()
    last = json.loads(record.read_text()) if again and record.exists() else {}
    if again and last.get("source") != source:
        raise UsageError(f"--survivors needs an earlier run on the same version of {module}")
    names = last.get("survivors", [])
    if again and not names:
        raise UsageError(f"the last run on {module} has left no survivor")
    print(f"Testing the mutants of {module} with {' '.join(tests)}", flush=True)
    _prepare(folder, module, tests)
    resource.setrlimit(resource.RLIMIT_AS, (_MEMORY, _MEMORY))
    if not _mutmut(folder, "run", *([f"--max-children={processes}"] if processes else []), *names):
        log = (folder / "mutmut.log").relative_to(ROOT)
        print(f"mutants: the tests must pass, and call a function of the module: see {log}", file=sys.stderr)
        return 1
    mutated = folder / "mutants" / module
    codes = json.loads(mutated.with_suffix(".py.meta").read_text())["exit_code_by_key"]
    survivors = [name for name, code in codes.items() if code in _SURVIVED]
    record.write_text(json.dumps({"source": source, "survivors": survivors}))
    for name in survivors:
        print(changed_lines(mutated.read_text(), name))
    killed = len(codes) - len(survivors)
    print(f"{module}: {killed} of {len(codes)} mutants killed ({killed / len(codes):.0%})")
    return 0


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command, and return its exit code. Survivors are no failure, because some change no answer."""
    parser = argparse.ArgumentParser(prog="mutants", description=__doc__)
    parser.add_argument("module", help="a file of the package, such as history/log_lag.py")
    parser.add_argument("tests", nargs="*", help="test files or folders (default: the nearest)")
    parser.add_argument("--survivors", action="store_true", help="test only the survivors of the last run")
    parser.add_argument("--processes", type=int, help="how many mutants run at once (default: one per core)")
    given = parser.parse_args(arguments)
    try:
        module = find_module(given.module)
        return run(module, find_tests(module, given.tests), processes=given.processes, again=given.survivors)
    except UsageError as error:
        print(f"mutants: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
