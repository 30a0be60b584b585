"""Formats durations for the texts of alerts and problems."""

from math import ceil


def in_words(seconds: float) -> str:
    """Return a rough duration, such as ``5 hours``, in the largest unit of which it has at least two."""
    for unit, length in (("days", 86_400), ("hours", 3_600), ("minutes", 60)):
        if seconds >= 2 * length:
            return f"{seconds / length:.0f} {unit}"
    return "a minute"


def rounded_up(seconds: float) -> str:
    """Return an estimate that is rounded up, such as ``about 4 minutes``."""
    if seconds < 60:
        return "less than a minute"
    if seconds < 180:
        return f"about {10 * ceil(seconds / 10)} seconds"
    minutes = ceil(seconds / 60)
    return f"about {minutes} minutes" if minutes < 180 else f"about {ceil(minutes / 6) / 10:g} hours"


def exactly(seconds: float) -> str:
    """Return a duration that was measured, such as ``2 min 33 s``."""
    minutes, rest = divmod(ceil(seconds), 60)
    if minutes >= 60:
        return f"{minutes // 60} h {minutes % 60} min"
    return f"{minutes} min {rest} s" if minutes else f"{rest} s"


def expiry(seconds_left: float) -> str:
    """Return ``expires in 5 hours`` or ``has expired``, to end a sentence about a token or a certificate."""
    return f"expires in {in_words(seconds_left)}" if seconds_left > 0 else "has expired"


def briefly(seconds: float) -> str:
    """Return a latency with two significant digits, such as ``8 ms``, ``340 ms`` or ``1.6 s``."""
    rounded = float(f"{seconds:.2g}")
    return f"{rounded:g} s" if rounded >= 1 else f"{max(rounded * 1000, 1):.0f} ms"
