"""The examinations of CI (``make exam-short``), and all other steps in parts (``make test-full``).

Each runs in a process of its own, because it moves into its own network.
"""

import subprocess
import sys
import zlib

import pytest

from tests.exam.examination import require_examination
from tests.exam.steps import BASIC, STEPS, possible
from tests.lab.programs import ENDS_WITH_PARENT
from tests.lab.servers.systems import SYSTEMS
from tests.lab.servers.variants import VARIANTS, variants_of

SHORT = [
    (system, "getting-started", step)
    for step in ("leader-disk-hangs", "follower-killed", "majority-killed", "rolling-restart")
    for system in ("vault", "openbao", "nomad")
]
PER_PART = 30
"""A step takes about four minutes, and four run at the same time."""


def cases_of(system):
    """Yield each step once, with the first variant that allows it, and the basic steps with each variant."""
    done = set()
    for variant in variants_of(system):
        for step in possible(SYSTEMS[system], VARIANTS[variant]):
            if (step in BASIC or step not in done) and (system, variant, step) not in SHORT:
                yield system, variant, step
            done.add(step)


CASES = [pytest.param(*case, marks=pytest.mark.part("short")) for case in SHORT] + [
    pytest.param(*case, marks=pytest.mark.part(f"{system}-{number // PER_PART + 1}"))
    for system in SYSTEMS
    for number, case in enumerate(cases_of(system))
]


def test_each_step_runs_and_no_case_runs_twice():
    cases = [each.values for each in CASES]
    assert {step for _, _, step in cases} == STEPS.keys()
    assert len(set(cases)) == len(cases)


@pytest.mark.parametrize(("system", "variant", "step"), CASES)
def test_a_step_breaks_no_rule(system, variant, step):
    require_examination(system)
    seed = zlib.crc32(f"{system} {variant} {step}".encode()) % 1000  # each case has its own disturbance
    options = f"--system={system}", f"--variant={variant}", f"--steps={step}", f"--seed={seed}"
    command = [*ENDS_WITH_PARENT, sys.executable, "-m", "tests.exam", *options]
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if result.returncode:
        pytest.fail(result.stdout, pytrace=False)
    assert "SUMMARY: " in result.stdout
