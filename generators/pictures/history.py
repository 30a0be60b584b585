"""Reads the course of the incident from Prometheus, for the picture of its timeline."""

from collections.abc import Iterable
from typing import Final

import requests

from generators.pictures.incident import STEP, Event, Incident, Series, alert_rows, notices_of, row
from generators.pictures.play import MARGIN, Moments
from lab.guide import GUIDE
from raft_exporter.demo.receiver import Notification
from raft_exporter.runtime.packaged_files import rules_text

_MEMBERS: Final = ("n1", "n2", "n3")
_OF_N1: Final = 'instance=~".+[.]1:19641"'
"""Selects n1's sidecar, the only one whose server runs all the time."""
_TIMEOUT: Final = 30.0


def incident(prometheus: str, moments: Moments, notifications: Iterable[Notification]) -> Incident:
    """Return the states, alerts and notifications. ``prometheus`` is a URL."""
    since = moments.kill

    def ask(expression: str) -> Series:
        query = {"query": expression, "start": since - MARGIN, "end": moments.end, "step": STEP}
        answer = requests.post(f"{prometheus}/api/v1/query_range", data=query, timeout=_TIMEOUT)
        answer.raise_for_status()
        return [
            (each["metric"], [at for at, _ in each["values"]]) for each in answer.json()["data"]["result"]
        ]

    names = f"topk by (peer) (1, raft_peer_info{{{_OF_N1}}} @ end())"
    states = ask(f"(raft_peer_judged_state{{{_OF_N1}}} == 1) * on (peer) group_left (name) {names}")
    members = [
        row(name, "", [(labels["state"], times) for labels, times in states if labels["name"] == name], since)
        for name in _MEMBERS
    ]
    tolerance = [
        (word, times)
        for word, comparison in (("1", "== 1"), ("none", "== 0"), ("lost", "< 0"))
        for _, times in ask(f"raft_cluster_failure_tolerance{{{_OF_N1}}} {comparison}")
    ]
    return Incident(
        title="n3's server dies, n2 loses power, and both are repaired",
        node="n1",
        scraped=f"{GUIDE.scrape_interval}s",
        start=-MARGIN,
        end=moments.end - since,
        events=(
            Event(0.0, "kill -9 of n3"),
            Event(moments.power_cut - since, "n2 is off"),
            Event(moments.start - since, "repair"),
        ),
        tolerance=row("failure tolerance", "", tolerance, since),
        reports=tuple(members),
        alerts=alert_rows(ask('ALERTS{severity!="info"}'), since, [rules_text()]),
        notices=notices_of([each for each in notifications if each.at >= since], since),
    )
