"""Numbers for states and roles, because panels over time need numbers, and their value mappings."""

from collections.abc import Mapping
from typing import Final

from grafana_foundation_sdk.models.dashboard import (
    DashboardRangeMapOptions,
    DashboardRegexMapOptions,
    DashboardSpecialValueMapOptions,
    RangeMap,
    RegexMap,
    SpecialValueMap,
    SpecialValueMatch,
    ValueMap,
    ValueMapping,
    ValueMappingResult,
)

from grafana import palette
from raft_exporter.health.verdict.effect import EFFECT_LABELS, EFFECT_NUMBERS, Effect
from raft_exporter.views.colours import EFFECT_COLOURS

NO_DATA: Final = -1
"""No informed sidecar answers."""
STATE_NUMBERS: Final[dict[str, int]] = {
    "unknown": 0,
    "online": 1,
    "suspect": 2,
    "recovering": 3,
    "asymmetric": 4,
    "stalled": 5,
    "offline": 6,
}
"""If the sidecars detect different states, the highest number is shown."""
NOT_COUNTED: Final = 1.5
"""Replaces the state of a voter that is online, but does not count for the failure tolerance."""
LINK_NUMBERS: Final[dict[str, int]] = {
    "unknown": 0,
    "connected": 1,
    "no_answer": 2,
    "refused": 3,
    "no_connection": 4,
}
ROLE_NUMBERS: Final[dict[str, int]] = {
    "follower": 1,
    "candidate": 2,
    "leader": 3,
    "shutdown": 4,
    "unknown": 5,
}

NO_DATA_TOLERANCE: Final = -1000
"""Replaces the failure tolerance if no sidecar has a verdict."""
ISOLATED: Final = 7
"""Replaces the state of an isolated node, which is online for its own sidecar."""
SURVIVOR: Final = 6.5
"""Replaces ``ISOLATED`` if no sidecar sees a quorum. Then nothing shows that this node is the faulty one."""
LOST_BY_SURVIVORS: Final = 9
"""Replaces the state if all sidecars are alone, and none reaches the member. If one does, it is 1 less."""
UNKNOWN_WRITES: Final = 0.5
"""No sidecar knows whether writes are accepted. It sorts between blocked and accepted."""
ALL_ONLINE: Final = 2
"""Replaces the sign of the failure tolerance if all voters are online."""
DASH: Final = "–"  # noqa: RUF001 - the text of an empty cell
_LARGE: Final = 1e12


def _by_number(numbers: Mapping[str, float | str], colours: dict[str, str]) -> list[ValueMapping]:
    return [
        ValueMap(
            options={
                str(number): ValueMappingResult(text=word, color=colours[word], index=place)
                for place, (word, number) in enumerate(numbers.items())
            }
        )
    ]


def states() -> list[ValueMapping]:
    """Show the number of a member state as text."""
    words = {**STATE_NUMBERS, "no data": NO_DATA, "not counted": NOT_COUNTED}
    no_data = ValueMappingResult(text="no data", color=palette.STATES["no data"], index=len(words))
    return [
        *_by_number(words, palette.STATES | {"not counted": palette.IN_DANGER}),
        SpecialValueMap(
            options=DashboardSpecialValueMapOptions(match=SpecialValueMatch.NA_N, result=no_data)
        ),
    ]


def cluster_states() -> list[ValueMapping]:
    """Show the number of a member state, or the view of sidecars that are alone, as text."""
    online, lost = "up (survivor's view)", "lost (survivor's view)"
    numbers = {online: LOST_BY_SURVIVORS - 1, lost: LOST_BY_SURVIVORS}
    return [*states(), *_by_number(numbers, {online: palette.DOUBTFUL, lost: palette.OUTAGE})]


def own_states() -> list[ValueMapping]:
    """Show the number of a member state, ``ISOLATED`` or ``SURVIVOR`` as text."""
    survivor = "up, no quorum"
    numbers = {"isolated": ISOLATED, survivor: SURVIVOR}
    return [*states(), *_by_number(numbers, {"isolated": palette.BAD, survivor: palette.GOOD})]


def links() -> list[ValueMapping]:
    """Show the number of a link's state as text."""
    numbers = {word.replace("_", " "): number for word, number in LINK_NUMBERS.items()}
    failed = dict.fromkeys(("refused", "no connection"), palette.BAD)
    others = {"connected": palette.GOOD, "no answer": palette.DOUBTFUL, "unknown": palette.NEUTRAL}
    return _by_number(numbers, failed | others)


def roles() -> list[ValueMapping]:
    """Show the number of a role as text."""
    return _by_number(ROLE_NUMBERS | {"no data": NO_DATA}, palette.ROLES)


