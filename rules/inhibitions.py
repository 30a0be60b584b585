"""The inhibit rules of the example for Alertmanager, from the table of the parts."""

from __future__ import annotations

from collections.abc import Iterator

from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.problems.inhibition import PARTS, covers_all_members


def rules() -> Iterator[str]:
    """Yield each rule. Only older sidecars need them: the verdict has no alerts for parts."""
    for whole, parts in PARTS.items():
        peer = "" if covers_all_members(whole) else ", peer"
        yield (
            f"  - source_matchers: [alertname = {BY_NAME[whole].alert}]\n"
            f'    target_matchers: [alertname =~ "{"|".join(BY_NAME[each].alert for each in parts)}"]\n'
            f"    equal: [cluster, namespace, external_cluster{peer}]\n"
        )
