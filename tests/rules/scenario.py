"""Unit tests for promtool: the series of simulated clusters, and the expected alerts."""

import json
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

RULES = Path(__file__).parents[2] / "rules"
ORDER = [
    "raft.older_warnings",
    "raft.older",
    "raft.rules",
    "raft.prometheus",
    "raft.leaders",
    "raft.members",
    "raft.targets",
    "raft.former_members",
    "raft.health",
    "raft.nodes",
]
OTHER_ORDER = [
    "raft.older_warnings",
    "raft.older",
    "raft.members",
    "raft.targets",
    "raft.former_members",
    "raft.leaders",
    "raft.prometheus",
    "raft.rules",
    "raft.health",
    "raft.nodes",
]
"""Prometheus evaluates each group on its own, so any group can be the first that sees a scrape."""


class Scenario:
    """Clusters that Prometheus scrapes every ``step`` seconds, and the expected alerts."""

    def __init__(self, seconds=600, step=5, target=None):
        """``target`` has labels that Prometheus adds to each series. A value can contain ``{node}``."""
        self.target = target or {}
        self.external = {}
        self.rules = [RULES / name for name in ("raft.rules.yml", "raft.alerts.yml")]
        self._step = step
        self._times = range(0, seconds + 1, step)
        self._series = {}
        self._expected = []
        self._queries = []

    def cluster(self, name="orders", size=3, names="", ids="n", port=19641, **labels):
        """Add a healthy cluster. Members begin with ``names`` and ``ids``, its targets have ``labels``."""
        return Cluster(
            self,
            {"cluster": name, "instance": f"{{node}}:{port}", **labels},
            [f"{ids}{number + 1}" for number in range(size)],
            names,
        )

    def add(self, metric, labels, values, outages):
        """Add a series, or replace its values. Samples in the ``outages`` are missing.

        ``values`` is a constant, or has the changes by their time in seconds. None ends the series.
        """
        shown = ",".join(f"{name}={json.dumps(value)}" for name, value in sorted(labels.items()) if value)
        self._series[f"{metric}{{{shown}}}"] = " ".join(self._written(values, outages))

    def firing(self, at, *names):
        """Expect that exactly the alerts with these names fire."""
        found = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in names]
        query = 'group by (alertname) (ALERTS{alertstate="firing"})'
        self._queries.append({"eval_time": f"{at}s", "expr": query, "exp_samples": found})

    def fires(self, at, name, *alerts):
        """Expect exactly these alerts of one name, ``at`` seconds after the start."""
        self._expected.append({"eval_time": f"{at}s", "alertname": name, "exp_alerts": list(alerts)})

    def run(self, promtool, home, order=ORDER):
        """Run the test."""
        document = {
            "rule_files": list(map(str, self.rules)),
            "evaluation_interval": f"{self._step}s",
            "group_eval_order": order,
            "tests": [
                {
                    "interval": f"{self._step}s",
                    "external_labels": self.external,
                    "input_series": [
                        {"series": series, "values": values} for series, values in self._series.items()
                    ],
                    "alert_rule_test": self._expected,
                    "promql_expr_test": self._queries,
                }
            ],
        }
        path = home / "scenario.yml"
        path.write_text(json.dumps(document))
        command = [promtool, "test", "rules", str(path)]
        result = subprocess.run(command, capture_output=True, text=True, check=False, cwd=home)
        assert result.returncode == 0, result.stdout + result.stderr

    def _written(self, values, outages):
        changes = values if isinstance(values, Mapping) else {0: values}
        value, exists = None, False
        for time in self._times:
            value = next((changes[at] for at in sorted(changes, reverse=True) if at <= time), None)
            missing = value is None or any(time in outage for outage in outages)
            yield ("stale" if exists else "_") if missing else f"{value:g}"
            exists = not missing


class Cluster:
    """A cluster whose members n1, n2, ... have a sidecar each."""

    def __init__(self, scenario, labels, nodes, names):
        self.nodes = nodes
        self._scenario = scenario
        self._labels = labels
        self._names = names
        self._series = []
        self._outages = {node: [] for node in self.nodes}
        self._removed = {}
        self._added = {}
        for node in self.nodes:
            self.set(node, "up", 1)
            self.set(node, "raft_node_info", 1, id=node)
            self.set(node, "raft_node_isolated", 0)
            self.set(node, "raft_node_in_configuration", 1)
            self.set(node, "raft_cluster_quorum", len(nodes) // 2 + 1)
            self.set(node, "raft_cluster_members", len(nodes), suffrage="voter")
            for peer in self.nodes:
                member = f"{names}{peer}" if names else ""
                self.set(
                    node,
                    "raft_peer_info",
                    1,
                    peer=peer,
                    name=member,
                    address=f"{peer}:7000",
                    suffrage="voter",
                )

    def set(self, node, metric, values, **labels):
        """Set the values of a series of one sidecar."""
        self._series.append((node, metric, labels, values))
        self._add(node, metric, labels, values)

    def vote(self, check, peer="", **votes):
        """Set what the sidecars report for a health check, by node."""
        for node, values in votes.items():
            self.set(node, "raft_cluster_check_active", values, check=check, peer=peer)
            if peer and self._names:
                self.set(node, "raft_peer_name", values, peer=peer, name=f"{self._names}{peer}")

    def override(self, node, peer, start, expires, cleared=None):
        """Let one sidecar ignore a member until the override expires or is cleared."""
        end = cleared or expires
        ended = {end: 0, end + 300: None}
        self.set(node, "raft_peer_override_active", {start: 1} | ended, peer=peer, state="ignore")
        expiry = "raft_peer_override_end_timestamp_seconds"
        self.set(node, expiry, {start: expires} | ended, peer=peer)

    def stop(self, node, outage):
        """Let a sidecar not answer Prometheus for some seconds."""
        self._outages[node].append(outage)
        for each in self._series:
            if each[0] == node:
                self._add(*each)

    def begin(self, node, at):
        """Let the sidecar become a target later."""
        self._added[node] = at
        self.stop(node, range(0))

    def end(self, node, at):
        """Remove the sidecar from the targets of Prometheus."""
        self._removed[node] = at
        self.stop(node, range(at, sys.maxsize))

    def _add(self, node, metric, labels, values):
        outages = self._outages[node]
        if metric == "up":
            values = {0: 1} | {each.start: 0 for each in outages} | {each.stop: 1 for each in outages}
            outages = [range(self._removed.get(node, sys.maxsize), sys.maxsize)]
        labelled = {"job": "raft"} | self._labels | self._scenario.target
        target = {name: value.format(node=node) for name, value in labelled.items()}
        outages = [*outages, range(self._added.get(node, 0))]
        own = {f"exported_{name}" if name in target else name: value for name, value in labels.items()}
        self._scenario.add(metric, target | own, values, outages)
