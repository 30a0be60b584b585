"""What each core has told the pager in one run, and what was wrong with that."""

from collections.abc import Iterable, Sequence
from copy import copy
from enum import StrEnum
from math import inf
from typing import Final, NamedTuple

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from bench.simulation.lost_data import false_data_losses
from bench.simulation.needed import watched_for
from bench.simulation.operators import Answers, ask
from bench.simulation.pager import wrong_notifications
from bench.simulation.random_faults import end_of, script_of
from bench.simulation.rolling_restart import with_operators_steps
from bench.simulation.scenarios import scenario
from lab.delivery.setups import deliver
from lab.judges.belief import Heard, first_messages
from lab.judges.history import Rule
from lab.recordings import rating
from lab.recordings.recording import Recording
from lab.recordings.replay import Replayed, replay


class Wrong(StrEnum):
    """The rows of the gate."""

    MISSING_PAGE = "a due page is missing"
    FALSE_ALL_CLEAR = "a false all-clear"
    WRONG_BLAME = "a first step for a healthy server"
    NEEDLESS = "needless or repeated notifications"
    OTHER = "another wrong text, or a late end"


_ROWS: Final[dict[Invariant | Rule, Wrong]] = {
    **dict.fromkeys(
        (
            *(Invariant.NO_PAGE, Invariant.TOO_HOPEFUL, Invariant.UNTOLD_OUTAGE, Invariant.SILENT_BAD_TIME),
            *(Rule.PAGE_FOLLOWS, Rule.PAGE_STAYS, Rule.NO_SILENT_OUTAGE),
        ),
        Wrong.MISSING_PAGE,
    ),
    **dict.fromkeys(
        (Invariant.FALSE_REPAIR, Invariant.TICKET_ENDS, Rule.LAST_MESSAGE_IS_TRUE, Rule.TICKET_STAYS),
        Wrong.FALSE_ALL_CLEAR,
    ),
    **dict.fromkeys((Invariant.WRONG_BLAME, Rule.RIGHT_BLAME), Wrong.WRONG_BLAME),
    **dict.fromkeys(
        (
            *(Invariant.NEEDLESS, Invariant.SECOND_NOTIFICATION, Invariant.REPEATED_PAGE),
            *(Invariant.LATE_NOTIFICATION, Invariant.FALSE_DATA_LOSS),
            *(Rule.NO_FALSE_PAGE, Rule.NEEDS_A_PERSON, Rule.ONLY_ONCE, Rule.NOT_AFTER_THE_REPAIR),
        ),
        Wrong.NEEDLESS,
    ),
}


class Outcome(NamedTuple):
    """The result of one core. ``heard`` is what the receiver gets, and its times count from ``began``."""

    wrong: list[tuple[Wrong, str]]
    heard: Sequence[Heard]
    began: float = 0.0

    @property
    def notifications(self) -> int:
        """The number of the pages and tickets."""
        return len(list(first_messages(self.heard)))

    @property
    def first_page(self) -> float:
        """When the first page arrives. Infinite without one."""
        return min((each.at for each in self.heard if each.labels["severity"] == "critical"), default=inf)


class Run(NamedTuple):
    """Both outcomes of one simulation or recording."""

    name: str
    old: Outcome
    new: Outcome


def simulated(family: str, seed: int) -> Run:
    """Simulate a seed, and rate the notifications of each core in all set-ups."""
    faults = scenario(seed, family)
    until, faults = end_of(faults), with_operators_steps(seed, faults)
    world = World(script_of(faults, until, seed))
    longer = World(script_of(faults, until + watched_for(world.script), seed))
    old = ask(longer, until, only=Spans(), compares=True)
    new = copy(old)
    new.exports = old.new_exports

    def outcome(answers: Answers) -> Outcome:
        found = (*wrong_notifications(world, answers), *false_data_losses(world, answers))
        return Outcome(_rated((each.invariant, each.text) for each in found), deliver(answers.exports).heard)

    return Run(f"{family or 'usual'}:{seed}", outcome(old), outcome(new))


def replayed(name: str, recording: Recording) -> Run:
    """Replay a recording, and rate the notifications of each core."""

    def outcome(result: Replayed) -> Outcome:
        history = rating.history_of(recording, result)
        found = rating.violations(history, recording)
        return Outcome(_rated((each.rule, each.text) for each in found), history.heard, recording.began)

    both = replay(recording, compares=True)
    return Run(name, outcome(both), outcome(both._replace(scrapes=both.new_scrapes)))


def _rated(found: Iterable[tuple[Invariant | Rule, str]]) -> list[tuple[Wrong, str]]:
    return [(_ROWS.get(rule, Wrong.OTHER), f"{rule}: {text}") for rule, text in found]
