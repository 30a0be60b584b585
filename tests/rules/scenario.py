"""Unit tests for promtool: the series of simulated clusters, and the expected alerts."""

import json
import subprocess
import sys
from collections.abc import Mapping

import yaml

from lab.monitoring import ADDED_LABEL, with_added_label
from raft_exporter.health.alerts.repair import Repair
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import Subject
from raft_exporter.runtime.packaged_files import rules_text
from raft_exporter.views.verdict_metrics import ending_labels

WITHOUT_DETAILS = "Run raft-exporter health on a host of the cluster."


class Scenario:
    """Clusters that Prometheus scrapes and evaluates every ``step`` seconds, and the expected alerts."""

    def __init__(self, step=5, adds_label=False):
        self.target, self.external = {}, {}
        """The labels that Prometheus adds to each series, and to each alert. A value can contain {node}."""
        self.step, self._adds_label = step, adds_label
        self.rules = [rules_text()]
        self.marks_stale = True
        """An agent that dies with its host writes no staleness markers."""
        self._series, self._expected, self._queries = {}, [], []
        self._end = 0

    def cluster(self, name="orders", size=3, names="", ids="n", port=19641, **labels):
        """Add a healthy cluster. Members begin with ``names`` and ``ids``, its targets have ``labels``."""
        nodes = [f"{ids}{number + 1}" for number in range(size)]
        return Cluster(self, {"cluster": name, "instance": f"{{node}}:{port}", **labels}, nodes, names)

    def add(self, metric, labels, values, outages=()):
        """Add a series, or replace its values. Samples in the ``outages`` are missing.

        ``values`` is a constant, or has the changes by their time in seconds. None ends the series.
        """
        shown = ",".join(f"{name}={json.dumps(value)}" for name, value in sorted(labels.items()) if value)
        self._series[f"{metric}{{{shown}}}"] = values, outages

    def firing(self, at, *names):
        """Expect that exactly the alerts with these names fire."""
        found = {f'{{alertname="{name}"}}': 1 for name in names}
        self.query(at, 'group by (alertname) (ALERTS{alertstate="firing"})', found)

    def query(self, at, expression, values):
        """Expect the values of a query, by their labels."""
        samples = [{"labels": labels, "value": value} for labels, value in values.items()]
        self._queries.append({"eval_time": f"{at}s", "expr": expression, "exp_samples": samples})
        self._end = max(self._end, at)

    def fires(self, at, name, *alerts):
        """Expect exactly these alerts of one name, ``at`` seconds after the start."""
        added = ADDED_LABEL if self._adds_label else {}
        expected = [each | {"exp_labels": each["exp_labels"] | added} for each in alerts]
        self._expected.append({"eval_time": f"{at}s", "alertname": name, "exp_alerts": expected})
        self._end = max(self._end, at)

    def ignore_links(self):
        """Do not compare the links. Of several equal sidecars, the rules can take any."""
        documents = list(map(yaml.safe_load, self.rules))
        rules = (rule for each in documents for group in each["groups"] for rule in group["rules"])
        rules = (rule for rule in rules if "alert" in rule)
        expected = (alert["exp_annotations"] for each in self._expected for alert in each["exp_alerts"])
        for annotations in (*(rule["annotations"] for rule in rules), *expected):
            annotations |= {"runbook_url": "", "dashboard_url": ""}
        self.rules = list(map(yaml.safe_dump, documents))
        return self

    def run(self, promtool, home):
        """Run the test."""
        files = [home / f"rules{number}.yml" for number, _ in enumerate(self.rules)]
        for file, text in zip(files, self.rules, strict=True):
            file.write_text(with_added_label(text) if self._adds_label else text)
        groups = [each["name"] for text in self.rules for each in yaml.safe_load(text)["groups"]]
        series = [
            {"series": name, "values": " ".join(self._written(*each))} for name, each in self._series.items()
        ]
        test = {
            "interval": f"{self.step}s",
            "external_labels": self.external,
            "input_series": series,
            "alert_rule_test": self._expected,
            "promql_expr_test": self._queries,
        }
        document = {
            "rule_files": list(map(str, files)),
            "evaluation_interval": f"{self.step}s",
            "group_eval_order": groups,
            "tests": [test],
        }
        path = home / "scenario.yml"
        path.write_text(json.dumps(document))
        command = [promtool, "test", "rules", str(path)]
        result = subprocess.run(command, capture_output=True, text=True, check=False, cwd=home)
        assert result.returncode == 0, result.stdout + result.stderr

    def _written(self, values, outages):
        changes = values if isinstance(values, Mapping) else {0: values}
        value, exists = None, False
        for time in range(0, self._end + 1, self.step):
            value = next((changes[at] for at in sorted(changes, reverse=True) if at <= time), None)
            missing = value is None or any(time in outage for outage in outages)
            yield ("stale" if exists and self.marks_stale else "_") if missing else f"{value:g}"
            exists = not missing


def scaled(values, change):
    """Return the values of a series after a function."""
    changes = values if isinstance(values, Mapping) else {0: values}
    return {at: None if value is None else change(value) for at, value in changes.items()}


