"""Gives a new Prometheus the past of a fleet. Rules and panels are slower with more samples.

The samples arrive by remote write, so they are in memory, as in a Prometheus that has scraped them.
"""

from __future__ import annotations

import re
import struct
import time
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import pairwise
from typing import Final

from bench.fleet.dashboard import RANGE
from bench.fleet.server import Fleet, targets

_HALF_A_CHUNK: Final = 900
"""In seconds. A query decodes the newest chunk of each series, which on average has 60 of 120 samples."""
_SAMPLE: Final = re.compile(r"^(\w+)(?:\{(.*)\})? (\S+)$", re.MULTILINE)


def write_requests(fleet: Fleet, size: int, scrape: int, shown: int = RANGE) -> Iterator[bytes]:
    """Yield remote write requests with a constant sample of each series every ``scrape`` seconds.

    ``shown`` is the time range of the dashboard in seconds.
    """
    now, history = int(time.time()), shown + _HALF_A_CHUNK
    # Prometheus refuses samples that are an hour older than its newest one.
    for start, end in pairwise((now - history, now - history // 2, now)):
        yield from _requests(fleet, size, range(start, end, scrape))


def _requests(fleet: Fleet, size: int, times: Sequence[int]) -> Iterator[bytes]:
    """Yield a request for each sidecar, with samples at these Unix times."""

    @cache
    def samples(value: str) -> bytes:
        number = b"\x09" + struct.pack("<d", float(value))
        return b"".join(_field(2, number + b"\x10" + _varint(1000 * at)) for at in times)

    for cluster, instance, path in targets(size):
        target = [("cluster", cluster), ("instance", instance), ("job", "raft")]
        request = []
        for name, pairs, value in _SAMPLE.findall(f"up 1\n{fleet.text(path)}"):
            labels = sorted([("__name__", name), *target, *re.findall(r'(\w+)="([^"]+)"', pairs)])
            request.append(_field(1, b"".join(map(_label, labels)) + samples(value)))
        yield _snappy(b"".join(request))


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
