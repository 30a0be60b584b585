"""Raft / Node: state, role, log and main loop of single nodes, as their own sidecars report them."""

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
    named,
    of,
    where,
)
from grafana.tables import Column

_BY_NODE = "{{cluster}} {{reporter}}"
_NO_SIDECAR = "no sidecar answers"
_FROM_STATUS = "No node reports it. If the server has ACLs, its sidecar needs a token."
_NEEDS_TIMERS = "a token, telemetry or the Go observer. A Vault standby needs telemetry. rqlite has none."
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
    begun.with_panel(
        _last_contact(
            Words(
                "Last contact with the leader",
                "Time since the node last heard from the leader.",
                "No source reports these contacts. Add a token or telemetry.",
            ),
            "raft_node_leader_silence_seconds",
        )
    )
    begun.with_panel(
        _last_contact(
            Words(
                "Last contact with the main loop",
                "Time since the last sign that the node's main loop works: an answered probe, or its "
                "telemetry. If the disk hangs, this time grows while heartbeats continue.",
                "Needs Raft probes or telemetry. Vault and OpenBao answer no Raft probes.",
            ),
            "raft_node_main_loop_silence_seconds",
        )
    )
    begun.with_row(collapsed("Elections", _elections(), _leader_changes()))
    begun.with_row(collapsed("Log", *_indices(), _lag(), _since_snapshot()))
    begun.with_row(collapsed("Size of the data", *_sizes()))
    return begun.with_row(
        collapsed(
            "Load, commits and writes",
            _saturation("main", "main loop"),
            _saturation("fsm", "state machine"),
            *_operation("commit", "Commits", "Commit latency on the leader."),
            *_operation(
                "store_logs", "Writes to the log", "Write latency of the log store, including fsync."
            ),
            _fsm_queue(),
        )
    )


def _nodes() -> Built:
    own_state = f"{promql.STATE_BY_SIDECAR} and on (cluster, job, instance, peer) {promql.ITSELF}"
    alone = f"({of('raft_node_isolated')} == 1)"
    isolated = (
        f"{states.ISOLATED} * {alone} and on (cluster) {promql.ANY_QUORUM} or {states.SURVIVOR} * {alone}"
    )
    answers = by_sidecar(f"{of('up')} and {SIDECAR} {promql.TARGETS}")
    sealed = by_sidecar(f"{of('raft_node_sealed')} >= 0")
    yes_no = states.yes_no(yes="yes", no="no")
    # A missing leader is a problem of the cluster, so it does not mark the node as faulty.
    has_leader = states.yes_no(yes="yes", no="no", bad=palette.DOUBTFUL)
    table = tables.rows(
        Words(
            "Nodes",
            "Each node as its own sidecar sees it. Isolated: it is cut off from a majority that works. "
            "Up, no quorum: it runs, but no sidecar sees a quorum, as after a power failure of the other "
            "hosts. Versions appear while they differ within a cluster.",
            _NO_SIDECAR,
        ),
        Size(24, tables.HEIGHT),
        Column(promql.SIDECAR_NAMES, ""),
        Column(by_sidecar(f"{isolated} or {own_state}"), "State", mappings=states.own_states(), width=110),
        Column(f'count_values by (cluster, instance) ("sealed", {sealed})', ""),
        Column(
            by_sidecar(of("raft_node_main_loop_silence_seconds")),
            "Main loop seen",
            unit="suffix:s ago",
            decimals=1,
            width=125,
        ),
        Column(by_sidecar(of("raft_node_has_leader")), "Has leader", mappings=has_leader, width=90),
        Column(by_sidecar(of("raft_node_in_configuration")), "Member", mappings=yes_no, width=80),
        Column(
            by_sidecar(of("raft_node_voter")), "Voter", texts=states.plain({"1": "yes", "0": "no"}), width=55
        ),
        Column(by_sidecar(of("raft_node_term")), "Term", width=55),
        Column(named(f"group by (cluster, instance, version) {promql.DIFFERENT_VERSIONS}"), ""),
        Column(answers, "Sidecar", mappings=states.yes_no(yes="answers", no="no answer"), width=95),
        labels={
            "reporter": "Node",
            "instance": "",
            "cluster": "Cluster",
            "namespace": "Namespace",
            "sealed": "Seal",
            "version": "Version",
        },
        widths={"Seal": 85, "Version": 90},
        first=("Node", "Cluster", "Namespace", "Sidecar", "State", "Seal"),
        keys=by_sidecar(promql.TARGETS),
        sort_by="Sidecar",
        then_by=("State", "Node"),
        descending=("State",),
    )
    # With a fixed width for the names, the table would not fit into 1280 pixels beside Grafana's menu.
    tables.at_least(table, "Node", 120)
    tables.at_least(table, "Cluster", 110)
    return tables.unlabelled(tables.coloured(table, "Seal", states.sealed()))


def _roles() -> Built:
    return panels.timeline(
        Words(
            "Role",
            "As the node reports it. If its sidecar does not answer: 'no data' for one hour.",
            _NO_SIDECAR,
        ),
        Size(24, 6),
        (promql.ROLE, _BY_NODE),
        mappings=states.roles(),
    )


