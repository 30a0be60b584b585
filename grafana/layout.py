"""The parts that all dashboards share: variables, links and collapsed rows."""

from typing import Final

from grafana_foundation_sdk.builders.dashboard import Dashboard, DashboardLink, Row
from grafana_foundation_sdk.models.dashboard import DashboardCursorSync, DashboardLinkType, VariableHide

from grafana import variables
from grafana.panels import Built

_TAG: Final = "raft-exporter"
NEEDS_TELEMETRY: Final = "(needs telemetry or the Go observer)"


def dashboard(name: str, description: str, *, several_clusters: bool = True) -> Dashboard:
    """Create a read-only dashboard that shows the last hour and refreshes every 30 s.

    A dashboard of one cluster always selects all its sidecars. The other dashboards do not pass
    their variables to it, because it has no value for all clusters.
    """
    hide = VariableHide.DONT_HIDE if several_clusters else VariableHide.HIDE_VARIABLE
    dashboards = DashboardLink("Dashboards").type(DashboardLinkType.DASHBOARDS).tags([_TAG]).as_dropdown(True)
    return (
        Dashboard(f"Raft / {name.title()}")
        .uid(f"raft-{name}")
        .description(description)
        .tags([_TAG])
        .readonly()
        .time("now-1h", "now")
        .refresh("30s")
        .tooltip(DashboardCursorSync.CROSSHAIR)
        .with_variable(variables.datasource())
        .with_variable(variables.clusters() if several_clusters else variables.cluster())
        .with_variable(variables.namespace())
        .with_variable(variables.job().hide(hide))
        .with_variable(variables.instance().hide(hide))
        .with_variable(variables.sidecar())
        .link(dashboards.include_vars(not several_clusters).keep_time(True))
    )


def collapsed(title: str, *panels: Built) -> Row:
    """Create a row that hides its panels until someone opens it."""
    row = Row(title).collapsed(True)
    for panel in panels:
        row.with_panel(panel)
    return row
