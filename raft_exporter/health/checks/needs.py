"""Says which evidence each health check needs, and whether this sidecar has it.

Without its evidence, a check can't detect its problem. ``doctor`` then shows the advice from this module on
how to add the data source.
"""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.evidence import ProbeKind, Role, Timer, WriteResult
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.node import Node
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.health.checks.check import CheckInput, Need
from raft_exporter.health.inputs.profile import Profile

_RECENT: Final = 30.0
"""Seconds for which evidence from a source counts as recent. Every source reports more often than that."""
_PROBE_ALL: Final = "let the sidecar probe the Raft port of each member, with probe.tls if it uses TLS"
_DESCRIBE: Final = (
    "add --system NAME, or describe the status endpoint of the program (node.api.kind: json), or embed the "
    "observer"
)
ADD_TELEMETRY: Final = (
    "if the program exports go-metrics, add --telemetry udp:127.0.0.1:8125 for its statsd packets, or "
    "--telemetry-url for its Prometheus endpoint"
)
FIX_API: Final = "the API of the node must answer first"
NO_RAFT_METRICS: Final = (
    "a metrics filter in the server's telemetry settings drops them, or this build of the server lacks them "
    "(docs/systems.md). Until that is fixed, use the write probe to detect a hung leader"
)
CHECK_OTHERS: Final = "nothing to change on this host: give each member a sidecar, and run doctor there"


def _healthy(state: ClusterState) -> Iterator[Member]:
    for member in state.members.values():
        if (member.detected.state, member.detected.reason) == (State.ONLINE, Reason.FRESH):
            yield member


def unheard_main_loops(state: ClusterState, now: float) -> list[str]:
    """Return the ids of the online members whose main loop no sidecar has seen working in the last 30 s."""
    return [member.server.id for member in _healthy(state) if now - member.main_loop_heard_at >= _RECENT]


def _leads(inputs: CheckInput) -> bool:
    return inputs.state.role(inputs.now) is Role.LEADER


def _has_leaders_report(inputs: CheckInput) -> bool:
    """Return whether the leader's sidecar sends reports, or no report from it is expected.

    No report is expected if the leader is unknown or is this node, if this sidecar has just started or was
    paused, or if no other sidecar has ever answered.
    """
    state, leader = inputs.state, inputs.state.members.get(inputs.leader.id or "")
    if leader is None or leader is state.own or inputs.now - leader.sidecar_at < state.thresholds.gone_after:
        return True
    return state.has_just_woken(inputs.now) or all(
        member.sidecar_at == NEVER for member in state.members.values()
    )


def _commits(inputs: CheckInput) -> bool:
    """Return whether the node reports its commits, or need not report them because it does not lead."""
    return has_commits(inputs) or not _leads(inputs)


def reports_timers(node: Node, now: float) -> bool:
    """Return whether Raft's timers still arrive, in the node's telemetry or in its in-memory metrics."""
    return now - max(node.telemetry_at, node.timed_at) < _RECENT


def _timers(inputs: CheckInput) -> bool:
    """Return whether the leader's sidecar has the commit times, or the latency of the write probes."""
    node = inputs.state.node
    heard = has_timers(inputs) if Timer.COMMIT in node.timers else reports_timers(node, inputs.now)
    probe = inputs.sidecar.write_probe
    return heard or (probe is not None and probe.result is not WriteResult.CANT_TELL) or not _leads(inputs)


def _terms(inputs: CheckInput) -> bool:
    status = inputs.state.node.status
    return (
        status is not None
        and status.term is not None
        and all(member.term is not None for member in _healthy(inputs.state))
    )


def _certificates(inputs: CheckInput) -> bool:
    """Return whether the sidecar can see when the certificates expire, or has no sign that TLS is in use.

    The sidecar can get a certificate from the node's API. If it gets none, and a Raft port closes the probes'
    connections, that port probably uses TLS with a certificate that the sidecar can't see.
    """
    if inputs.sidecar.api_certificate or (inputs.sidecar.profile.has_seal and inputs.status):
        return True
    others = (member for member in inputs.state.members.values() if not member.probes[ProbeKind.TCP].total)
    return all(
        inputs.now - max(member.evidence.opaque_at, member.evidence.process_at) >= _RECENT
        for member in others
    )


def has_status(inputs: CheckInput) -> bool:
    """Return whether the node reports its status."""
    return inputs.status is not None


def has_commits(inputs: CheckInput) -> bool:
    """Return whether the node reports what it has stored and committed."""
    return inputs.status is not None and None not in {
        inputs.status.commit_index,
        inputs.status.last_log_index,
    }


def has_timers(inputs: CheckInput) -> bool:
    """Return whether a source that reports the duration of commits is up."""
    return reports_timers(inputs.state.node, inputs.now) or bool(inputs.state.inputs.up.get("observer"))


def has_disk(inputs: CheckInput) -> bool:
    """Return whether the sidecar can measure the node's disk."""
    return inputs.sidecar.free_disk is not None


