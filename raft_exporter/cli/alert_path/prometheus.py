"""Queries Prometheus for ``test-alert``: the test alert, the loaded rules, and the scraped sidecars."""

import re
from typing import Final
from urllib.parse import urlsplit

from msgspec import Struct

from raft_exporter.cli.alert_path.fit import LoadedRules
from raft_exporter.cli.alert_path.scraping import Target
from raft_exporter.cli.alert_path.server import HttpServer
from raft_exporter.health.checks.node import TEST_ALERT

_ALERTS: Final = f'ALERTS{{alertname="{TEST_ALERT.alert}"}}'
# If the target has its own label ``check``, Prometheus renames the sidecar's label to ``exported_check``.
_RAISED: Final = " or ".join(
    f'raft_health_check{{{label}="{TEST_ALERT.name}"}} == 1' for label in ("check", "exported_check")
)
_GROUPING: Final = re.compile(r"\bby ?\(([\w, ]+?)(?:, raft_peer)?\)")
"""Matches the first ``by (...)`` in the test alert's rule. Its labels distinguish the clusters."""
_LOOPBACK: Final = re.compile(r"\A(https?://)(?:localhost|127\.[0-9.]+|\[::1\])(?=[:/]|\Z)")


class _Answer[T](Struct):
    data: T


class _Series(Struct):
    metric: dict[str, str]


class _Vector(Struct):
    result: list[_Series]


class _Rule(Struct):
    name: str
    query: str = ""
    labels: dict[str, str] | None = None


class _Group(Struct):
    rules: list[_Rule]


class _Groups(Struct):
    groups: list[_Group]


class _Alertmanager(Struct):
    url: str


class _Alertmanagers(Struct, rename="camel"):
    active_alertmanagers: list[_Alertmanager]


class Prometheus(HttpServer):
    """The Prometheus that evaluates the rules."""

    def has_earlier_test(self) -> bool:
        """Return whether Prometheus still has a test alert, or a sidecar's series that raises one.

        A test in any cluster counts.
        """
        return bool(self._series(_ALERTS)) or self.has_scraped()

    def has_scraped(self) -> bool:
        """Return whether Prometheus has scraped a sidecar that raises the test alert."""
        return bool(self._series(_RAISED))

    def fires(self) -> bool:
        """Return whether the test alert fires."""
        return any(each.get("alertstate") == "firing" for each in self._series(_ALERTS))

    def why_not_firing(self) -> str:
        """Return why the rule of the test alert does not fire, and what to do next."""
        if TEST_ALERT.alert in self._queries():
            return f"the rule does not fire. See {self.url}/rules"
        return (
            "the rules are missing in Prometheus. Load the file that 'raft-exporter rules' writes, "
            "and check that the user of Prometheus can read the file and its folder"
        )

    def alertmanagers(self) -> list[str]:
        """Return the base URLs of the Alertmanagers to which Prometheus sends its alerts."""
        active = self.json("/api/v1/alertmanagers", _Answer[_Alertmanagers]).data.active_alertmanagers
        urls = [re.sub(r"/api/v\d+/alerts$", "", each.url) for each in active]
        if _LOOPBACK.match(self.url):
            return urls
        # A loopback address in these URLs means the host of Prometheus, so replace it with that host.
        host = urlsplit(self.url).hostname or ""
        host = f"[{host}]" if ":" in host else host
        return [_LOOPBACK.sub(lambda url: url[1] + host, each) for each in urls]

    def targets(self) -> list[Target]:
        """Return the sidecars that answered their last scrape."""
        names = _identity(self._queries())

        def place(labels: dict[str, str]) -> tuple[str, str, dict[str, str]]:
            cluster = {name: labels[name] for name in names & labels.keys()}
            return labels.get("job", ""), labels.get("instance", ""), cluster

        raised = [place(each) for each in self._series(_RAISED)]
        outside = [place(each) for each in self._series("raft_node_in_configuration == 0")]
        return [
            Target(
                *place(each),
                node=each.get("exported_id", each.get("id", "")),
                raised=place(each) in raised,
                is_outside=place(each) in outside,
            )
            for each in self._series("raft_node_info")
        ]

    def loaded_rules(self) -> LoadedRules:
        """Return the alert rules of raft-exporter that Prometheus has loaded."""
        labels = {rule.name: rule.labels or {} for rule in self._rules() if rule.name.startswith("Raft")}
        queries = self._queries()
        return LoadedRules(labels, _identity(queries))

    def _queries(self) -> dict[str, str]:
        return {rule.name: rule.query for rule in self._rules()}

    def _rules(self) -> list[_Rule]:
        groups = self.json("/api/v1/rules", _Answer[_Groups]).data.groups
        return [rule for group in groups for rule in group.rules]

    def _series(self, query: str) -> list[dict[str, str]]:
        return [each.metric for each in self.json("/api/v1/query", _Answer[_Vector], query=query).data.result]


def _identity(queries: dict[str, str]) -> set[str]:
    """Return the labels by which the rules distinguish clusters."""
    grouping = _GROUPING.search(queries.get(TEST_ALERT.alert, ""))
    return set(grouping[1].split(", ")) if grouping else {"cluster", "namespace"}
