"""The comparison of the two cores, on a simulation and on recordings."""

import subprocess
import sys

import pytest

from bench.simulation.gate.command import rows_of, run_of
from bench.simulation.gate.outcomes import Outcome, Run, Wrong
from lab.judges.belief import Heard
from tests.package_files import ROOT


def page_at(second, *wrong):
    return Outcome([(each, "") for each in wrong], [Heard(second, {"severity": "critical"}, firing=True)])


def test_the_table_counts_runs_and_compares_the_first_pages():
    runs = [
        Run("late", page_at(10), page_at(30, Wrong.MISSING_PAGE, Wrong.MISSING_PAGE)),
        Run("early", page_at(10, Wrong.NEEDLESS), page_at(8)),
        Run("silent", page_at(10), Outcome([], [])),
    ]
    rows = {name: figures for name, *figures in rows_of(runs)}
    assert rows[f"runs with: {Wrong.MISSING_PAGE}"] == ["0", "1"]
    assert rows[f"runs with: {Wrong.NEEDLESS}"] == ["1", "0"]
    assert rows["runs with a page"] == ["3", "2"]
    assert (rows["first page later, median"], rows["first page over 15 s later, runs"]) == (
        ["", "9 s"],
        ["", "1"],
    )


@pytest.mark.slow
@pytest.mark.parametrize("name", ["firewalls:2", "vault-majority-killed", "go-leader-disk-hangs"])
def test_the_judges_find_no_fault_in_the_one_notification_of_the_new_core(name):
    run = run_of(name)
    assert (run.new.wrong, run.new.notifications) == ([], 1)


@pytest.mark.slow
def test_the_command_runs_in_several_processes():
    command = sys.executable, "-m", "bench.simulation.gate", "--jobs", "2", "go-leader-disk-hangs"
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True, timeout=300)
    assert "runs with a page" in result.stdout