def _last_contact(words: Words, metric: str) -> Built:
    panel = panels.lines(
        words,
        Size(12, 8),
        (each_node(of(metric)), _BY_NODE),
        (f"max by (threshold) ({promql.LIMITS} and on () {of(metric)} >= 0)", "threshold for {{threshold}}"),
        unit=panels.SECONDS,
    )
    return panels.with_thresholds(panel)


def _elections() -> Built:
    words = Words(
        "Elections",
        "How often the sidecar saw its node become a candidate. Pre-votes count.",
        "No candidate was seen. With only the API, a short candidacy can be missed.",
    )
    return panels.bars(
        words, Size(12, 8), (each_node(events(of("raft_node_elections_total"))), _BY_NODE), unit="none"
    )


def _leader_changes() -> Built:
    words = Words(
        "Leader changes",
        "Number of new leaders, as counted by each new leader's sidecar.",
        "No selected sidecar reported that its node became the leader.",
    )
    return panels.bars(words, Size(12, 8), (promql.LEADER_CHANGES, "cluster {{cluster}}"), unit="none")


def _indices() -> list[Built]:
    indices = {
        "raft_node_last_log_index": Words(
            "Last index",
            "The last entry in the log of each node. Vault and OpenBao report only committed entries. The "
            "lines of nodes that keep up cover each other.",
            _FROM_STATUS,
        ),
        "raft_node_commit_index": Words(
            "Committed index",
            "If the last index grows but this one does not, the cluster commits no writes.",
            _FROM_STATUS,
        ),
        "raft_node_applied_index": Words(
            "Applied index",
            "If the committed index grows but this one does not, the node's state machine is stalled.",
            _FROM_STATUS,
        ),
    }
    return [
        panels.lines(
            words, Size(8, 8), (each_node(of(metric)), _BY_NODE), unit="none", decimals=0, from_zero=False
        )
        for metric, words in indices.items()
    ]


def _lag() -> Built:
    return panels.lines(
        Words(
            "Entries behind the leader",
            "How many entries each member is behind the leader. The variables must include the sidecar "
            "of the leader.",
            "Needs the leader's sidecar, and each member's last index.",
        ),
        Size(8, 8),
        (each_member(promql.LOG_LAG, promql.LEADS), _BY_NODE),
        unit="none",
        decimals=0,
    )


def _fsm_queue() -> Built:
    return panels.lines(
        Words(
            "FSM queue",
            "Committed entries that the node's FSM has not applied yet.",
            "No node reports it. With ACLs, the sidecar needs a token. On Vault and OpenBao, it comes "
            "from sys/metrics, which needs telemetry.prometheus_retention_time.",
        ),
        Size(8, 8),
        (each_node(of("raft_node_fsm_pending")), _BY_NODE),
        unit="none",
        decimals=0,
    ).axis_soft_max(5)


def _since_snapshot() -> Built:
    entries = f"({of('raft_node_last_log_index')} - {SIDECAR} {of('raft_node_snapshot_index')})"
    return panels.lines(
        Words(
            "Entries since the last snapshot",
            "Entries that the node replays when it restarts.",
            "Needs the snapshot index. Vault and OpenBao do not report it. Consul and Nomad with ACLs need a "
            "token.",
        ),
        Size(8, 8),
        (each_node(entries), _BY_NODE),
        unit="none",
        decimals=0,
    )


def _sizes() -> list[Built]:
    parts = {
        "log": ("Size of the log", "The log store. A BoltDB file does not shrink when entries are deleted."),
        "snapshots": ("Size of the snapshots", "All snapshots that the node keeps."),
        "state": ("Size of the state", "The database of the state machine."),
    }
    needs = "Needs read access to the data directory (--data-dir)."
    reasons = {"state": f"{needs} Consul and Nomad keep their state in memory."}
    return [
        panels.lines(
            Words(title, description, reasons.get(part, needs)),
            Size(8, 8),
            (each_node(of("raft_node_data_bytes", where("part", part))), _BY_NODE),
            unit="bytes",
        ).axis_soft_max(2**20)
        for part, (title, description) in parts.items()
    ]


def _operation(operation: str, title: str, description: str) -> list[Built]:
    seconds, number, slowest = (
        of(f"raft_node_{metric}", where("operation", operation))
        for metric in ("operation_seconds_total", "operations_total", "operation_p99_seconds")
    )
    mean = f"(rate({seconds}{RATE_INTERVAL}) / rate({number}{RATE_INTERVAL}))"
    return [
        panels.lines(
            Words(f"{title}, {name}", description, f"Needs writes, and {reason}"),
            Size(12, 8),
            (each_node(expression, source), _BY_NODE),
            unit="s",
        )
        for name, expression, source, reason in (
            ("mean", mean, f"rate({number}{RATE_INTERVAL}) > 0", _NEEDS_TIMERS),
            ("99th percentile", slowest, slowest, "telemetry. rqlite has none."),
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
            f"Needs {_NEEDS_TIMERS}",
        ),
        Size(12, 8),
        (each_node(busy, saturation), _BY_NODE),
        unit="percentunit",
    )
