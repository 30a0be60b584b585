"""Runs each case of ``parts.py`` on a new cluster.

Each runs in a process of its own, because it moves into its own network.
"""

import subprocess
import sys
import zlib

import pytest

from tests.exam.examination import require_examination
from tests.exam.parts import PARTS
from tests.exam.steps import STEPS
from tests.lab.programs import ENDS_WITH_PARENT

CASES = [pytest.param(*case, marks=pytest.mark.part(name)) for name, cases in PARTS.items() for case in cases]


def test_each_step_runs_and_no_case_runs_twice():
    cases = [(*each.values[:2], step) for each in CASES for step in each.values[2].split(",")]
    assert {step for _, _, step in cases} == STEPS.keys()
    assert len(set(cases)) == len(cases)


@pytest.mark.parametrize(("system", "variant", "steps"), CASES)
def test_the_steps_break_no_rule(system, variant, steps):
    require_examination(system)
    seed = zlib.crc32(f"{system} {variant} {steps}".encode()) % 1000  # each case has its own disturbance
    options = f"--system={system}", f"--variant={variant}", f"--steps={steps}", f"--seed={seed}"
    command = [*ENDS_WITH_PARENT, sys.executable, "-m", "tests.exam", *options]
    # Linux shares the CPU by session. Each server has its own, and the judge must not get less.
    output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    result = subprocess.run(command, start_new_session=True, check=False, **output)
    if result.returncode:
        pytest.fail(result.stdout, pytrace=False)
    assert "SUMMARY: " in result.stdout
