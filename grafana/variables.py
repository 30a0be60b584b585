"""The variables of the dashboards. The data source is a variable too."""

from __future__ import annotations

from typing import Final

from grafana_foundation_sdk.builders.dashboard import DatasourceVariable, QueryVariable
from grafana_foundation_sdk.models.common import DataSourceRef
from grafana_foundation_sdk.models.dashboard import (
    VariableHide,
    VariableOption,
    VariableRefresh,
    VariableSort,
)

from grafana.promql import label

DATASOURCE: Final = DataSourceRef(type_val="prometheus", uid="${datasource}")


def datasource() -> DatasourceVariable:
    """Select the Prometheus data source."""
    return DatasourceVariable("datasource").label("Data source").type("prometheus")


def clusters() -> QueryVariable:
    """Select clusters. ``All`` includes series without the label ``cluster``."""
    query = 'label_values(raft_node_role{job=~".+"}, cluster)'
    return _several("cluster", query).all_value(".*").label("Cluster")


def cluster() -> QueryVariable:
    """Select one cluster. The first one, and default, has the most reported problems."""
    problems = 'sum by (cluster) (last_over_time(raft_health_check{job=~".+"}[1h]))'
    variable = _query("cluster", f"query_result(sort_desc({problems}))").regex('/cluster="([^"]*)"/')
    return variable.sort(VariableSort.DISABLED).label("Cluster")


def namespace() -> QueryVariable:
    """Select Kubernetes namespaces. ``All`` includes series without the label ``namespace``."""
    query = 'label_values(raft_node_role{cluster=~"$cluster", job=~".+"}, namespace)'
    return _several("namespace", query).all_value(".*").label("Namespace")


def sidecar() -> QueryVariable:
    """Find the base URL of one of the sidecars, for the links to its runbook."""
    scope = 'cluster=~"$cluster", namespace=~"$namespace", job=~"$job"'
    tls = label(f"raft_exporter_https{{{scope}}} == 1", "scheme", "https")
    plain = label(f"raft_up{{{scope}}}", "scheme", "http")
    with_port = (
        f'label_replace(topk(1, {tls} or on () {plain}), "instance", "$1:19641", "instance", "([^:]+)")'
    )
    query = f'query_result(label_join({with_port}, "url", "://", "scheme", "instance"))'
    return _query("sidecar", query).regex('/[{ ]url="([^"]*)"/').hide(VariableHide.HIDE_VARIABLE)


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
