"""Disks, and the latency and failures of heartbeats and probes. Part of Raft / Cluster."""

from __future__ import annotations

from grafana import panels
from grafana.panels import Built, Size, Words
from grafana.promql import SIDECAR, member, of, reporter, where

_RANGE = "[$__rate_interval]"
_SILENT = 5
"""Seconds without an answer of the main loop, after which its last report is too old."""


def details() -> tuple[Built, ...]:
    """Return the panels."""
    return (
        _saturation(),
        _latency(
            "Heartbeat latency",
            "Round-trip time of the leader's heartbeats: median and 99th percentile.",
            of("raft_peer_heartbeat_duration_seconds_bucket"),
            "no heartbeats, or the observer is not connected",
        ),
        _latency(
            "Main loop latency",
            "Round-trip time of requests to the Raft port, which the member's main loop answers: median and "
            "99th percentile. Only answered requests count: during a stall, the line has a gap.",
            of("raft_peer_probe_duration_seconds_bucket", where("probe", "raft")),
            "no answered probes, or the probe is disabled",
        ),
        _failed_heartbeats(),
        _failed_probes(),
    )


def disks() -> tuple[Built, ...]:
    """Return the panels about disks."""
    return _free_space(), _operations()


def _free_space() -> Built:
    return panels.lines(
        Words(
            "Free disk space",
            "On the disk with the data of each node.",
            "unknown: set node.data_dir, or use --data-dir",
        ),
        Size(12, 8),
        (reporter(f"({of('raft_node_disk_free_bytes')} >= 0)"), "{{reporter}}"),
        unit="bytes",
    )


def _latency(title: str, description: str, metric: str, no_data: str) -> Built:
    by_member = f"sum by (cluster, peer, le) (rate({metric}{_RANGE}))"
    return panels.lines(
        Words(title, description, no_data),
        Size(12, 8),
        (member(f"histogram_quantile(0.99, {by_member})"), "{{member}} p99"),
        (member(f"histogram_quantile(0.5, {by_member})"), "{{member}} p50"),
        unit="s",
    )


def _operations() -> Built:
    seconds = f"rate({of('raft_node_operation_seconds_total')}{_RANGE})"
    number = f"rate({of('raft_node_operations_total')}{_RANGE})"
    return panels.lines(
        Words(
            "Commits and writes",
            "Mean time of a commit on the leader, and of a write to the log store of each node, with fsync. "
            "Telemetry adds the 99th percentile.",
            "no writes, or neither observer nor telemetry is connected",
        ),
        Size(12, 8),
        (reporter(f"({seconds} / {number})"), "{{reporter}} {{operation}}"),
        (reporter(of("raft_node_operation_p99_seconds")), "{{reporter}} {{operation}} p99"),
        unit="s",
    )


def _saturation() -> Built:
    # The sidecar repeats the last value that the node has sent.
    silent = f"({of('raft_up')} == 0 or {of('raft_node_main_loop_silence_seconds')} > {_SILENT})"
    busy = f"({of('raft_node_thread_saturation')} >= 0 unless {SIDECAR} {silent})"
    return panels.lines(
        Words(
            "Busy threads",
            "Share of time that the main loop and the state machine of each node work. Gap: the node is "
            "down, or its main loop does not answer.",
            "neither observer nor telemetry is connected",
        ),
        Size(24, 8),
        (reporter(busy), "{{reporter}} {{thread}}"),
        unit="percentunit",
    )


def _failed_heartbeats() -> Built:
    failures = f"rate({of('raft_peer_heartbeat_failures_total')}{_RANGE})"
    return panels.lines(
        Words(
            "Failed heartbeats",
            "Failed heartbeats of the leader. hashicorp/raft retries less often after each failure, so a low "
            "rate can be a long outage.",
            "the observer is not connected",
        ),
        Size(12, 8),
        (member(f"sum by (cluster, peer) ({failures})"), "{{member}}"),
        unit="ops",
    )


def _failed_probes() -> Built:
    failures = f"sum by (cluster, peer, probe, reason) (rate({of('raft_peer_probe_failures_total')}{_RANGE}))"
    probes = f"sum by (cluster, peer, probe) (rate({of('raft_peer_probes_total')}{_RANGE}))"
    share = f"({failures} / on (cluster, peer, probe) group_left () {probes} > 0)"
    return panels.lines(
        Words(
            "Failed probes",
            "Share of the probes that fail, by kind and reason. refused: the process does not run. "
            "timeout: no answer from the process or its host.",
            "no failed probes were reported",
        ),
        Size(12, 8),
        (member(share), "{{member}} {{probe}} {{reason}}"),
        unit="percentunit",
    )
