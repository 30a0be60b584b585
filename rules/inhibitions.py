"""The inhibit rules of the example for Alertmanager, from ``HealthCheck.inhibits``."""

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
    """Yield each rule. Only older sidecars need them: the verdict has no alerts for parts."""
    for whole in (check for check in causes_first(CHECKS, []) if check.inhibits):
        peer = "" if covers_all_members(whole.name) else ", peer"
        parts = "|".join(BY_NAME[name].alert for name in whole.inhibits)
        yield (
            f"  - source_matchers: [alertname = {whole.alert}]\n"
            f'    target_matchers: [alertname =~ "{parts}"]\n'
            f"    equal: [cluster, namespace, external_cluster{peer}]\n"
        )
