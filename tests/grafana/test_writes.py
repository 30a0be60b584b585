"""The panels and the documented queries about writes, for outages that begin at any time between scrapes.

The sidecars export what those of a real Vault did in the same faults.
"""

import math
from itertools import product
from typing import NamedTuple

import pytest

from generators.reference.metrics import QUERIES
from lab.programs import find
from tests.grafana.promtool import evaluate
from tests.grafana.queries import load, queries

pytestmark = pytest.mark.lab  # they need promtool

NODES = ("n1", "n2", "n3")
BEGIN, END = 180, 600
"""The second at which the fault begins, and that of the last sample."""
RANGE = 480
DETECTED = 7
"""Seconds after which a sidecar detects the fault. It then adds them to its counter."""
RETURN = 105
"""Seconds after which the hosts have power again. Their servers are then sealed."""
COUNTER = "raft_cluster_writes_blocked_seconds_total"


class Scrape(NamedTuple):
    """What a sidecar exports. By default, the cluster is healthy."""

    blocked: float = 0
    writes: float | str = 1
    witness: int = 4
    isolated: int = 0


def alone(second):
    return Scrape(second, "NaN", witness=1, isolated=1)


def outage(second, duration):
    if second < DETECTED:
        return Scrape()
    return Scrape(min(second, duration), writes=int(second >= duration))


# Each fault returns the scrape of a node at a second after its start, or None if the host is off.


def failover(node, second):
    if node == "n2" and second >= 0:
        return None if second < 40 else Scrape()
    return outage(second, 30)


def disk_hang(_node, second):
    return outage(second, 100)


def power_failure(node, second):
    if node != "n2" and 0 <= second < RETURN:
        return None
    if DETECTED <= second < RETURN:
        return alone(second)
    scrape = outage(second, 152)
    if RETURN <= second < RETURN + 20:  # the sidecars confirm the lost quorum
        scrape = scrape._replace(writes="NaN", witness=4 if node == "n2" else 2)
    return scrape._replace(blocked=max(scrape.blocked - RETURN, 0)) if node != "n2" else scrape


def cut_off(node, second):
    if node != "n1" or second < DETECTED:
        return Scrape()
    return alone(second) if second < 100 else Scrape(100)


def two_hangs(_node, second):
    first, last = outage(second, 40), outage(second - 150, 60)
    return Scrape(first.blocked + last.blocked, min(first.writes, last.writes))


def endless_hang(_node, second):
    return outage(second, math.inf)


def all_off_in_a_hang(_node, second):
    return outage(second, math.inf) if second < 60 else None


