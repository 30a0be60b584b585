"""Finds the events that repeat, as in a crash loop, so that a timeline can show each of them once."""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

_LONGEST_GAP: Final = 600.0
"""Seconds after which the same event belongs to another incident."""
_FEWEST: Final = 3
"""Two equal events are easier to read as two rows."""


def repetitions[T](
    items: Iterable[T], time_of: Callable[[T], float], kind_of: Callable[[T], object]
) -> Iterator[list[T]]:
    """Yield the items in groups, each sorted by time. An item that does not repeat has a group of its own."""
    groups: list[list[T]] = []
    latest: dict[object, list[T]] = {}
    for item in sorted(items, key=time_of):
        group = latest.get(kind := kind_of(item))
        if group is None or time_of(item) - time_of(group[-1]) > _LONGEST_GAP:
            groups.append(group := [])
            latest[kind] = group
        group.append(item)
    for group in groups:
        yield from [group] if len(group) >= _FEWEST else ([item] for item in group)
