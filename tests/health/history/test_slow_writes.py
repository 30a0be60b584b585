"""The present and the usual latency of writes."""

from raft_exporter.health.history.slow_writes import SlowWrites


def measured(*stretches):
    """Play stretches of so many seconds with a latency. Writes are slow from one second on."""
    writes, now = SlowWrites(), 0
    for seconds, latency in stretches:
        for _ in range(seconds):
            now += 1
            writes.update(latency, now, are_slow=latency >= 1)
    return writes


def test_the_usual_latency_needs_twenty_quick_seconds_and_ignores_slow_ones():
    assert measured((18, 0.02), (10, 1.6), (28, 0.02)).usual is None
    writes = measured((20, 0.02), (600, 1.0), (30, 2.0))
    assert (writes.usual, writes.latency) == (0.02, 2.0)


def test_the_usual_latency_is_that_of_the_last_hour():
    assert measured((2400, 0.02), (2000, 0.0)).usual == 0.0


def test_the_latency_of_the_slow_writes_outlasts_them():
    writes = measured((60, 2.0), (32, 0.02))
    assert (writes.latency, writes.has_eased) == (2.0, True)
