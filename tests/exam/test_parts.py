"""The cases of all tiers prove what the manual claims."""

import re
from pathlib import Path

import pytest

from generators.reference.checks_table import PAGE, table
from lab.servers.systems import SYSTEMS
from raft_exporter.sources.node_api.adapter import Condition
from tests.exam import claimed, shapes
from tests.exam.parts import NIGHTLY, PARTS
from tests.exam.steps import STEPS

CASES = [case for cases in PARTS.values() for case in cases]
README = " ".join((Path(__file__).parents[2] / "README.md").read_text().split())
NAMES = {"vault": "Vault", "openbao": "OpenBao", "nomad": "Nomad", "consul": "Consul", "rqlite": "rqlite"}


def runs(system):
    return [(case, step) for case in CASES if case.system == system for step in case.steps]


def test_each_step_runs_on_a_cluster_that_allows_it_and_none_twice():
    assert {step for case in CASES for step in case.steps} == STEPS.keys()
    assert all(set(case.steps) <= set(shapes.possible(*case[:3])) for case in CASES)
    all_runs = [(case.system, case.variant, step) for case in CASES for step in case.steps]
    assert len(set(all_runs)) == len(all_runs)


@pytest.mark.parametrize("system", SYSTEMS)
def test_each_fault_of_the_readme_has_a_step_on_each_system(system):
    done = {step for _, step in runs(system)}
    assert all(words in README for words in claimed.IN_README)
    lacking = {words for words, steps in claimed.IN_README.items() if done.isdisjoint(steps)}
    assert lacking == (set() if SYSTEMS[system].has_seal else {"a sealed server"})


@pytest.mark.parametrize("system", SYSTEMS)
def test_each_cell_of_the_table_has_a_step_or_the_page_calls_it_untested(system):
    checks = re.findall(r"(?m)^\| \[(\w+)\]", table())
    promised = {check for check in checks if claimed.condition(check, system) is not Condition.NEVER}
    proven = {
        check
        for case, step in runs(system)
        for check in claimed.checks_of(step, system, case.shape.of(case.variant))
    }
    untested = re.search(r"not verified with a real fault: (.*)", PAGE.read_text())[1]
    named = {
        check for check, systems in re.findall(r"`(\w+)` on ([^`]+)", untested) if NAMES[system] in systems
    }
    assert promised - proven == named


def test_each_night_has_the_forwarding_step_on_openbao_and_a_cluster_of_five():
    assert any(case.system == "openbao" and "standbys-cannot-forward" in case.steps for case in NIGHTLY)
    assert any(case.shape.voters == 5 for case in NIGHTLY)
