"""Raft / Node: state, role, log and main loop of single nodes, as their own sidecars report them."""

from __future__ import annotations

from grafana_foundation_sdk.builders.dashboard import Dashboard

from grafana import palette, panels, promql, states, tables
from grafana.layout import collapsed, dashboard
from grafana.panels import Built, Size, Words
from grafana.problems import reported
from grafana.promql import (
    RATE_INTERVAL,
    SIDECAR,
    by_sidecar,
    each_member,
    each_node,
    events,
    of,
    reporter,
    where,
)
from grafana.tables import Column

_BY_NODE = "{{cluster}} {{reporter}}"
_NOT_REPORTED = "not reported by the node, or its sidecar does not answer"
_SILENT = 5
"""Seconds without an answer of the main loop, after which its last report is too old."""


def build() -> Dashboard:
    """Build the dashboard."""
    begun = dashboard(
        "node",
        "State, role, log and main loop of Raft nodes, as their own sidecars report them.",
    )
    begun.with_panel(_nodes())
    begun.with_panel(_roles())
    begun.with_panel(
        reported(
            "The problems that each sidecar reports about its own node. Raft / Cluster has all problems."
        )
    )
    begun.with_row(
        collapsed(
            "Main loop and leader",
            _last_contact(
                "Last contact with the main loop",
                "raft_node_main_loop_silence_seconds",
                "Time since the main loop of the node answered a probe. If the disk hangs, this time grows "
                "while heartbeats continue.",
            ),
            _last_contact(
                "Last contact with the leader",
                "raft_node_leader_silence_seconds",
                "Time since the last contact of the node with the leader.",
            ),
            _saturation("main", "main loop"),
            _saturation("fsm", "state machine"),
            _elections(),
            _leader_changes(),
        )
    )
    begun.with_row(collapsed("Log", _indices(), _lag(), _fsm_queue(), _since_snapshot()))
    return begun.with_row(
        collapsed(
            "Commits and writes",
            *_operation("commit", "Commits", "Time of a commit on the leader."),
            *_operation("store_logs", "Writes to the log", "Time of a write to the log store, with fsync."),
        )
    )


def _nodes() -> Built:
    own_state = f"{promql.STATE_BY_SIDECAR} and on (cluster, job, instance, peer) {promql.ITSELF}"
    yes_no = states.yes_no(yes="yes", no="no")
    table = tables.rows(
        Words(
            "Nodes",
            "Each node as its own sidecar sees it. An isolated node can be online here and offline for the "
            "others. Main loop: time since it answered a probe.",
            "no sidecar answers",
        ),
        Size(24, 10),
        Column(promql.SIDECAR_NAMES, ""),
        Column(by_sidecar(own_state), "State", mappings=states.states(), width=90),
        Column(
            by_sidecar(of("raft_node_main_loop_silence_seconds")), "Main loop", unit="s", decimals=1, width=85
        ),
        Column(by_sidecar(of("raft_node_has_leader")), "Has leader", mappings=yes_no, width=90),
        Column(by_sidecar(of("raft_node_isolated")), "Isolated", mappings=states.isolated(), width=80),
        Column(by_sidecar(of("raft_node_in_configuration")), "Member", mappings=yes_no, width=80),
        Column(
            by_sidecar(of("raft_node_voter")), "Voter", texts=states.plain({"1": "yes", "0": "no"}), width=55
        ),
        Column(by_sidecar(of("raft_node_term")), "Term", width=55),
        labels={"reporter": "Node", "instance": "", "cluster": "Cluster", "namespace": "Namespace"},
        widths={"Node": tables.NAME_WIDTH},
        keys=by_sidecar(promql.TARGETS),
        sort_by="Node",
    )
    return tables.unlabelled(table)


def _roles() -> Built:
    return panels.timeline(
        Words(
            "Role",
            "As the node reports it. If its sidecar does not answer: 'no data' for one hour.",
            _NOT_REPORTED,
        ),
        Size(24, 8),
        (promql.ROLE, _BY_NODE),
        mappings=states.roles(),
    )


def _last_contact(title: str, metric: str, description: str) -> Built:
    panel = panels.lines(
        Words(title, description, _NOT_REPORTED),
        Size(12, 8),
        (each_node(of(metric)), _BY_NODE),
        (f"max by (threshold) ({promql.LIMITS})", "threshold for {{threshold}}"),
        unit="s",
        from_zero=False,
    )
    return panels.with_thresholds(panels.logarithmic(panel))


