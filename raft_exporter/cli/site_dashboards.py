"""Adapts the shipped Grafana dashboards to the labels and addresses that a user's Prometheus has.

The templates of the Helm chart do the same.
"""

import json
from typing import Final

from raft_exporter.cli.site_options import Site

GROUPING: Final = "(cluster, namespace"
"""How each label list in the shipped dashboards' queries begins, as in ``by (cluster, namespace)``."""

RUNBOOK_LINK: Final = "${sidecar:raw}/page/runbook.html"
"""The address of the runbook in the shipped dashboards."""


def adapted_dashboard(text: str, site: Site) -> str:
    """Return the JSON of a dashboard with the labels and the runbook URL of ``site``.

    The dashboard's variables keep their names.
    """
    label = site.cluster_label
    for shipped in (
        "cluster=~",
        "{{cluster}}",
        r"\"cluster\"",
        '"cluster":',
        '"cluster,',
        ", cluster)",
        "/cluster=",
    ):
        text = text.replace(shipped, shipped.replace("cluster", label))
    text = text.replace(GROUPING, f"({', '.join(site.identity)}")
    if site.selector:
        text = text.replace("job=~", f"{json.dumps(site.selector)[1:-1]}, job=~")
    return text.replace(RUNBOOK_LINK, site.runbook_url or RUNBOOK_LINK)
