"""Where the record of the releases is. ``record.py`` writes it."""

from pathlib import Path
from typing import Final

RECORDED: Final = Path(__file__).with_name("released")
"""A folder for each release, with the files that its users store. Each later version must open them."""

LAST: Final = Path(__file__).with_name("last_release")
"""What the user docs of the last release show: its names, every key, and the stream of its observer."""


def documented(*kinds: str) -> set[str]:
    """Return the names of the last release that begin with a word such as ``metric``. See ``surface.py``."""
    return {name for name in (LAST / "surface.txt").read_text().splitlines() if name.startswith(kinds)}
