"""Parses and formats the durations in the configuration, such as ``1m30s``."""

import math
import re
from fractions import Fraction

from raft_exporter.runtime.text import unexpected

DURATION = "a duration such as '500ms', '1m30s' or '30d'"
_UNITS = {
    "w": Fraction(604_800),
    "d": Fraction(86_400),
    "h": Fraction(3_600),
    "m": Fraction(60),
    "s": Fraction(1),
    "ms": Fraction(1, 1000),
}
# A number has at most nine digits, to prevent huge values. In seconds, that still allows 31 years.
_DURATION = re.compile("".join(rf"(?:([0-9]{{1,9}}(?:\.[0-9]{{1,9}})?){unit})?" for unit in _UNITS))


def parse_duration(text: str) -> float:
    """Convert a duration such as ``500ms``, ``1s``, ``1m30s`` or ``2h`` to seconds.

    The units are w, d, h, m, s and ms, in this order, each at most once.
    """
    match = _DURATION.fullmatch(text)
    if not text or match is None:
        raise unexpected(DURATION, text)
    parts = zip(match.groups(), _UNITS.values(), strict=True)
    return float(sum(Fraction(number) * unit for number, unit in parts if number is not None))


def format_duration(seconds: float) -> str:
    """Format seconds as a text that ``parse_duration`` reads. Whole milliseconds are not rounded."""
    if not 0 <= seconds < 1e9:
        return f"{seconds:g}s"
    rest, text = Fraction(round(seconds * 1000), 1000), ""
    if not math.isclose(float(rest), seconds):
        return f"{seconds:g}s"
    for unit in ("d", "h", "m", "s", "ms"):
        count, rest = divmod(rest, _UNITS[unit])
        text += f"{count}{unit}" if count else ""
    return text or "0s"
