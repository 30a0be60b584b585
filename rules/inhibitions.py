"""The inhibit rules of the example for Alertmanager, from ``inhibits`` and ``covers`` of each check."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from raft_exporter.health.checks import BY_NAME, CHECKS
from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.health.problems.inhibition import covers_all_members


def causes_first(checks: Iterable[HealthCheck], ordered: list[HealthCheck]) -> list[HealthCheck]:
    """Add each check to ``ordered`` after all that inhibit it. Checks in a cycle are left out."""
    for check in checks:
        if check not in ordered and all(other in ordered for other in CHECKS if check.name in other.inhibits):
            ordered.append(check)
            causes_first((BY_NAME[name] for name in check.inhibits), ordered)
    return ordered


def rules() -> Iterator[str]:
    """Yield each rule. Only older sidecars need those for parts: the verdict has no alerts for them."""
    for whole in causes_first(CHECKS, []):
        if whole.inhibits:
            yield _rule(whole, whole.inhibits, "" if covers_all_members(whole.name) else ", peer")
        if whole.covers:
            yield _rule(whole, whole.covers, "")
        if whole.covers_of_member:
            yield _rule(whole, whole.covers_of_member, ", peer")


def _rule(source: HealthCheck, targets: Iterable[str], labels: str) -> str:
    return (
        f"  - source_matchers: [alertname = {source.alert}]\n"
        f'    target_matchers: [alertname =~ "{"|".join(BY_NAME[name].alert for name in targets)}"]\n'
        f"    equal: [cluster, namespace, external_cluster{labels}]\n"
    )
