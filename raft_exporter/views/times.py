"""Durations and local times, as people read them."""

from datetime import UTC, datetime

UNKNOWN = "-"


def duration(seconds: float | None) -> str:
    """Format a duration, for example ``0.31s``, ``12s``, ``3m20s``, ``5h02m`` or ``29d23h``."""
    if seconds is None:
        return UNKNOWN
    if seconds < 10:
        return f"{seconds:.2f}s"
    whole = round(seconds)
    if whole < 60:
        return f"{whole}s"
    if whole < 3600:
        return f"{whole // 60}m{whole % 60:02d}s"
    if whole >= 2 * 86400:
        return f"{whole // 86400}d{whole % 86400 // 3600:02d}h"
    return f"{whole // 3600}h{whole % 3600 // 60:02d}m"


def local_time(at: float) -> str:
    """Format a Unix time as local time with UTC offset, or as a number if it is out of range."""
    when = _local(at)
    return f"{at:g}" if when is None else when.isoformat(" ", "seconds")


def short_time(at: float) -> str:
    """Format a Unix time as local time without year and UTC offset."""
    when = _local(at)
    return f"{at:g}" if when is None else f"{when:%m-%d %H:%M:%S}"


def _local(at: float) -> datetime | None:
    try:
        return datetime.fromtimestamp(at, UTC).astimezone()
    except ValueError, OverflowError, OSError:
        return None
