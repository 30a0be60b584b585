"""Gives the same scrapes to the model of the rules and to promtool."""

import json
from bisect import bisect_right

from lab.delivery.rules import Prometheus
from lab.delivery.setups import removals
from raft_exporter.health.alerts.repair import Repair
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import Severity
from raft_exporter.views.verdict_metrics import ending_labels
from tests.rules.scenario import Scenario

_LABELS = ("check", "peer", "missing", "worsened")


def on_one_grid(scrapes, step):
    """Return the latest scrape of each target every ``step`` seconds, and those seconds. They begin at 0."""
    first, last = min(map(min, scrapes.values())), max(map(max, scrapes.values()))
    times, removed, moved = range(0, last - first, step), removals(scrapes), {}
    for node, seen in scrapes.items():
        real = sorted(seen)
        listed = (at for at in times if real[0] <= first + at < removed[node])
        moved[node] = {at: seen[real[bisect_right(real, first + at) - 1]] for at in listed}
    return moved, times


def as_the_model_expects(scrapes, times):
    """Return a scenario with these scrapes that expects the alerts of the model."""
    scenario, model = Scenario(step=times.step), Prometheus(recording_interval=times.step)
    for node, seen in scrapes.items():
        _add_target(scenario, node, seen, max(seen) + times.step)
    alerts = 'ALERTS{check!="", severity!="info"}'
    for name in _LABELS:  # if the template of a label gives an empty text, ALERTS has the template itself
        alerts = f'label_replace({alerts}, "{name}", "", "{name}", "[{{].*")'
    query = f"group by ({', '.join(_LABELS)}) ({alerts})"
    for now in times:
        for node, seen in scrapes.items():
            if now in seen:
                model.take(node, seen[now], now)
            elif now > max(seen):
                model.remove(node)
        for severity in Severity:
            list(model.evaluate(severity, now))
        scenario.query(now, query, {_selector(each): 1 for each in model.raised if each.ended > now})
    return scenario


def _add_target(scenario, node, seen, removed_at):
    def add(metric, value_of, **labels):
        values = {at: each and value_of(each) for at, each in seen.items()}
        scenario.add(metric, {"instance": node} | labels, values | {removed_at: None})

    scenario.add("up", {"instance": node}, {at: bool(each) for at, each in seen.items()} | {removed_at: None})
    add("raft_cluster_witness", lambda each: each.witness, raft_peer=node)
    for kind in Repair:
        add(
            "raft_cluster_repair",
            lambda each, kind=kind: int(kind) if each.repair >= kind else None,
            raft_repair=kind.name.lower(),
        )
    answers = [*filter(None, seen.values())]
    for peer in {peer for each in answers for peer in each.away}:
        add("raft_cluster_away", lambda each, peer=peer: int(peer in each.away), raft_peer=peer)
    for series in sorted({series for each in answers for series in each.weights}):
        labels = {f"raft_{name}": getattr(series, name) for name in _LABELS}
        labels |= dict(zip(("raft_title", "raft_text", "raft_resolution"), series.texts, strict=True))
        labels |= zip(("raft_subject", "raft_repair"), ending_labels(BY_NAME[series.check]), strict=True)
        add("raft_cluster_alert", lambda each, series=series: each.weights.get(series), **labels)


def _selector(alert):
    values = alert.labels._asdict() | {"check": alert.check.name}
    return "{" + ",".join(f"{name}={json.dumps(values[name])}" for name in _LABELS if values[name]) + "}"
