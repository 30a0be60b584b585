"""Our text of metrics compared with that of prometheus-client."""

import math
from typing import Final

import pytest
from hypothesis import given
from hypothesis import strategies as st
from prometheus_client import CollectorRegistry
from prometheus_client.core import (
    CounterMetricFamily,
    GaugeMetricFamily,
    HistogramMetricFamily,
    InfoMetricFamily,
)
from prometheus_client.exposition import generate_latest
from prometheus_client.metrics_core import Metric as Expected
from prometheus_client.openmetrics.exposition import generate_latest as generate_openmetrics
from prometheus_client.openmetrics.parser import text_string_to_metric_families as parse_openmetrics
from prometheus_client.parser import text_string_to_metric_families as parse
from prometheus_client.registry import Collector

from raft_exporter.cluster.histogram import Histogram
from raft_exporter.views.metrics import Metric, MetricType
from raft_exporter.views.text_format import Buckets, Family, render

HELP: Final = 'A "help" text with \\ and\na new line.'


class Reference(Collector):
    """The same metrics for prometheus-client."""

    def __init__(self, *families: Expected) -> None:
        self._families = families

    def collect(self) -> tuple[Expected, ...]:
        return self._families


def assert_same_text(ours: list[Family], *reference: Expected) -> None:
    """Check that a parser finds the same in both texts, in both formats."""
    registry = CollectorRegistry(auto_describe=False)
    registry.register(Reference(*reference))
    assert list(parse(render(ours))) == list(parse(generate_latest(registry).decode()))
    openmetrics = generate_openmetrics(registry).decode()
    assert list(parse_openmetrics(render(ours, openmetrics=True))) == list(parse_openmetrics(openmetrics))


@given(
    peer=st.text(st.characters(codec="utf-8", exclude_categories=["Cc"]) | st.just("\n")),
    value=st.booleans() | st.integers(0, 2**53) | st.floats(allow_nan=False),
)
def test_gauges_with_all_labels_and_values(peer: str, value: float) -> None:
    expected = GaugeMetricFamily("raft_gauge", HELP, labels=("peer",))
    expected.add_metric((peer,), value)
    assert_same_text(
        [(Metric("raft_gauge", MetricType.GAUGE, HELP, ("peer",)), [((peer,), value)])], expected
    )


@pytest.mark.parametrize("peer", ['"', "\\", "\n", "\\n", '\\"', "n1,n2={}", "50% %s"])
def test_special_characters_are_escaped(peer: str) -> None:
    counter = Metric("raft_events_total", MetricType.COUNTER, HELP, ("peer", "kind"))
    expected = CounterMetricFamily("raft_events", HELP, labels=counter.labels)
    expected.add_metric((peer, "a"), 3)
    info = InfoMetricFamily("raft_node", HELP, {"id": peer})
    assert_same_text(
        [
            (counter, [((peer, "a"), 3)]),
            (Metric("raft_node_info", MetricType.INFO, HELP, ("id",)), [((peer,), 1)]),
        ],
        expected,
        info,
    )


@pytest.mark.parametrize("buckets", [{"0.001": 2, "0.1": 2, "0.5": 3, "2.5": 3}, {}])
def test_histograms(buckets) -> None:
    durations = Histogram()
    for seconds in (0.0004, 0.001, 0.3, 99.0):
        durations.observe(seconds)
    expected = HistogramMetricFamily("raft_seconds", HELP, labels=("peer",))
    bounds = tuple(map(float, buckets))
    expected.add_metric(("n1",), [*buckets.items(), ("+Inf", 4)], durations.total)
    metric = Metric("raft_seconds", MetricType.HISTOGRAM, HELP, ("peer",))
    assert_same_text([(metric, [(("n1",), Buckets(durations, bounds))])], expected)


def test_an_unknown_value_is_nan() -> None:
    text = render([(Metric("raft_term", MetricType.GAUGE, HELP), [((), None)])])
    assert math.isnan(next(iter(parse(text))).samples[0].value)
