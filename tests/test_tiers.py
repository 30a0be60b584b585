"""No test is lost between the tiers, and a tier passes only if its tests have run."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from scripts import tiers
from scripts.tiers import TIERS
from tests.parts import ALL_TESTS

ROOT = Path(__file__).parents[1]
REPEATS = {"slow-engine"}
"""These parts run the tests of others again, in another environment."""


def selections(targets):
    """Return the parts and the paths of each pytest command that these targets of make run."""
    command = ["make", "--dry-run", *targets]
    text = subprocess.check_output(command, cwd=ROOT, env={"PATH": os.environ["PATH"]}, text=True)
    return [
        (re.findall(r"--part (\S+)", line), tuple(re.findall(r" (tests/\S+)", line) or ["tests/"]))
        for line in text.splitlines()
        if "-m pytest" in line
    ]


def test_each_test_runs_in_exactly_one_tier(pytestconfig):
    each_change = re.findall(r"(?m)^make (test\S*)", (ROOT / ".ci/run").read_text())
    others = [[f"test-{part}" for part in parts if part not in REPEATS] for parts in TIERS.values()]
    commands = [selections(targets) for targets in (each_change, *others)]
    counts = {
        test: sum(any(part in parts and test.startswith(paths) for parts, paths in tier) for tier in commands)
        for test, part in pytestconfig.stash[ALL_TESTS].items()
    }
    assert {test: count for test, count in counts.items() if count != 1} == {}


def test_no_file_is_slow_as_a_whole_or_hidden_from_pytest():
    forbidden = re.compile(r"(?m)^(pytestmark = .*mark\.slow|collect_ignore)")
    assert [path for path in (ROOT / "tests").rglob("*.py") if forbidden.search(path.read_text())] == []


def test_a_release_is_published_only_after_all_tiers():
    jobs = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_text())["jobs"]
    publish = jobs.pop("publish")
    assert (set(publish["needs"]), "if" in publish) == (set(jobs), False)
    assert {job["with"]["tier"] for job in jobs.values() if "with" in job} == set(TIERS)
    assert jobs["each-change"]["uses"].endswith("/ci.yml")


def quick_run(home, text, *options):
    (home / "test_example.py").write_text(f"import pytest\nfrom lab.programs import find\n{text}")
    plugins = ["-p", "xdist.plugin", "-p", "tests.parts"]
    command = [sys.executable, "-m", "pytest", *plugins, "--part", "quick", *options]
    environment = {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    return subprocess.run(command, cwd=home, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(("skipped", "code"), [(1, 0), (2, 1)])
def test_a_part_that_skips_most_of_its_tests_fails(skipped, code, tmp_path):
    text = f"@pytest.mark.parametrize('n', range(3))\ndef test(n):\n  if n < {skipped}: pytest.skip()"
    result = quick_run(tmp_path, text)
    assert (result.returncode, "most tests of this part" in result.stdout) == (code, bool(code))


def test_a_test_that_needs_a_program_fails_without_its_mark_and_is_left_out_with_it(tmp_path):
    text = "def test_unmarked(): find('sh')\n@pytest.mark.lab\ndef test_marked(): find('sh')"
    output = quick_run(tmp_path, text, "--numprocesses", "1").stdout
    assert "this test needs sh, so it needs the mark lab" in output
    assert re.search(r"Left out: 1 .* make test-nightly\n(.*\n)*=+ 1 failed", output)


class Checkout:
    def __init__(self):
        self.commit, self.failing, self.edits, self._ran = "a", set(), False, []

    def make(self, command, env):
        self._ran.append(command[1].removeprefix("test-"))
        self.commit = None if self.edits else self.commit
        return int(self._ran[-1] in self.failing)

    def nightly(self, *parts):
        self._ran = []
        return tiers.run_tier("nightly", parts), self._ran


@pytest.fixture
def checkout(monkeypatch, tmp_path):
    made = Checkout()
    monkeypatch.setattr(tiers, "RESULTS", tmp_path)
    monkeypatch.setattr(tiers, "current_commit", lambda: made.commit)
    monkeypatch.setattr(subprocess, "call", made.make)
    return made


def test_a_second_run_continues_with_the_parts_that_have_not_passed(checkout):
    checkout.failing = {"lab"}
    assert checkout.nightly() == (False, ["lab", "exam"])
    checkout.failing = set()
    assert checkout.nightly() == (True, ["lab"])
    assert checkout.nightly() == (True, [])
    assert checkout.nightly("exam") == (True, ["exam"])


def test_a_result_counts_only_for_its_commit(checkout):
    for checkout.commit in ("a", "b", None, None):
        assert checkout.nightly() == (True, ["lab", "exam"])


def test_a_part_does_not_pass_if_the_files_change_meanwhile(checkout):
    checkout.edits = True
    assert checkout.nightly("lab") == (False, ["lab"])
