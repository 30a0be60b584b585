"""The checkout of the repository, and the files of its other commits."""

import compileall
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from lab.releases import commit_of
from raft_exporter.runtime.errors import DemoError

ROOT: Final = Path(__file__).resolve().parents[2]


def baseline_source(commit: str, home: Path) -> Path:
    """Extract and compile what the benchmarks of a commit or release need. Return its directory."""
    source = home / "baseline"
    if not source.exists():
        archive = str(home.absolute() / "baseline.tar")
        folders = ("raft_exporter", "bench", "rules", "grafana", "deploy", "docs")
        home.mkdir(parents=True, exist_ok=True)
        output_of(
            ["git", "archive", "--prefix=baseline/", "--output", archive, commit_of(commit), *folders], ROOT
        )
        output_of(["tar", "-xf", archive], home)
        compileall.compile_dir(source, quiet=1)
    return source


def output_of(command: Sequence[str], directory: Path) -> bytes:
    """Return the output of a command; DemoError if it fails."""
    try:
        return subprocess.run(command, cwd=directory, capture_output=True, check=True).stdout
    except OSError as error:
        raise DemoError(f"can't run {command[0]}: {error.strerror}") from error
    except subprocess.CalledProcessError as error:
        reason = " ".join(error.stderr.decode(errors="replace").split())
        raise DemoError(f"{' '.join(command[:2])} failed: {reason}") from error
