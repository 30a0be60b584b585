"""The source files of the package."""

from functools import cache
from pathlib import Path

ROOT = Path(__file__).parents[1]
PACKAGE = ROOT / "raft_exporter"


@cache
def modules() -> list[Path]:
    return sorted(PACKAGE.rglob("*.py"))
