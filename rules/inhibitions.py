"""The inhibit rules of the example for Alertmanager."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from raft_exporter.health.problems.inhibit_rules import INHIBIT_RULES, Reach


def rules() -> Iterator[str]:
    """Yield each rule. Rows of the table that Alertmanager can't tell apart share one."""
    hidden: dict[tuple[str, str, bool], list[str]] = defaultdict(list)
    for row in INHIBIT_RULES:
        source = _matchers(f"alertname = {row.alert}", row.source_matcher)
        hidden[source, row.target_matcher, row.reach is Reach.SAME_MEMBER] += row.inhibits
    for (source, condition, of_member), alerts in hidden.items():
        target = _matchers(f'alertname =~ "{"|".join(alerts)}"', condition)
        yield (
            f"  - source_matchers: {source}\n"
            f"    target_matchers: {target}\n"
            f"    equal: [cluster, namespace, external_cluster{', peer' if of_member else ''}]\n"
        )


def _matchers(*matchers: str) -> str:
    return f"[{', '.join(filter(None, matchers))}]"