def tolerance(enough: str = palette.GOOD) -> list[ValueMapping]:
    """Show a failure tolerance: below 0 the quorum is lost, at 0 it is at risk."""
    no_data = ValueMappingResult(text="no data", color=palette.STATES["no data"], index=0)
    return [
        ValueMap(options={str(NO_DATA_TOLERANCE): no_data}),
        RangeMap(
            options=DashboardRangeMapOptions(
                from_val=NO_DATA_TOLERANCE + 1,
                to=-1,
                result=ValueMappingResult(text="quorum lost", color=palette.OUTAGE, index=1),
            )
        ),
        ValueMap(options={"0": ValueMappingResult(text="0, at risk", color=palette.IN_DANGER, index=2)}),
        RangeMap(
            options=DashboardRangeMapOptions(
                from_val=1, to=_LARGE, result=ValueMappingResult(color=enough, index=3)
            )
        ),
        _unknown(4),
    ]


def effects() -> list[ValueMapping]:
    """Show the effect as the status page does."""
    numbers = EFFECT_NUMBERS | {Effect.UNKNOWN: UNKNOWN_WRITES}
    return _by_number(
        {EFFECT_LABELS[effect]: number for effect, number in numbers.items()},
        {EFFECT_LABELS[effect]: colour for effect, colour in EFFECT_COLOURS.items()},
    )


def reduced_tolerance() -> list[ValueMapping]:
    """Show the sign of a failure tolerance, or ``ALL_ONLINE``."""
    return _by_number(
        {"all voters online": ALL_ONLINE, "reduced": 1, "0, at risk": 0, "quorum lost": -1},
        {
            "all voters online": palette.GOOD,
            "reduced": palette.DOUBTFUL,
            "0, at risk": palette.IN_DANGER,
            "quorum lost": palette.OUTAGE,
        },
    )


def writes() -> list[ValueMapping]:
    """Show whether a cluster accepts writes."""
    return _by_number(
        {"accepted": 1, "blocked": 0, "unknown": UNKNOWN_WRITES},
        {"accepted": palette.GOOD, "blocked": palette.OUTAGE, "unknown": palette.STATES["unknown"]},
    )


def minutes_blocked() -> list[ValueMapping]:
    """Show for how many minutes writes are blocked. -1: they are accepted. -2: it is unknown."""
    return [
        *_by_number(
            {"accepted": -1, "blocked": 0, "unknown": -2},
            {"accepted": palette.GOOD, "blocked": palette.OUTAGE, "unknown": palette.STATES["unknown"]},
        ),
        RangeMap(
            options=DashboardRangeMapOptions(
                from_val=1, to=_LARGE, result=ValueMappingResult(color=palette.OUTAGE, index=3)
            )
        ),
    ]


def count(colour: str) -> list[ValueMapping]:
    """Show a number of problems in a colour. 0 is not green: the state of some clusters can be unknown."""
    return [
        ValueMap(options={"0": ValueMappingResult(color=palette.NONE, index=0)}),
        RangeMap(
            options=DashboardRangeMapOptions(
                from_val=0.5, to=_LARGE, result=ValueMappingResult(color=colour, index=1)
            )
        ),
    ]


def isolated() -> list[ValueMapping]:
    """Show whether a node is isolated."""
    return [*_by_number({"no": 0, "yes": 1}, {"no": palette.GOOD, "yes": palette.BAD}), _unknown(2)]


def sealed() -> list[ValueMapping]:
    """Show whether a node is sealed."""
    return _by_number({"unsealed": 0, "sealed": 1}, {"unsealed": palette.GOOD, "sealed": palette.BAD})


def coloured(colours: dict[str, str]) -> list[ValueMapping]:
    """Show words in colours."""
    return _by_number({word: word for word in colours}, colours)


def yes_no(*, yes: str, no: str, bad: str = palette.BAD) -> list[ValueMapping]:
    """Show 1 as a green and 0 as a red text."""
    return [
        ValueMap(
            options={
                "1": ValueMappingResult(text=yes, color=palette.GOOD, index=0),
                "0": ValueMappingResult(text=no, color=bad, index=1),
                str(NO_DATA): ValueMappingResult(text="no data", color=palette.DARK, index=2),
            }
        ),
        _unknown(3),
    ]


def nan(text: str) -> list[ValueMapping]:
    """Show a text if the value is not a number."""
    shown = ValueMappingResult(text=text, index=0)
    return [
        SpecialValueMap(options=DashboardSpecialValueMapOptions(match=SpecialValueMatch.NA_N, result=shown))
    ]


def plain(words: dict[str, str]) -> list[ValueMapping]:
    """Show values as text without a colour."""
    return [
        ValueMap(
            options={
                value: ValueMappingResult(text=word, index=place)
                for place, (value, word) in enumerate(words.items())
            }
        ),
    ]


def always(text: str) -> list[ValueMapping]:
    """Show the same text for each value."""
    return [
        RegexMap(
            options=DashboardRegexMapOptions(pattern=".+", result=ValueMappingResult(text=text, index=0))
        )
    ]


def _unknown(place: int) -> SpecialValueMap:
    return SpecialValueMap(
        options=DashboardSpecialValueMapOptions(
            match=SpecialValueMatch.NA_N,
            result=ValueMappingResult(text="unknown", color=palette.STATES["unknown"], index=place),
        )
    )