class Cluster:
    """A cluster whose members n1, n2, ... have a sidecar each."""

    def __init__(self, scenario, labels, nodes, names):
        self.nodes = nodes
        self._scenario, self._labels, self._names = scenario, labels, names
        self._series = []
        self._outages = {node: [] for node in self.nodes}
        self._removed, self._added = {}, {}
        for node in self.nodes:
            self.set(node, "up", 1)
            self.size(node, len(nodes))
            self.sight(node, Witness.MOST_REPORTS)
            for peer in self.nodes:
                self.member(node, peer, 1)

    def set(self, node, metric, values, **labels):
        """Set the values of a series of one sidecar."""
        if metric == "raft_cluster_alert":
            labels |= zip(
                ("raft_subject", "raft_repair"), ending_labels(BY_NAME[labels["raft_check"]]), strict=True
            )
        self._series.append((node, metric, labels, values))
        self._add(node, metric, labels, values)

    def size(self, node, values):
        """Set the number of members that a sidecar knows."""
        self.set(node, "raft_cluster_share", scaled(values, lambda size: 1 / size))

    def sight(self, node, values):
        """Set how much a sidecar knows."""
        self._set_about(node, "raft_cluster_witness", scaled(values, int), node)

    def member(self, node, peer, values):
        """Let a sidecar list a member."""
        self._set_about(node, "raft_cluster_peer", values, peer)

    def lead(self, node, terms):
        """Let a node lead. With the term 0, it does not."""
        self._set_about(node, "raft_cluster_leader_term", terms, node)

    def away(self, peer, start, end=sys.maxsize):
        """Let the other sidecars report that the server of a member is away."""
        for node in set(self.nodes) - {peer}:
            self.member(node, peer, {0: 1, start: -1, end: 1})
            self.set(node, "raft_cluster_away", {start: 1, end: 0}, raft_peer=peer)

    def repair(self, node, values):
        """Let a sidecar have seen a repair. Each one includes the lower ones."""
        for each in Repair:
            exported = scaled(values, lambda value, each=each: int(each) if value >= each else None)
            self.set(node, "raft_cluster_repair", exported, raft_repair=each.name.lower())

    def report(self, check, peer="", weight=4.3, **sidecars):
        """Let sidecars have a problem while their value is 1. The first one has the best text."""
        for number, (node, values) in enumerate(sidecars.items()):
            texts = {"raft_text": "Other." if number else "Text.", "raft_step": "Step.", "raft_more": "More."}
            texts["raft_title"] = "Title."
            weights = scaled(values, (weight - bool(number) / 10).__mul__)
            self._set_about(node, "raft_cluster_alert", weights, peer, raft_check=check, **texts)

    def isolate(self, node, start, end=sys.maxsize):
        """Let a sidecar be alone, and suspect that the quorum is lost."""
        self.sight(node, {0: Witness.MOST_REPORTS, start: Witness.ALONE, end: Witness.MOST_REPORTS})
        for peer in self.nodes:
            self.member(node, peer, {0: 1, start: -1, end: 1})
        self.report("node_isolated", node, **{node: {start: 1, end: 0}})
        self.report("quorum_lost", weight=1.3, **{node: {start: 1, end: 0}})

    def override(self, node, peer, start, expires):
        """Let one sidecar ignore a member until the override expires."""
        for other in self.nodes:
            self.member(other, peer, {0: 1, start: None if other == node else 0, expires: 1})
        self._set_about(node, "raft_cluster_peer", {start: 0, expires: None}, peer, raft_override="ignore")

    def stop(self, node, outage):
        """Let a sidecar not answer Prometheus for some seconds."""
        self._outages[node].append(outage)
        for each in self._series:
            if each[0] == node:
                self._add(*each)

    def add_dead_target(self, name):
        """Add a target that never answers."""
        self._outages[name] = [range(sys.maxsize)]
        self.set(name, "up", 0)

    def begin(self, node, at):
        """Let the sidecar become a target later."""
        self._added[node] = at
        self.stop(node, range(0))

    def end(self, node, at):
        """Remove the sidecar from the targets of Prometheus."""
        self._removed[node] = at
        self.stop(node, range(at, sys.maxsize))

    def alert(self, check, peer="", *, text="", place="orders", **more):
        """Return the expected alert of a check that :meth:`report` has set."""
        check, name = BY_NAME[check], peer and f"{self._names}{peer}"
        usual = check.headline.format(member=name or "a node" * (check.subject is Subject.NODE))
        summary = usual if text == WITHOUT_DETAILS else "Title."
        labels = {"check": check.name, "severity": check.severity.value, "peer": peer, "name": name} | more
        return other(check.alert, summary, text or "Text. Step. More.", place=place, **labels)

    def _set_about(self, node, metric, values, peer, **labels):
        url = f"http://{self._labels['instance'].format(node=node)}"
        labels |= {"raft_peer": peer, "raft_member": peer and f"{self._names}{peer}", "raft_url": url}
        self.set(node, metric, values, **labels)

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


def other(alert, summary, description, *, via="n1", place="orders", **labels):
    """Return an expected alert. Its links lead to the sidecar of the node ``via``."""
    shown = {"cluster": "orders", "severity": "warning", **labels}
    is_of_check = alert in {check.alert for check in BY_NAME.values()}
    return {
        "exp_labels": {name: value for name, value in shown.items() if value},
        "exp_annotations": {
            "summary": f"{place}: {summary}",
            "description": description,
            **({"resolution": ""} if is_of_check else {}),
            "runbook_url": via and f"http://{via}:19641/page/runbook.html#{alert.lower()}",
            "dashboard_url": via and f"http://{via}:19641/",
        },
    }


def sidecar_down(node, name="", **more):
    """Return the expected RaftExporterDown."""
    summary = f"Prometheus can't scrape the sidecar on {name or node}."
    labels = {"peer": node, "instance": f"{node}:19641", "job": "raft"} | more
    expired = "With TLS, run sudo raft-exporter doctor there: its certificate may have expired."
    step = f"Check that it is running at {node}:19641. In Kubernetes, run kubectl describe pod. {expired}"
    return other("RaftExporterDown", summary, step, **labels)