def _elections() -> Built:
    words = Words(
        "Elections", "How often the node became a candidate. Pre-votes count.", "no elections were reported"
    )
    return panels.bars(
        words, Size(12, 8), (each_node(events(of("raft_node_elections_total"))), _BY_NODE), unit="none"
    )


def _leader_changes() -> Built:
    words = Words(
        "Leader changes",
        "Number of new leaders. Highest count of the selected nodes.",
        "no leader changes were reported",
    )
    changes = f"max by (cluster) {events(of('raft_node_leader_changes_total'))}"
    return panels.bars(words, Size(12, 8), (changes, "cluster {{cluster}}"), unit="none")


def _indices() -> Built:
    panel = panels.lines(
        Words(
            "Log indices",
            "The last, committed and applied index. If the last index grows but the committed index does "
            "not, the cluster commits no writes.",
            _NOT_REPORTED,
        ),
        Size(12, 8),
        (reporter(f"({of('raft_node_last_log_index')} >= 0)"), f"{_BY_NODE} last"),
        (reporter(f"({of('raft_node_commit_index')} >= 0)"), f"{_BY_NODE} committed"),
        (reporter(f"({of('raft_node_applied_index')} >= 0)"), f"{_BY_NODE} applied"),
        unit="none",
        decimals=0,
        from_zero=False,
    )
    return panels.with_colours(
        panel, {"last": palette.ORANGE, "committed": palette.SKY, "applied": palette.GREEN}
    )


def _lag() -> Built:
    return panels.lines(
        Words(
            "Entries behind the leader",
            "How many entries each member is behind the leader. The variables must include the sidecar "
            "of the leader.",
            "no sidecar of a leader answers",
        ),
        Size(12, 8),
        (each_member(promql.LOG_LAG, promql.LEADS), _BY_NODE),
        unit="none",
        decimals=0,
    )


def _fsm_queue() -> Built:
    return panels.lines(
        Words(
            "FSM queue",
            "Committed entries that the FSM of the node has not applied yet.",
            _NOT_REPORTED,
        ),
        Size(12, 8),
        (each_node(of("raft_node_fsm_pending")), _BY_NODE),
        unit="none",
        decimals=0,
    )


def _since_snapshot() -> Built:
    entries = f"({of('raft_node_last_log_index')} - {SIDECAR} {of('raft_node_snapshot_index')})"
    return panels.lines(
        Words(
            "Entries since the last snapshot",
            "Entries that the node replays when it restarts.",
            _NOT_REPORTED,
        ),
        Size(12, 8),
        (each_node(entries), _BY_NODE),
        unit="none",
        decimals=0,
    )


def _operation(operation: str, title: str, description: str) -> list[Built]:
    seconds, number, slowest = (
        of(f"raft_node_{metric}", where("operation", operation))
        for metric in ("operation_seconds_total", "operations_total", "operation_p99_seconds")
    )
    mean = f"(rate({seconds}{RATE_INTERVAL}) / rate({number}{RATE_INTERVAL}))"
    return [
        panels.lines(
            Words(f"{title}, {name}", description, f"no writes, or {reason}"),
            Size(12, 8),
            (each_node(expression), _BY_NODE),
            unit="s",
        )
        for name, expression, reason in (
            ("mean", mean, "neither observer nor telemetry is connected"),
            ("99th percentile", slowest, "no telemetry is connected"),
        )
    ]


def _saturation(thread: str, name: str) -> Built:
    # The sidecar repeats the last value that the node has sent.
    silent = f"({of('raft_up')} == 0 or {of('raft_node_main_loop_silence_seconds')} > {_SILENT})"
    saturation = of("raft_node_thread_saturation", where("thread", thread))
    busy = f"({saturation} unless {SIDECAR} {silent})"
    return panels.lines(
        Words(
            f"Busy {name}",
            f"Share of time that the {name} of each node works. Gap: the node is down, or its main loop does "
            "not answer.",
            "neither observer nor telemetry is connected",
        ),
        Size(12, 8),
        (each_node(busy, saturation), _BY_NODE),
        unit="percentunit",
    )
