"""The files of other commits."""

import subprocess
from pathlib import Path

from lab.releases import commit_of

ROOT = Path(__file__).parents[1]


def extract(commit: str, home: Path) -> Path:
    """Extract all files of a commit or release. Raise OSError if the repository does not have it."""
    archive = subprocess.run(
        ["git", "archive", commit_of(commit)], cwd=ROOT, capture_output=True, check=False
    )
    if archive.returncode:
        raise OSError(archive.stderr.decode().strip())
    home.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "-f", "-", "-C", home], input=archive.stdout, check=True)
    return home
