"""Raft / Exporter: whether the sidecars answer, their sources and their performance."""

from grafana_foundation_sdk.builders.dashboard import Dashboard

from grafana import panels, promql, states, tables
from grafana.layout import collapsed, dashboard
from grafana.panels import Built, Size, Words
from grafana.problems import reported
from grafana.promql import SIDECAR, by_sidecar, each_node, named, observed, of, reporter
from grafana.tables import Column

_NO_SIDECAR = "no sidecar answers"
_NO_OBSERVER = "Needs the Go observer. Consul, Nomad, Vault, OpenBao and rqlite have none."
_BY_SIDECAR = "{{cluster}} {{reporter}}"
_VERSION = of("raft_exporter_build_info")
_UP = f"{of('up')} and {SIDECAR} {promql.TARGETS}"
_OF_SIDECAR = (
    "source_down|token_refused|token_expiring|state_unknown|observations_dropped|reload_failed|store_failing"
)


def build() -> Dashboard:
    """Build the dashboard."""
    begun = dashboard(
        "exporter",
        "The sidecars themselves: whether they answer, sources, performance and rejected input.",
    )
    begun.with_panel(_sidecars())
    begun.with_panel(_sources())
    begun.with_panel(
        reported("The problems that each sidecar reports about itself.", f'raft_check=~"{_OF_SIDECAR}"')
    )
    begun.with_panel(
        _seconds(
            "Event loop lag",
            "raft_exporter_event_loop_lag_seconds",
            "Delay of the last evaluation. It grows if the sidecar gets too little CPU time.",
        )
    )
    begun.with_panel(
        _seconds(
            "Scrape duration",
            "raft_exporter_scrape_duration_seconds",
            "Time to generate the metrics of the last scrape.",
        )
    )
    return begun.with_row(
        collapsed(
            "Observations and errors",
            _of_observer(
                "Observations",
                "raft_exporter_observations_total",
                "Observations of hashicorp/raft that the observers send.",
            ),
            _of_observer(
                "Dropped observations",
                "raft_exporter_observations_dropped_total",
                "Observations that the observer drops because its queue is full.",
            ),
            _rejected(),
            _database_errors(),
        )
    )


def _sidecars() -> Built:
    builds = f"last_over_time({_VERSION}[{promql.REMEMBERED}])"
    versions = f"group by (cluster, instance, version) ({_VERSION} or {SIDECAR} {builds})"
    reloaded = of("raft_exporter_config_last_reload_success_timestamp_seconds")
    yes_no = states.yes_no(yes="yes", no="no")
    table = tables.rows(
        Words(
            "Sidecars",
            "Sidecars that answered in the last hour. Loaded: when the configuration was loaded.",
            "no sidecar answered in the last hour",
        ),
        Size(24, tables.HEIGHT),
        Column(promql.SIDECAR_NAMES, ""),
        Column(by_sidecar(_UP), "Up", mappings=yes_no, width=80),
        Column(
            by_sidecar(of("raft_exporter_config_last_reload_successful")),
            "Reload ok",
            mappings=yes_no,
            width=85,
        ),
        Column(by_sidecar(f"(1000 * {reloaded})"), "Loaded", unit=tables.DATE, width=155),
        Column(named(f"topk by (cluster, instance) (1, {versions})"), ""),
        labels={
            "reporter": "Node",
            "instance": "Instance",
            "cluster": "Cluster",
            "namespace": "Namespace",
            "version": "Version",
        },
        widths={"Node": tables.NAME_WIDTH, "Instance": 140, "Version": 80},
        keys=by_sidecar(promql.TARGETS),
        first=("Node", "Up"),
        sort_by="Up",
        then_by=("Node",),
    )
    return tables.unlabelled(table)


def _sources() -> Built:
    up = of("raft_exporter_source_up")
    by_source = "max by (cluster, job, instance, source)"
    now = f"{by_source} ({up} >= 0)"
    earlier = f"{by_source} (max_over_time({up}[{promql.REMEMBERED}]) >= 0)"
    connected = reporter(f"({now} or {states.NO_DATA} + 0 * {earlier})")
    return panels.timeline(
        Words(
            "Sources connected",
            "Whether each source is connected. Sources that are not configured are not shown. If the sidecar "
            "does not answer: 'no data' for one hour.",
            "No sidecar with an API, telemetry or an observer answers.",
        ),
        Size(24, 8),
        (f"max by (cluster, reporter, source) ({connected})", f"{_BY_SIDECAR} {{{{source}}}}"),
        mappings=states.yes_no(yes="connected", no="not connected"),
    )


def _seconds(title: str, metric: str, description: str) -> Built:
    words = Words(title, description, _NO_SIDECAR)
    return panels.lines(words, Size(12, 8), (each_node(of(metric)), _BY_SIDECAR), unit="s")


def _rate(metric: str) -> str:
    return f"sum by (cluster, job, instance) (rate({of(metric)}[$__rate_interval]))"


def _rates(words: Words, rates: str) -> Built:
    return panels.lines(words, Size(12, 8), (rates, _BY_SIDECAR), unit="ops").axis_soft_max(1)


def _of_observer(title: str, metric: str, description: str) -> Built:
    return _rates(
        Words(title, description, _NO_OBSERVER), each_node(observed(_rate(metric)), promql.OBSERVER)
    )


def _database_errors() -> Built:
    words = Words("Database errors", "Failed database reads and writes.", _NO_SIDECAR)
    return _rates(words, each_node(_rate("raft_exporter_store_errors_total")))


def _rejected() -> Built:
    rate = f"(rate({of('raft_exporter_rejected_total')}[$__rate_interval]) > 0)"
    return panels.lines(
        Words(
            "Rejected input",
            "Invalid input that the sidecar ignores, by reason and source.",
            "No rejected input was reported.",
        ),
        Size(12, 8),
        (reporter(rate), f"{_BY_SIDECAR} {{{{reason}}}} from {{{{source}}}}"),
        unit="ops",
    )
