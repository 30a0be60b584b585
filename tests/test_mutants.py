"""``make mutants``: which module and tests it takes, and what it prints."""

from pathlib import Path

import pytest

from scripts import mutants

HISTORY = Path("raft_exporter/health/history")


@pytest.mark.parametrize("name", ["entry_rate.py", "history/entry_rate.py", f"./{HISTORY}/entry_rate.py"])
def test_the_end_of_a_path_names_a_module(name):
    assert mutants.find_module(name) == HISTORY / "entry_rate.py"


def test_the_nearest_tests_are_the_modules_own_or_else_those_that_import_it():
    assert mutants.find_tests(HISTORY / "entry_rate.py", []) == ["tests/health/history/test_entry_rate.py"]
    assert "tests/health/advice/test_restart.py" in mutants.find_tests(HISTORY / "log_lag.py", [])
    assert mutants.find_tests(HISTORY / "log_lag.py", ["tests/health"]) == ["tests/health"]
    with pytest.raises(mutants.UsageError, match="set TESTS"):
        mutants.find_tests(HISTORY / "new.py", [])


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ([""], "MODULE= is no file in raft_exporter/"),
        (["rate.py"], "MODULE=rate.py is no file in raft_exporter/"),
        (["slow_writes.py"], "MODULE=slow_writes.py matches several files: "),
        (["entry_rate.py", "tests/none.py"], "TESTS: tests/none.py does not exist"),
    ],
)
def test_bad_input_is_one_line(arguments, error, capsys):
    assert mutants.main(arguments) == 2
    (line,) = capsys.readouterr().err.splitlines()
    assert line.startswith(f"mutants: {error}")


def test_a_survivor_is_shown_as_the_lines_that_it_changes():
    source = "".join(
        f"    def xǁRateǁupdate__mutmut_{name}(\n        self\n    ):\n\n        self.last = {value}\n"
        for name, value in [("orig", "None"), (1, "0"), (12, "now")]
    )
    shown = mutants.changed_lines(source, "rate.xǁRateǁupdate__mutmut_1")
    assert shown == "Rate.update #1\n  - self.last = None\n  + self.last = 0"
