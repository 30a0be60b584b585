"""Gives a new Prometheus the past of a fleet. Rules and panels are slower with more samples.

The samples arrive by remote write, so Prometheus stores them as if it had scraped them.
"""

import re
import struct
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from typing import Any, Final, NamedTuple

from bench.fleet.dashboard import RANGE
from bench.fleet.server import Fleet, targets

_HALF_A_CHUNK: Final = 900
"""In seconds. A query decodes the newest chunk of each series, which on average has 60 of 120 samples."""
_SAMPLE: Final = re.compile(r"^(\w+)(?:\{(.*)\})? (\S+)$", re.MULTILINE)
DAY: Final = 86_400
_BATCH: Final = 1800
"""In seconds. Prometheus refuses samples that are an hour older than its newest one."""
_SERIES_PER_REQUEST: Final = 500
_LONG_RANGE: Final = re.compile(r"([\w:]+)(?:\{[^}]*\})?\)?\[\d+[hd]")


def read_for_hours(rules: Iterable[str]) -> set[str]:
    """Return the metrics that rule files read over an hour or more."""
    return {name for text in rules for name in _LONG_RANGE.findall(text)}


def write_requests(
    fleet: Fleet, size: int, scrape: int, aged: set[str], shown: int = RANGE, *, past: int = DAY
) -> Iterator[bytes]:
    """Yield remote write requests with a constant sample of each series every ``scrape`` seconds.

    The metrics in ``aged`` get ``past`` seconds. The others get ``shown``, the time range of the dashboard.
    """
    now, series = int(time.time()), list(_series(fleet, size))
    recent = now - shown - _HALF_A_CHUNK
    long_lived = [each for each in series if each.name in aged]
    for first, last, written in ((now - past, recent, long_lived), (recent, now, series)):
        for start in range(first, last, _BATCH):
            yield from _requests(written, range(start, min(start + _BATCH, last), scrape))


def result_requests(name: str, result: Sequence[Mapping[str, Any]], times: Sequence[int]) -> Iterator[bytes]:
    """Yield remote write requests that store the result of a query as the metric ``name``, at these times."""
    labels = ([pair for pair in each["metric"].items() if pair[0] != "__name__"] for each in result)
    values = (each["value"][1] for each in result)
    return _requests([_Series.of(name, *each) for each in zip(labels, values, strict=True)], times)


class _Series(NamedTuple):
    name: str
    encoded_labels: bytes
    value: str

    @classmethod
    def of(cls, name: str, labels: Iterable[tuple[str, str]], value: object) -> _Series:
        return cls(name, b"".join(map(_label, sorted([("__name__", name), *labels]))), str(value))


def _series(fleet: Fleet, size: int) -> Iterator[_Series]:
    for cluster, instance, path in targets(size):
        target = [("cluster", cluster), ("instance", instance), ("job", "raft")]
        for name, pairs, value in _SAMPLE.findall(f"up 1\n{fleet.text(path)}"):
            yield _Series.of(name, [*target, *re.findall(r'(\w+)="([^"]+)"', pairs)], value)


def _requests(series: Sequence[_Series], times: Sequence[int]) -> Iterator[bytes]:
    """Yield requests with samples at these Unix times."""

    @cache
    def samples(value: str) -> bytes:
        number = b"\x09" + struct.pack("<d", float(value))
        return b"".join(_field(2, number + b"\x10" + _varint(1000 * at)) for at in times)

    for start in range(0, len(series), _SERIES_PER_REQUEST):
        batch = series[start : start + _SERIES_PER_REQUEST]
        yield _snappy(b"".join(_field(1, each.encoded_labels + samples(each.value)) for each in batch))


@cache
def _label(pair: tuple[str, str]) -> bytes:
    return _field(1, _field(1, pair[0].encode()) + _field(2, pair[1].encode()))


def _field(number: int, content: bytes) -> bytes:
    """Return a field of Protocol Buffers that has a length."""
    return bytes([number << 3 | 2]) + _varint(len(content)) + content


def _varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + _varint(number >> 7)


def _snappy(content: bytes) -> bytes:
    """Return a Snappy block with one literal. It does not compress."""
    return _varint(len(content)) + b"\xfc" + struct.pack("<I", len(content) - 1) + content
