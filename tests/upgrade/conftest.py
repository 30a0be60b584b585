import functools
import subprocess

import pytest

from lab.commits import extract
from lab.programs import need
from tests.upgrade.sidecars import ROOT


@pytest.fixture(scope="session")
def released(tmp_path_factory):
    """Return a function that extracts a release to a directory with its name."""
    shallow = ["git", "rev-parse", "--is-shallow-repository"]
    if need("a git checkout", lambda: subprocess.check_output(shallow, cwd=ROOT)) == b"true\n":
        pytest.skip("a shallow clone has no earlier version")
    home = tmp_path_factory.mktemp("releases")
    return functools.cache(lambda name: need(f"the commit {name}", lambda: extract(name, home / name)))