MAIN_LOOPS: Final = Need(
    "main_loop",
    "whether the main loop of each member works",
    "give the sidecar a token that can read the metrics of the server, or use its telemetry",
    lambda inputs: not unheard_main_loops(inputs.state, inputs.now),
    without_api=f"{_PROBE_ALL}; with gRPC, use the telemetry of the node",
)
LOGS: Final = Need(
    "log",
    "which log entries each member has",
    "give each sidecar a token for the API of its node, and let the sidecars reach each other",
    lambda inputs: all(inputs.now - member.log_at < _RECENT for member in _healthy(inputs.state)),
    without_api=f"{_PROBE_ALL}; with gRPC, {_DESCRIBE}",
)
LEADER: Final = Need(
    "leader",
    "whether there is a leader",
    "give the sidecar a token for the API of the node",
    lambda inputs: inputs.leader.exists is not None,
    without_api=_DESCRIBE,
)
COMMITS: Final = Need(
    "commits",
    "what the leader commits",
    "give the sidecar a token for the API of the node",
    _commits,
    _DESCRIBE,
)
COMMIT_TIMES: Final = Need(
    "commit_times",
    "how long commits take",
    "give the sidecar a token that can read the metrics of the server, or use its telemetry",
    _timers,
    without_api="use the telemetry of the node",
)
REQUESTS: Final = Need(
    "requests",
    "whether the leader serves requests",
    "give the sidecar a token for the API of the node",
    lambda inputs: inputs.state.node.requested_at > NEVER or not _leads(inputs),
    without_api="add the status endpoint of the service (node.api.kind: json)",
)
TERMS: Final = Need(
    "terms",
    "the term of each member",
    "give each sidecar a token for the API of its node",
    _terms,
    without_api=_DESCRIBE,
)
SNAPSHOTS: Final = Need(
    "snapshots",
    "when the node takes snapshots",
    "give the sidecar a token for the API of the node",
    lambda inputs: (
        inputs.state.node.status is not None and inputs.state.node.status.snapshot_index is not None
    ),
    without_api=_DESCRIBE,
)
CERTIFICATES: Final = Need(
    "certificates",
    "when the certificates expire",
    "use https: in node.api.url, or set probe.tls, which needs the key of a server (docs/security.md)",
    _certificates,
)
DISK: Final = Need(
    "disk",
    "how full the node's disk is",
    "set node.data_dir or --data-dir, and let the sidecar's user enter the directories above it. The systemd "
    "unit hides /home, /root and /tmp (docs/installation.md)",
    has_disk,
)
LEADERS_REPORT: Final = Need(
    "leaders_report",
    "what only the leader's sidecar detects",
    "check that the leader's sidecar is running, and that this one can reach it",
    _has_leaders_report,
)
WORKING_CODE: Final = Need(
    "internal_error",
    "the result of a check that failed with an internal error",
    "report this bug, with the error in the sidecar log",
    lambda _: True,
)
"""A placeholder for a check whose condition has raised an exception, and so has no result.

It is a ``Need`` only so that ``doctor`` and the API can list such a check among those that lack evidence. Its
advice is to report the bug.
"""
EXPECTED_VOTERS: Final = Need(
    "expected_voters",
    "how many voters the cluster should have",
    "set cluster.expected_voters",
    lambda inputs: inputs.state.roster.is_stated,
)

_OF_API: Final = (MAIN_LOOPS, LOGS, LEADER, COMMITS, REQUESTS, TERMS, SNAPSHOTS)
WHILE_API_IS_DOWN: Final = {need.name: FIX_API for need in (*_OF_API, COMMIT_TIMES, DISK, EXPECTED_VOTERS)}
"""How to get each kind of evidence (``Need``), by its name, while the node's API is down.

The advice is always to repair the API, because no other setting helps then.
"""

WITHOUT_RAFT_METRICS: Final = {need.name: NO_RAFT_METRICS for need in (MAIN_LOOPS, COMMIT_TIMES)}
"""The advice if the server's metrics arrive without any of Raft's. No other sink would get them either."""

_ADD_SINK: Final = "give observer.Sink() to the go-metrics of hashicorp/raft (observer/README.md)"
WITH_OBSERVER: Final = {need.name: CHECK_OTHERS for need in (MAIN_LOOPS, LOGS, TERMS)}
"""How to get each kind of missing evidence (``Need``), by its name, while a Go observer is connected."""
WITHOUT_SINK: Final = WITH_OBSERVER | {
    MAIN_LOOPS.name: f"a hung disk is not detected: {_ADD_SINK}",
    COMMIT_TIMES.name: _ADD_SINK,
}
"""How to get missing evidence if a Go observer is connected, but its sink gets none of Raft's metrics."""
WITH_SEVERAL_GROUPS: Final = WITH_OBSERVER | {
    MAIN_LOOPS.name: "a hung disk is not detected, because this process has several Raft groups: run one "
    "group in each process, or use plain TCP, or TLS with probe.tls",
    COMMIT_TIMES.name: "run one Raft group in each process: go-metrics does not name the group",
}
"""How to get missing evidence if a Go observer is connected, and its process runs several Raft groups."""


def add_statsd(profile: Profile) -> str:
    """Return how to send the telemetry of a server to its sidecar."""
    address = f"127.0.0.1:{profile.statsd_port}"
    return (
        f'on each host, set telemetry.listen to ["udp:{address}"] (or --telemetry), and add statsd_address = '
        f'"{address}" to the telemetry block of the server'
    )


def with_access(profile: Profile, *, has_telemetry: bool) -> dict[str, str]:
    """Return how to get missing evidence, for a sidecar that has full access to its node's API.

    The keys are the names of the kinds of evidence (``Need``).
    """
    advice = {need.name: CHECK_OTHERS for need in _OF_API}
    lacking = () if has_telemetry else (MAIN_LOOPS.name, COMMIT_TIMES.name)
    return advice | dict.fromkeys(lacking, add_statsd(profile))
