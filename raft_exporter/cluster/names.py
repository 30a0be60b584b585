"""How a text names members."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

_UUID: Final = [8, 4, 4, 4, 12]


def readable(*names: str) -> str:
    """Return the first name that is not a UUID, or else the first one. Empty names do not count."""
    known = [each for each in names if each]
    return next((each for each in known if [*map(len, each.split("-"))] != _UUID), known[0] if known else "")


def listed(names: Sequence[str]) -> str:
    """Return names as in a sentence: n1, n2 and n3."""
    return f"{', '.join(names[:-1])} and {names[-1]}" if len(names) > 1 else "".join(names)
