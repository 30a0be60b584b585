"""Runs each case of ``parts.py`` on a new cluster.

Each runs in a process of its own, because it moves into its own network. If ``TRACES`` names a folder,
each leaves its logs there, with the traces for a recording.
"""

import os
import subprocess
import sys

import pytest

from lab.programs import ENDS_WITH_PARENT
from tests.exam.examination import require_examination
from tests.exam.parts import PARTS

CASES = [pytest.param(case, marks=pytest.mark.part(name)) for name, cases in PARTS.items() for case in cases]


@pytest.mark.parametrize("case", CASES, ids=str)
def test_the_steps_break_no_rule(case):
    require_examination(case.system, oldest=case.shape.oldest)
    command = [*ENDS_WITH_PARENT, sys.executable, "-m", "tests.exam", *case.options]
    if folder := os.environ.get("TRACES"):
        command += ["--recorded", f"--logs={folder}/{case}"]
    # Linux shares the CPU by session. Each server has its own, and the judge must not get less.
    output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    result = subprocess.run(command, start_new_session=True, check=False, **output)
    if result.returncode:
        pytest.fail(result.stdout, pytrace=False)
    assert "SUMMARY: " in result.stdout
