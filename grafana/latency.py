"""Disks, and the latency and failures of writes, heartbeats and probes. Part of Raft / Cluster."""

from grafana import panels
from grafana.panels import Built, Size, Words
from grafana.promql import RATE_INTERVAL, each_member, each_node, member, observed, of, where

_BY_NODE = "{{reporter}}"
_QUANTILES = (("median", 0.5), ("99th percentile", 0.99))
_NEEDS_WRITE_PROBE = "Needs the write probe (node.api.write_probe) on Vault, OpenBao, Consul or Nomad."


def probes() -> tuple[Built, ...]:
    """Return the panels that need only the sidecars."""
    return (
        _write_latency(),
        *_latency(
            "Probe latency",
            "Round-trip time of the slowest kind of probe that each member answers: a Raft request, a TLS "
            "handshake, or a request for its sidecar's report. Unanswered probes do not count.",
            of("raft_peer_probe_duration_seconds_bucket"),
            "No probe was answered.",
        ),
        _failed_writes(),
        _failed_probes(),
    )


def heartbeats() -> tuple[Built, ...]:
    """Return the panels that need telemetry or the observer."""
    return (
        *_latency(
            "Heartbeat latency",
            "Round-trip time of the leader's heartbeats.",
            of("raft_peer_heartbeat_duration_seconds_bucket"),
            "Needs a leader with telemetry or the Go observer. rqlite has neither.",
        ),
        _failed_heartbeats(),
        _disk_latency(),
    )


def _write_latency() -> Built:
    """Show the mean, because the buckets are too coarse: a percentile can be off by a factor of three."""
    seconds = f"rate({of('raft_write_probe_duration_seconds_sum')}{RATE_INTERVAL})"
    writes = f"rate({of('raft_write_probe_duration_seconds_count')}{RATE_INTERVAL})"
    return panels.lines(
        Words(
            "Write latency",
            "Mean latency of the write probe through each server. Only writes that worked count, so an "
            "outage is a gap.",
            f"{_NEEDS_WRITE_PROBE} It is also empty while all writes fail.",
        ),
        Size(24, 8),
        (each_node(f"{seconds} / ({writes} > 0)", f"{writes} > 0"), _BY_NODE),
        unit="s",
    )


def _failed_writes() -> Built:
    failed = of("raft_write_probes_total", where("result", "failed"))
    return panels.lines(
        Words(
            "Failed write probes",
            "Write probes through each server that failed. Probes are rarer while a server hangs, so a low "
            "rate can be a full outage.",
            _NEEDS_WRITE_PROBE,
        ),
        Size(12, 8),
        (each_node(f"rate({failed}{RATE_INTERVAL})"), _BY_NODE),
        unit="ops",
    ).axis_soft_max(1)


def _disk_latency() -> Built:
    return panels.lines(
        Words(
            "Disk latency",
            "The 99th percentile of the writes to each log store.",
            "Needs writes, and telemetry.",
        ),
        Size(12, 8),
        (each_node(of("raft_node_operation_p99_seconds", where("operation", "store_logs"))), _BY_NODE),
        unit="s",
    )


def free_space() -> Built:
    """Return the panel of the free disk space."""
    return panels.lines(
        Words(
            "Free disk space",
            "Free space on each node's data disk.",
            "Needs the node's data directory on the sidecar's host. Specify it with --data-dir.",
        ),
        Size(24, 8),
        (each_node(of("raft_node_disk_free_bytes")), _BY_NODE),
        unit="bytes",
    )


def _latency(title: str, description: str, metric: str, no_data: str) -> list[Built]:
    by_member = f"sum by (cluster, peer, probe, le) (rate({metric}{RATE_INTERVAL}))"
    return [
        panels.lines(
            Words(f"{title}, {name}", description, no_data),
            Size(12, 8),
            (each_member(f"histogram_quantile({quantile}, {by_member})"), _BY_NODE),
            unit="s",
        )
        for name, quantile in _QUANTILES
    ]


def _failed_heartbeats() -> Built:
    failures = observed(f"rate({of('raft_peer_heartbeat_failures_total')}{RATE_INTERVAL})")
    return panels.lines(
        Words(
            "Failed heartbeats",
            "The leader's failed heartbeats. hashicorp/raft retries less often after each failure, so a low "
            "rate can be a long outage.",
            "Only the Go observer counts failed heartbeats. Consul, Nomad, Vault, OpenBao and rqlite have "
            "none: see Failed probes.",
        ),
        Size(12, 8),
        (each_member(f"sum by (cluster, peer) ({failures})"), _BY_NODE),
        unit="ops",
    ).axis_soft_max(1)


def _failed_probes() -> Built:
    failed = of("raft_peer_probe_failures_total")
    failures = f"sum by (cluster, peer, probe, reason) (rate({failed}{RATE_INTERVAL}))"
    probes = f"sum by (cluster, peer, probe) (rate({of('raft_peer_probes_total')}{RATE_INTERVAL}))"
    share = f"({failures} / on (cluster, peer, probe) group_left () {probes} > 0)"
    return panels.lines(
        Words(
            "Failed probes",
            "Share of the probes that fail, by kind and reason. refused: the process is down. "
            "timeout: no answer from the process or its host.",
            "No failed probes were reported.",
        ),
        Size(12, 8),
        (member(share), "{{member}} {{probe}} {{reason}}"),
        unit="percentunit",
    )
