"""The facts about a server's host, and which of them are the strongest for a problem.

``doctor`` prints them below the problem. ``bundle`` stores them, and ``report`` lists them under "Cause". A
fact is an observation with its time. It never contains a line of a log, and claims no cause.
"""

from collections.abc import Iterable
from enum import StrEnum
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.views.times import short_time

JUST_BEFORE: Final = 300.0
"""What began more than this many seconds before a problem does not count as its cause."""
_JUST_AFTER: Final = 10.0
"""A change still counts as before a problem if it is this many seconds later, as both times are inexact."""
NOTICED_WITHIN: Final = 60.0
"""Seconds in which a fault becomes a problem. An error that ended earlier belongs to another problem."""
_MOST: Final = 3


class FactKind(StrEnum):
    """The kinds of facts, in the order in which they are shown."""

    EXIT = "exit"
    """The server has failed, or systemd could not start it."""
    ERROR = "error"
    """The server log has a phrase from the fixed list."""
    STATE = "state"
    """What the command has measured when it ran, such as a limit that is reached."""
    CHANGE = "change"
    """Routine work, such as an edited file or a boot."""


_TURNS: Final = (
    *(FactKind.EXIT, FactKind.ERROR, FactKind.STATE, FactKind.ERROR, FactKind.STATE, FactKind.CHANGE),
    *(FactKind.EXIT, FactKind.CHANGE, FactKind.ERROR, FactKind.STATE, FactKind.EXIT, FactKind.CHANGE),
)
"""The order in which the kinds get a line. One failure often has several exits, so a second one is late."""


class Fact(Struct, frozen=True):
    """Something that was observed ``count`` times, between the Unix times ``first`` and ``last``."""

    kind: FactKind
    text: str
    first: float
    last: float
    count: int = 1
    rank: int = 0
    """Among the facts of one kind, a lower rank is stronger."""

    @property
    def words(self) -> str:
        """The fact for people, without its first time."""
        is_error = self.kind is FactKind.ERROR
        text = f'the server log has "{self.text}"' if is_error else self.text
        # The journal drops lines in a flood, and the commands read only a part of a long log.
        times = f"{'at least ' * is_error}{self.count} times, last at {short_time(self.last)}"
        return f"{text} ({times})" if self.count > 1 else text


class HostFacts(Struct, frozen=True):
    """What ``bundle`` has found on its host."""

    facts: tuple[Fact, ...]
    log_since: float | None
    """The Unix time from which it has searched the server log. None if it could not read that log."""


def strongest(facts: Iterable[Fact], began: float, ended: float) -> list[Fact]:
    """Return at most three facts for a problem that lasted between two Unix times. Repetitions are joined."""
    during = [each for each in facts if began - JUST_BEFORE <= each.first <= ended + _JUST_AFTER]
    failures = FactKind.EXIT, FactKind.ERROR
    during = [each for each in during if each.kind not in failures or each.last >= began - NOTICED_WITHIN]
    # A change during the problem is usually its repair. It counts only if the server has failed again.
    failed = max([began + _JUST_AFTER, *(each.last for each in during if each.kind is FactKind.EXIT)])
    joined: dict[str, Fact] = {}
    for fact in sorted(during, key=lambda each: each.first):
        if fact.kind is not FactKind.CHANGE or fact.first <= failed:
            earlier = joined.get(fact.text)
            joined[fact.text] = (
                replace(earlier, last=fact.last, count=earlier.count + fact.count) if earlier else fact
            )
    return _in_turns(joined.values(), began)


def _in_turns(facts: Iterable[Fact], began: float) -> list[Fact]:
    """Return the strongest facts, so that one kind does not displace the others.

    An error that had stopped before the problem ``began`` is weaker than one that went on.
    """

    def weakness(fact: Fact) -> tuple[bool, int, float]:
        return fact.kind is FactKind.ERROR and fact.last < began - _JUST_AFTER, fact.rank, -fact.last

    ranked = sorted(facts, key=weakness)
    waiting = {kind: iter([each for each in ranked if each.kind is kind]) for kind in FactKind}
    chosen = [*filter(None, (next(waiting[kind], None) for kind in _TURNS))][:_MOST]
    return [each for kind in FactKind for each in chosen if each.kind is kind]
