"""Raft / Exporter: problems, availability, sources and performance of the sidecars."""

from __future__ import annotations

from grafana_foundation_sdk.builders.dashboard import Dashboard

from grafana import panels, promql, states, tables
from grafana.layout import collapsed, dashboard
from grafana.panels import Built, Size, Words
from grafana.problems import problems
from grafana.promql import SIDECAR, named, of, reporter
from grafana.tables import Column

_NO_SIDECAR = "no sidecar answers"
_BY_SIDECAR = "{{cluster}} {{reporter}}"
_VERSION = of("raft_exporter_build_info")
_UP = f"({of('up')} and {SIDECAR} last_over_time({of('raft_up')}[{promql.REMEMBERED}]))"


def build() -> Dashboard:
    """Build the dashboard."""
    begun = dashboard(
        "exporter",
        "The sidecars themselves: problems, availability, sources, performance and rejected input.",
    )
    begun.with_panel(problems(Size(24, 6)))
    begun.with_panel(_sidecars())
    begun.with_panel(_sources())
    begun.with_row(
        collapsed(
            "Performance",
            _seconds(
                "Event loop lag",
                "raft_exporter_event_loop_lag_seconds",
                "Delay of the last evaluation. It grows if the sidecar gets too little CPU time.",
            ),
            _seconds(
                "Scrape duration",
                "raft_exporter_scrape_duration_seconds",
                "Time to generate the metrics of the last scrape.",
            ),
        )
    )
    return begun.with_row(
        collapsed(
            "Observations and errors",
            _rate(
                "Observations",
                "raft_exporter_observations_total",
                "Observations of hashicorp/raft that the observers send.",
                "no observations",
            ),
            _rate(
                "Dropped observations",
                "raft_exporter_observations_dropped_total",
                "Observations that the observer drops because its queue is full.",
                "the observer is not connected",
            ),
            _rate(
                "Rejected input",
                "raft_exporter_rejected_total",
                "Invalid input that the sidecar ignores, by source and reason.",
                "no rejected input",
                "source",
                "reason",
            ),
            _rate(
                "Database errors",
                "raft_exporter_store_errors_total",
                "Failed reads and writes of the database.",
                "no errors",
            ),
        )
    )


def _sidecars() -> Built:
    def reported(expression: str) -> str:
        return named(f"max by (cluster, instance, reporter) ({reporter(expression)})")

    versions = f"max by (cluster, instance, reporter, version, python_version) ({reporter(_VERSION)})"
    reloaded = of("raft_exporter_config_last_reload_success_timestamp_seconds")
    yes_no = states.yes_no(yes="yes", no="no")
    table = tables.rows(
        Words(
            "Sidecars",
            "Sidecars that answered in the last hour. Loaded: when the configuration was loaded.",
            "no sidecar answered in the last hour",
        ),
        Size(24, 8),
        Column(reported(_UP), "Up", mappings=yes_no),
        Column(reported(of("raft_exporter_config_last_reload_successful")), "Reload ok", mappings=yes_no),
        Column(reported(f"(1000 * {reloaded})"), "Loaded", unit="dateTimeFromNow"),
        Column(named(versions), ""),
        labels={
            "reporter": "Node",
            "instance": "Instance",
            "cluster": "Cluster",
            "namespace": "Namespace",
            "version": "Version",
            "python_version": "Python",
        },
        widths={"Instance": 130},
        sort_by="Up",
    )
    return tables.unlabelled(table)


def _sources() -> Built:
    return panels.samples(
        Words(
            "Sources connected",
            "Whether each source is connected. Sources that are not configured are not shown. Gap: the "
            "sidecar did not answer.",
            _NO_SIDECAR,
        ),
        Size(24, 10),
        (reporter(f"({of('raft_exporter_source_up')} >= 0)"), f"{_BY_SIDECAR} {{{{source}}}}"),
        mappings=states.yes_no(yes="connected", no="not connected"),
    )


def _seconds(title: str, metric: str, description: str) -> Built:
    words = Words(title, description, _NO_SIDECAR)
    return panels.lines(words, Size(12, 8), (reporter(of(metric)), _BY_SIDECAR), unit="s")


def _rate(title: str, metric: str, description: str, no_data: str, *labels: str) -> Built:
    kept = ", ".join(("cluster", "job", "instance", *labels))
    rate = f"sum by ({kept}) (rate({of(metric)}[$__rate_interval]))"
    legend = " ".join((_BY_SIDECAR, *(f"{{{{{name}}}}}" for name in labels)))
    return panels.lines(
        Words(title, description, no_data), Size(12, 8), (reporter(f"({rate})"), legend), unit="ops"
    )
