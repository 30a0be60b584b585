"""The standard metrics of a Python process, such as its CPU time and memory.

prometheus-client supplies their definitions, and the values that never change. This module reads the other
values itself, because the library's collectors would need a third of the CPU time of a scrape.
"""

import gc
import os
import resource
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from prometheus_client import CollectorRegistry, GCCollector, PlatformCollector, ProcessCollector

from raft_exporter.views.metrics import Metric, MetricType
from raft_exporter.views.text_format import Family, Sample

_CONSTANT: Final = {"process_start_time_seconds", "python_info"}
_PAGE: Final = resource.getpagesize()


def process_metrics() -> Iterator[Family]:
    """Yield each metric family. It has no series if its value can't be read."""
    current = _current()
    for metric, samples in _AT_START:
        yield metric, samples if metric.name in _CONSTANT else current.get(metric.name, ())


def _current() -> dict[str, list[Sample]]:
    generations = [((str(number),), each) for number, each in enumerate(gc.get_stats())]
    found: dict[str, list[Sample]] = {
        "process_cpu_seconds_total": [((), time.process_time())],
        "process_max_fds": [((), resource.getrlimit(resource.RLIMIT_NOFILE)[0])],
        "python_gc_objects_collected_total": [(labels, of["collected"]) for labels, of in generations],
        "python_gc_objects_uncollectable_total": [
            (labels, of["uncollectable"]) for labels, of in generations
        ],
        "python_gc_collections_total": [(labels, of["collections"]) for labels, of in generations],
    }
    with suppress(OSError):  # no /proc, or no free file descriptor
        with open("/proc/self/statm", "rb", buffering=0) as file:
            virtual, resident, *_ = file.read(256).split()
        found["process_virtual_memory_bytes"] = [((), int(virtual) * _PAGE)]
        found["process_resident_memory_bytes"] = [((), int(resident) * _PAGE)]
        found["process_open_fds"] = [((), len(os.listdir("/proc/self/fd")))]
    return found


def _of_the_library() -> Iterator[Family]:
    registry = CollectorRegistry(auto_describe=False)
    for collector in (ProcessCollector, PlatformCollector, GCCollector):
        collector(registry=registry)
    for family in registry.collect():
        first = family.samples[0]
        metric = Metric(first.name, MetricType(family.type), family.documentation, tuple(first.labels))
        yield metric, [(tuple(each.labels.values()), each.value) for each in family.samples]


_AT_START: Final = list(_of_the_library())
