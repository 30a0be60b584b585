"""Short labels for long ids."""

from collections.abc import Collection
from typing import Final

from rich.cells import cell_len

_GAP: Final = ".."


def labels(ids: Collection[str], limit: int) -> dict[str, str]:
    """Shorten ids in the middle to ``limit`` characters, or to as many as they need to stay unique."""
    for size in range(limit, max(map(len, ids), default=0)):
        short = {name: _shortened(name, size) for name in ids}
        if len(set(short.values())) == len(short):
            return short
    return {name: name for name in ids}


def _shortened(text: str, size: int) -> str:
    if cell_len(text) <= size:
        return text
    tail = (size - len(_GAP)) // 2
    return text[: size - len(_GAP) - tail] + _GAP + text[len(text) - tail :]
