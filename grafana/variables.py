"""The variables of the dashboards. The data source is a variable too."""

from collections.abc import Iterable
from typing import Final

from grafana_foundation_sdk.builders.dashboard import DatasourceVariable, QueryVariable
from grafana_foundation_sdk.models.common import DataSourceRef
from grafana_foundation_sdk.models.dashboard import (
    VariableHide,
    VariableOption,
    VariableRefresh,
    VariableSort,
)

from grafana.promql import REMEMBERED, SINCE
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Severity

DATASOURCE: Final = DataSourceRef(type_val="prometheus", uid="${datasource}")


def datasource() -> DatasourceVariable:
    """Select the Prometheus data source."""
    return DatasourceVariable("datasource").label("Data source").type("prometheus")


def clusters() -> QueryVariable:
    """Select clusters. ``All`` includes series without the label ``cluster``."""
    query = 'label_values(raft_node_role{job=~".+"}, cluster)'
    return _several("cluster", query).all_value(".*").label("Cluster")


def cluster() -> QueryVariable:
    """Select one cluster. The first one, and default, has the worst problem."""

    def active(names: Iterable[str]) -> str:
        return f'raft_health_check{{check=~"{"|".join(names)}", job=~".+"}} == 1'

    answering = 'raft_node_role{role="leader", job=~".+"}'
    remembered = f"last_over_time({answering}[{REMEMBERED}])"
    worst_first = (
        active(check.name for check in CHECKS if check.affects_writes),
        f'{remembered} unless on (cluster) {answering} or ALERTS{{alertname="RaftNoReporters"}}',
        active(check.name for check in CHECKS if check.severity is Severity.CRITICAL),
        active(check.name for check in CHECKS if check.meaning.member_is_out),
        f'{SINCE}{{job=~".+"}}',
        answering,
    )
    ranks = " or ".join(f"{rank} * group by (cluster) ({each})" for rank, each in enumerate(worst_first))
    variable = _query("cluster", f"query_result(sort({ranks}))").regex('/cluster="([^"]*)"/')
    return variable.sort(VariableSort.DISABLED).label("Cluster")


def namespace() -> QueryVariable:
    """Select Kubernetes namespaces. ``All`` includes series without the label ``namespace``."""
    query = 'label_values(raft_node_role{cluster=~"$cluster", job=~".+"}, namespace)'
    return _several("namespace", query).all_value(".*").label("Namespace")


def sidecar() -> QueryVariable:
    """Find the base URL of a sidecar, for the links to its runbook.

    If no selected sidecar answers, it is one of another cluster, or else one that answered in the last hour.
    """
    selected = 'raft_cluster_witness{cluster=~"$cluster", namespace=~"$namespace", job=~"$job"}'
    found = (selected, 'raft_cluster_witness{job=~".+"}', f"last_over_time({selected}[{REMEMBERED}])")
    query = f"query_result(topk(1, {' or on () '.join(found)}))"
    return _query("sidecar", query).regex('/[{ ]raft_url="([^"]*)"/').hide(VariableHide.HIDE_VARIABLE)


def job() -> QueryVariable:
    """Select jobs."""
    query = 'label_values(raft_node_role{cluster=~"$cluster", job=~".+"}, job)'
    return _several("job", query).all_value(".+").label("Job")


def instance() -> QueryVariable:
    """Select sidecars.

    Grafana's dashboard-linter wants ``.+`` for ``All``. That is slow with thousands of sidecars, because
    Prometheus 2 then merges the series of all instances in each selector.
    """
    query = 'label_values(raft_node_role{cluster=~"$cluster", job=~"$job"}, instance)'
    return _several("instance", query).all_value(".*").label("Instance")


def _several(name: str, query: str) -> QueryVariable:
    everything = VariableOption(selected=True, text=["All"], value=["$__all"])
    variable = _query(name, query).sort(VariableSort.ALPHABETICAL_ASC)
    return variable.multi(True).include_all(True).current(everything)


def _query(name: str, query: str) -> QueryVariable:
    return (
        QueryVariable(name)
        .datasource(DATASOURCE)
        .query({"query": query, "refId": "StandardVariableQuery"})
        .definition(query)
        .refresh(VariableRefresh.ON_TIME_RANGE_CHANGED)
    )