def series(fault, *, interval=15, phases=3, probe=range(END + 1)):
    """Return a cluster for each combination of scrape phases. ``probe`` has the seconds at which it is on."""
    clusters = []
    for offsets in product(range(0, interval, max(interval // phases, 1)), repeat=len(NODES)):
        found = {}
        for node, offset in zip(NODES, offsets, strict=True):
            labels = f'{{cluster="{"-".join(map(str, offsets))}", job="raft", instance="{node}"}}'
            for second in range(offset, END + 1, interval):
                scrape = fault(node, second - BEGIN)
                for metric, value in {
                    COUNTER: scrape and second in probe and str(scrape.blocked),
                    "raft_cluster_writes_possible": scrape and str(scrape.writes),
                    "raft_cluster_witness": scrape and str(scrape.witness),
                    "raft_node_isolated": scrape and str(scrape.isolated),
                    "raft_up": scrape and "1",
                }.items():
                    found.setdefault(metric + labels, ["_"] * (END + 1))[second] = value or "stale"
        clusters.append({name: " ".join(values) for name, values in found.items()})
    return clusters


def panel(title, dashboard="raft-cluster", ref="A", *, rate_interval="1m", seconds=RANGE):
    found = queries(load(dashboard), range=f"{seconds}s", rate_interval=rate_interval)
    (query,) = (each.expr for each in found if (each.panel, each.ref) == (title, ref))
    return query


def documented(beginning):
    (query,) = (query for meaning, query in QUERIES.items() if meaning.startswith(beginning))
    return query


@pytest.fixture
def ask(tmp_path):
    """Return the value of each series of a query. By default, it runs between two steps of a subquery."""
    tool = find("promtool")

    def values(query, samples, at=END - 2):
        return [each.value for each in evaluate(tool, tmp_path, query, *samples, interval="1s", at=f"{at}s")]

    return values


def about(seconds):
    """Match each of the 27 clusters within 10 s or a tenth."""
    return pytest.approx([seconds] * 27, abs=10, rel=0.1)


OUTAGES = [(failover, 30), (disk_hang, 100), (power_failure, 152)]


@pytest.mark.parametrize(("fault", "seconds"), OUTAGES)
@pytest.mark.parametrize("rate_interval", ["1m", "5m"], ids=["an hour", "a month"])
def test_the_probe_measures_the_blocked_time(ask, fault, seconds, rate_interval):
    assert ask(panel("Time blocked", rate_interval=rate_interval), series(fault)) == about(seconds)


@pytest.mark.parametrize(("fault", "seconds"), OUTAGES)
def test_the_fleet_measures_the_blocked_time(ask, fault, seconds):
    assert ask(panel("Availability of each cluster", "raft-fleet", "C"), series(fault)) == about(seconds)


def test_the_blocked_time_is_right_with_one_scrape_a_minute(ask):
    assert ask(panel("Time blocked", rate_interval="4m"), series(disk_hang, interval=60)) == about(100)


def test_the_probe_leaves_no_unknown_time_when_hosts_return_sealed(ask):
    samples = series(power_failure)
    assert [RANGE * (1 - each) for each in ask(panel("Availability"), samples)] == about(152)
    assert set(ask(panel("Time unknown"), samples)) == {0}


@pytest.mark.parametrize("probe", [range(END + 1), ()], ids=["probe", "no probe"])
@pytest.mark.parametrize(
    ("fault", "count"),
    [
        *((fault, 1) for fault in (failover, disk_hang, power_failure, endless_hang, all_off_in_a_hang)),
        (two_hangs, 2),
        (cut_off, 0),
    ],
)
def test_each_outage_counts_once(ask, fault, count, probe):
    assert ask(panel("Outages"), series(fault, probe=probe)) == [count] * 27


@pytest.mark.parametrize(("fault", "at", "count"), [(endless_hang, 400, 1), (two_hangs, 370, 2)])
def test_outages_at_both_ends_of_the_time_range_count(ask, fault, at, count):
    assert ask(panel("Outages", seconds=160), series(fault), at) == [count] * 27


def test_a_sidecar_that_is_cut_off_adds_no_blocked_time(ask):
    assert ask(panel("Time blocked"), series(cut_off)) == [0] * 27


def test_the_last_rate_of_a_stopped_sidecar_does_not_count(ask):
    assert max(ask(panel("Time blocked", rate_interval="5m"), series(all_off_in_a_hang))) <= 70


@pytest.mark.parametrize("probe", [range(300, END + 1), range(300)], ids=["turned on", "turned off"])
def test_the_health_checks_fill_the_time_without_the_probe(ask, probe):
    samples = series(two_hangs, probe=probe)
    assert ask(panel("Outages"), samples) == [2] * 27
    assert min(ask(panel("Time blocked"), samples)) > 70
    assert set(ask(panel("Time unknown"), samples)) == {0}


def test_the_time_in_which_most_hosts_are_off_is_blocked_without_the_probe(ask):
    assert min(ask(panel("Time blocked"), series(power_failure, probe=()))) >= RETURN


def test_the_blocked_time_is_right_in_a_database_that_does_not_store_nan(ask):
    clusters = series(power_failure)
    samples = [{name: values.replace("NaN", "_") for name, values in each.items()} for each in clusters]
    assert ask(panel("Time blocked"), samples) == about(152)


def test_the_timeline_shows_an_outage_that_only_the_probe_finds(ask):
    samples = series(lambda _, second: outage(second, 8)._replace(writes=1), phases=1)
    shown = [ask(panel("Writes over time"), samples, at) for at in (BEGIN, BEGIN + 20, BEGIN + 60)]
    assert shown == [[1], [0], [1]]


@pytest.mark.parametrize("probe", [range(END + 1), ()], ids=["probe", "no probe"])
def test_the_documented_query_holds_from_the_power_failure_until_the_unsealing(ask, probe):
    samples, query = series(power_failure, probe=probe), documented("Writes are blocked")
    assert ask(f"count_over_time(({query})[125s:5s])", samples, BEGIN + 151) == [25] * 27
    assert ask(query, samples, BEGIN) == ask(query, samples, BEGIN + 175) == []


@pytest.mark.parametrize(("fault", "clusters"), [(disk_hang, 27), (cut_off, 0)])
def test_the_documented_query_finds_an_outage_but_no_node_that_is_cut_off(ask, fault, clusters):
    query = documented("Writes are blocked")
    assert len(ask(f"count_over_time(({query})[{RANGE}s:5s])", series(fault, probe=()))) == clusters


@pytest.mark.parametrize(("fault", "seconds"), [*OUTAGES, (cut_off, 0)])
def test_the_documented_availability_is_that_of_the_probe(ask, fault, seconds):
    query = documented("The availability").replace("30d", f"{RANGE}s")
    assert [RANGE * (1 - each) for each in ask(query, series(fault))] == about(seconds)


TARGET = {'raft_up{cluster="a", job="raft", instance="n1"}': "1x120"}


def latencies(seconds, writes):
    name = 'raft_write_probe_duration_seconds_{}{{cluster="a", job="raft", instance="n1"}}'
    return TARGET | {name.format("sum"): seconds, name.format("count"): writes}


@pytest.mark.parametrize(
    "query", [documented("The mean write latency"), panel("Write latency")], ids=["documented", "panel"]
)
def test_the_write_latency_is_the_mean_and_needs_only_the_probe(ask, query):
    assert ask(query, [latencies("0+9.2x120", "0+2x120")], 120) == [pytest.approx(4.6)]
    assert ask(query, [latencies("9x120", "2x120")], 120) == []  # no write has worked
    assert ask(query, [TARGET], 120) == []  # the panel shows its hint
