"""All metrics: names, types, labels and help texts.

``make generate`` generates docs/metrics.md from this module.
"""

from enum import StrEnum
from typing import Final

from msgspec import Struct


class MetricType(StrEnum):
    """The Prometheus type of a metric."""

    GAUGE = "gauge"
    COUNTER = "counter"
    HISTOGRAM = "histogram"
    INFO = "info"


class Metric(Struct, frozen=True):
    """One metric family."""

    name: str
    kind: MetricType
    help: str
    labels: tuple[str, ...] = ()

    @property
    def family(self) -> str:
        """The name without the suffix of its type."""
        suffixes = {MetricType.COUNTER: "_total", MetricType.INFO: "_info"}
        return self.name.removesuffix(suffixes.get(self.kind, ""))

    @property
    def names(self) -> set[str]:
        """The name of the metric, and the names of its series, such as a histogram's ``_bucket``."""
        suffixes = ("", "_bucket", "_count", "_sum") if self.kind is MetricType.HISTOGRAM else ("",)
        return {self.name + suffix for suffix in suffixes}


_G, _C, _H, _I = MetricType.GAUGE, MetricType.COUNTER, MetricType.HISTOGRAM, MetricType.INFO
_UNKNOWN = "NaN if unknown."

NODE_UP: Final = Metric(
    "raft_up",
    _G,
    "Whether the node is up, which means that it has just reported its status. If no source reports a "
    "status, an answer to a Raft probe counts instead. A sealed server is not up.",
)
NODE_INFO: Final = Metric(
    "raft_node_info",
    _I,
    "Information about the node next to this sidecar. Unknown labels are empty.",
    ("id", "address", "kind", "protocol_version"),
)
NODE_VERSION: Final = Metric(
    "raft_node_version_info",
    _I,
    "1, with the version of the server, while it reports its state.",
    ("version",),
)
NODE_CLUSTER: Final = Metric(
    "raft_node_cluster_info",
    _I,
    "1, with the id of the server's cluster, while the server reports that id. Vault and OpenBao report it.",
    ("cluster_id",),
)
NODE_SEALED: Final = Metric(
    "raft_node_sealed",
    _G,
    f"Whether the server runs, but is sealed. A server without data calls itself sealed too. {_UNKNOWN}",
)
NODE_CERTIFICATE_EXPIRY: Final = Metric(
    "raft_node_certificate_expiry_timestamp_seconds",
    _G,
    "Unix time at which the server's certificate expires. api: the API's certificate, read every 30 s. "
    "raft: the Raft port's certificate, with probe.tls. Only verified certificates have a series.",
    ("port",),
)
NODE_ROLE: Final = Metric("raft_node_role", _G, "1 for the node's current role, else 0.", ("role",))
NODE_TERM: Final = Metric("raft_node_term", _G, f"Current term of the node. {_UNKNOWN}")
NODE_LAST_LOG_INDEX: Final = Metric(
    "raft_node_last_log_index",
    _G,
    f"Index of the last entry in the node's log. {_UNKNOWN}",
)
NODE_COMMIT_INDEX: Final = Metric(
    "raft_node_commit_index",
    _G,
    f"Index of the last committed entry. On Vault and OpenBao, it equals the applied index. {_UNKNOWN}",
)
NODE_APPLIED_INDEX: Final = Metric(
    "raft_node_applied_index", _G, f"Index of the last entry that the node's FSM has applied. {_UNKNOWN}"
)
NODE_SNAPSHOT_INDEX: Final = Metric(
    "raft_node_snapshot_index", _G, f"Index of the last entry in the node's latest snapshot. {_UNKNOWN}"
)
NODE_FSM_PENDING: Final = Metric(
    "raft_node_fsm_pending", _G, f"Log entries waiting for the node's FSM. {_UNKNOWN}"
)
NODE_DISK_FREE: Final = Metric(
    "raft_node_disk_free_bytes", _G, f"Free space on the node's data disk. {_UNKNOWN}"
)
NODE_DATA: Final = Metric(
    "raft_node_data_bytes",
    _G,
    "Size of the node's Raft data. log: raft.db or the write-ahead log. snapshots: the snapshots. state: "
    "vault.db or db.sqlite. There is no series unless the sidecar may list the directory.",
    ("part",),
)
NODE_VOTER: Final = Metric("raft_node_voter", _G, f"Whether the node is a voter of the cluster. {_UNKNOWN}")
NODE_IN_CONFIGURATION: Final = Metric(
    "raft_node_in_configuration",
    _G,
    f"Whether the node is in the Raft configuration of the cluster. {_UNKNOWN}",
)
NODE_HAS_LEADER: Final = Metric(
    "raft_node_has_leader", _G, "Whether the node has a leader. NaN without a recent status of the node."
)
NODE_ISOLATED: Final = Metric(
    "raft_node_isolated",
    _G,
    "Whether this node reaches less than a majority of the voters, itself included. Members that an "
    "isolated node can't reach are unknown, not offline.",
)
NODE_LEADER_INFO: Final = Metric(
    "raft_node_leader_info",
    _G,
    "1 for the current leader. The labels are empty if there is none.",
    ("leader", "address"),
)
NODE_LEADER_SILENCE: Final = Metric(
    "raft_node_leader_silence_seconds",
    _G,
    "Time since the last contact with the leader. On the leader: time since the last sign of its main loop. "
    "NaN if no source reports the contacts.",
)
NODE_MAIN_LOOP_SILENCE: Final = Metric(
    "raft_node_main_loop_silence_seconds",
    _G,
    "Time since the last sign of the node's main loop, in a Raft probe or in telemetry, or since the sidecar "
    "started. NaN if no source shows the main loop.",
)
NODE_LEADER_CHANGES: Final = Metric(
    "raft_node_leader_changes_total",
    _C,
    "Leader changes: a new leader, or a new term of the same leader. The first leader does not count.",
)
NODE_ELECTIONS: Final = Metric(
    "raft_node_elections_total",
    _C,
    "Number of times the node became a candidate, pre-votes included. An API can miss a candidacy that "
    "fails within a second.",
)

NODE_OPERATIONS: Final = Metric(
    "raft_node_operations_total",
    _C,
    "Operations of the node, as hashicorp/raft measures them. commit: commits of this node as leader. "
    "store_logs: writes to the log store. Without telemetry, it grows every 10 s, and not on a Vault "
    "standby.",
    ("operation",),
)
NODE_OPERATION_SECONDS: Final = Metric(
    "raft_node_operation_seconds_total", _C, "Total duration of these operations.", ("operation",)
)
NODE_OPERATION_P99: Final = Metric(
    "raft_node_operation_p99_seconds",
    _G,
    f"99th percentile duration of recent operations. Needs telemetry. {_UNKNOWN}",
    ("operation",),
)
NODE_THREAD_SATURATION: Final = Metric(
    "raft_node_thread_saturation",
    _G,
    f"Share of time that a hashicorp/raft thread is busy. main: main loop. fsm: state machine. {_UNKNOWN}",
    ("thread",),
)
# The metrics from here to ``ALONE`` export the sidecars' decisions, and the alert rules read most of them.
# Their labels have a prefix, so that no label of a target collides with them.
ALERT: Final = Metric(
    "raft_cluster_alert",
    _G,
    "The weight of each open alert. The whole part is raft_cluster_witness of this sidecar, 4 if "
    "the problem is proven, or 0 after a suspicion has ended. The fraction ranks the texts. "
    "After the end of its problem, it stays for a minute, "
    "and is then 0 for five minutes. raft_title and raft_text say what is wrong. raft_step is the first "
    "step, which continues in raft_more. raft_section is the anchor in the runbook. The texts can change in "
    "any version, except for the step of a problem that has ended, and 'All voters work.' at the end of "
    "a resolution. For quorum_at_risk, raft_missing has the ids of the missing voters. "
    "raft_url is this sidecar, or another one while this node is down. "
    "After the end of the problem, raft_resolution says what is true now. "
    "raft_worsened is true if the alert follows one of the same check that had a milder effect. "
    "raft_subject is what the check is about: cluster, member, or node, which only its own sidecar can "
    "judge. raft_repair is the raft_cluster_repair that ends the alert if this sidecar is silent, or none.",
    (
        *("raft_check", "raft_peer", "raft_member", "raft_severity", "raft_section"),
        *("raft_subject", "raft_repair"),
        *("raft_title", "raft_text", "raft_step", "raft_more", "raft_resolution"),
        *("raft_missing", "raft_worsened", "raft_url"),
    ),
)
WITNESS: Final = Metric(
    "raft_cluster_witness",
    _G,
    "How much this sidecar knows. 4: it can judge the cluster. 2: it has no proof that writes work. "
    "1: it does not know the members, or it finds no majority and too few sidecars confirm that. "
    "0: its node is not a member. "
    "The labels name its node, and the address at which it was scraped.",
    ("raft_peer", "raft_member", "raft_url"),
)
PEER: Final = Metric(
    "raft_cluster_peer",
    _G,
    "1 for each member. 0 if an override at any sidecar mutes it. -1 if its server is away or has just "
    "returned, or if this sidecar is alone: a failed scrape of its sidecar then opens no ticket. "
    "raft_override is the state of its override at this sidecar.",
    ("raft_peer", "raft_member", "raft_override", "raft_url"),
)
LEADER_TERM: Final = Metric(
    "raft_cluster_leader_term",
    _G,
    "The term of this node while it leads, and then 0 for five minutes.",
    ("raft_peer", "raft_member", "raft_url"),
)
WAIT: Final = Metric(
    "raft_cluster_wait_seconds",
    _G,
    "Seconds until a member that is away exceeds cluster.restart_time. Its problems notify only then.",
    ("raft_peer", "raft_member"),
)
AWAY: Final = Metric(
    "raft_cluster_away",
    _G,
    "1 while this sidecar can judge the cluster, and the member's raft_cluster_peer is -1. Then 0 for five "
    "minutes. A healthy cluster has no series, so the rules can read it often.",
    ("raft_peer",),
)
REPAIR: Final = Metric(
    "raft_cluster_repair",
    _G,
    "Exists for about five minutes after the sidecars have seen a problem end. raft_repair is writes (1) if "
    "writes worked then. A second series has tolerance (2) if a voter could also fail. The rules then ignore "
    "the last samples of a silent sidecar.",
    ("raft_repair",),
)
SHARE: Final = Metric(
    "raft_cluster_share",
    _G,
    "1 divided by the number of members, or 0 if this node is not one or does not know them. Removed members "
    "count until they are replaced. If the sum of a cluster is above 1, it has too many sidecars.",
)
IDENTITY: Final = Metric(
    "raft_cluster_identity",
    _G,
    "1 for each of the newest ids by which this sidecar knows the cluster's data. Prometheus remembers them, "
    "in case all sidecars lose their memory together with the data.",
    ("raft_id",),
)
EMPTY: Final = Metric(
    "raft_cluster_empty",
    _G,
    "Exists while the server has no data, and this sidecar has never known it with any.",
)
ACCEPTANCE: Final = Metric(
    "raft_cluster_acceptance",
    _G,
    "Exists for two hours after accept-loss. With --announce, the Unix time at which these end. Otherwise 0.",
)
ALONE: Final = Metric(
    "raft_cluster_alone",
    _G,
    "Number of voters that the cluster should have. Exported only while the node knows no other member, not "
    "while known members are unreachable. raft_id is the id of the cluster, or else of the node. Several "
    "ids mean that the servers are in separate clusters.",
    ("raft_id",),
)

CLUSTER_MEMBERS: Final = Metric(
    "raft_cluster_members", _G, f"Members of the cluster, by suffrage. {_UNKNOWN}", ("suffrage",)
)
CLUSTER_QUORUM: Final = Metric("raft_cluster_quorum", _G, f"Voters needed for a majority. {_UNKNOWN}")
CLUSTER_VOTERS_ONLINE: Final = Metric(
    "raft_cluster_voters_online",
    _G,
    "Online voters, including this node. NaN while the state of any voter is unknown.",
)
CLUSTER_FAILURE_TOLERANCE: Final = Metric(
    "raft_cluster_failure_tolerance",
    _G,
    "Voters that can fail, whichever they are, before the cluster loses its quorum. Negative only if the "
    "quorum is lost. An override never raises it. NaN while the state or the log of a voter is unknown.",
)
CONFIGURATION_INDEX: Final = Metric(
    "raft_configuration_index",
    _G,
    "Log index of the Raft configuration. NaN if it is unknown: hashicorp/raft up to 1.7.3 does not "
    "report it, but a Go service can (observer.Config.ConfigurationIndex).",
)

HEALTH_CHECK: Final = Metric(
    "raft_health_check",
    _G,
    "Whether the health check is active at this sidecar, and not muted. peer is the member that it is about, "
    "or empty.",
    ("check", "peer"),
)
HEALTH_CHECK_SINCE: Final = Metric(
    "raft_health_check_since_timestamp_seconds",
    _G,
    "Unix time at which the condition of each active health check became true.",
    ("check", "peer"),
)
WRITES: Final = Metric(
    "raft_cluster_writes_possible", _G, f"Whether clients can write through most servers. {_UNKNOWN}"
)
EFFECT: Final = Metric(
    "raft_cluster_effect",
    _G,
    f"0: writes blocked, 1: at risk, 2: restarting, 3: needs attention, 4: healthy. {_UNKNOWN}",
)
BLIND_CHECK: Final = Metric(
    "raft_health_check_blind",
    _G,
    "1 for each health check that can't work at the moment: the sidecar can't see what it needs. There "
    "is no series for the others. `raft-exporter doctor` names the missing setting.",
    ("check",),
)
WRITE_PROBES: Final = Metric(
    "raft_write_probes_total",
    _C,
    "Write probes through this server, by result: worked, failed or cant_tell. Probes are more frequent at "
    "the start of a failure, and rarer in a hang, so their ratio is not the availability.",
    ("result",),
)
WRITE_PROBE_DURATION: Final = Metric(
    "raft_write_probe_duration_seconds", _H, "Latency of the write probes through this server that worked."
)
WRITES_BLOCKED: Final = Metric(
    "raft_cluster_writes_blocked_seconds_total",
    _C,
    "Time in which the write probes through most voters failed, or took over 2 s. A sidecar without the "
    "others' reports counts by its own probe. There is no series while no probe can tell.",
)

PEER_INFO: Final = Metric(
    "raft_peer_info",
    _G,
    "1 for each member, including this node. name is the member's short name, and can be empty if the short "
    "name equals the id. suffrage is voter, nonvoter, staging or removed. A removed member was offline when "
    "the cluster removed it. It is shown until it returns or is replaced.",
    ("peer", "name", "address", "suffrage"),
)
PEER_NAME: Final = Metric(
    "raft_peer_name",
    _G,
    "1 for each member with a name and an active health check, and for this node if it has a name and "
    "leads. With many clusters, a query reads it faster than raft_peer_info.",
    ("peer", "name"),
)
PEER_ABANDONED: Final = Metric(
    "raft_peer_abandoned",
    _G,
    "1 if the cluster was recovered with peers.json without this member. It must never run with its old "
    "data. The other members have no series.",
    ("peer",),
)
PEER_NOT_COUNTED: Final = Metric(
    "raft_peer_not_counted",
    _G,
    "1 if this voter is online, but does not count for the failure tolerance, as with a full disk. The other "
    "members have no series.",
    ("peer",),
)
PEER_STATE: Final = Metric(
    "raft_peer_state",
    _G,
    "1 for the state of the member, else 0. An override takes precedence over the detected state.",
    ("peer", "state"),
)
PEER_JUDGED_STATE: Final = Metric(
    "raft_peer_judged_state",
    _G,
    "1 for the detected state of the member, else 0. Overrides do not change it.",
    ("peer", "state"),
)
PEER_STATE_AGE: Final = Metric(
    "raft_peer_judged_state_age_seconds",
    _G,
    "Time since the detected state changed. For a recovering member: time since it went offline. With a "
    "store, it continues after a restart of the sidecar.",
    ("peer",),
)
PEER_SILENCE: Final = Metric(
    "raft_peer_silence_seconds",
    _G,
    "Time since the last contact with the member, by source. heartbeat: Raft heartbeats between this "
    "node and the member. raft: Raft probes. sidecar: reports of the member's own sidecar. report: "
    "contacts that other sidecars report. any: this sidecar's own last contact, by a heartbeat or a probe, "
    "without the contacts that other sidecars report. Before the first contact, the source any "
    "counts from when the sidecar began to watch the member. Each other source is NaN before its first "
    "contact, and after it has ended.",
    ("peer", "source"),
)
PEER_LAST_CONTACT: Final = Metric(
    "raft_peer_last_contact_timestamp_seconds",
    _G,
    "Unix time of the last contact with the member. 0 if there was none.",
    ("peer",),
)
PEER_LINK: Final = Metric(
    "raft_peer_link_state",
    _G,
    "1 if this sidecar's own link to the member's Raft port is not known to work: no_connection, refused, "
    "no_answer or unknown. After that state ends, 0 for five minutes, and then no series.",
    ("peer", "state"),
)
PEER_HEARTBEATS: Final = Metric(
    "raft_peer_heartbeats_total",
    _C,
    "Heartbeats that this node sent as leader, and that the member answered.",
    ("peer",),
)
PEER_HEARTBEAT_FAILURES: Final = Metric(
    "raft_peer_heartbeat_failures_total",
    _C,
    "Failed heartbeats that this node sent as leader. Raft retries less often after each failure, so "
    "this does not measure time.",
    ("peer",),
)
PEER_HEARTBEAT_DURATION: Final = Metric(
    "raft_peer_heartbeat_duration_seconds",
    _H,
    "Round-trip time of answered heartbeats.",
    ("peer",),
)
PEER_PROBES: Final = Metric(
    "raft_peer_probes_total",
    _C,
    "Probes of the member. raft: Raft request. tls: TLS handshake with Vault or OpenBao. tcp: connection "
    "to a port with another protocol. sidecar: report of its sidecar. A probe without an answer counts "
    "once per timeout.",
    ("peer", "probe"),
)
PEER_PROBE_FAILURES: Final = Metric(
    "raft_peer_probe_failures_total",
    _C,
    "Failed probes of the member, by reason.",
    ("peer", "probe", "reason"),
)
PEER_PROBE_DURATION: Final = Metric(
    "raft_peer_probe_duration_seconds",
    _H,
    "Round-trip time of answered probes. For Raft probes, it is the latency of the member's main loop.",
    ("peer", "probe"),
)
PEER_TERM: Final = Metric(
    "raft_peer_term", _G, f"Term of the member at the last contact. {_UNKNOWN}", ("peer",)
)
PEER_LAST_LOG_INDEX: Final = Metric(
    "raft_peer_last_log_index", _G, f"Last log index of the member at the last contact. {_UNKNOWN}", ("peer",)
)
PEER_AUTOPILOT_HEALTHY: Final = Metric(
    "raft_peer_autopilot_healthy",
    _G,
    "Whether the autopilot regards the member as healthy, up to 30 s ago. Only the leader's sidecar "
    "has series.",
    ("peer",),
)
PEER_TRANSITIONS: Final = Metric(
    "raft_peer_transitions_total", _C, "Changes of the detected state, by new state.", ("peer", "to")
)

PEER_FLAPPING: Final = Metric(
    "raft_peer_flapping",
    _G,
    "Whether the member is flapping: it went offline four times in 15 minutes, or five times in 45.",
    ("peer",),
)
PEER_OVERRIDE: Final = Metric(
    "raft_peer_override",
    _G,
    "1 for the active override of the member: a state, or ignore. Else 0.",
    ("peer", "state"),
)
PEER_OVERRIDE_ACTIVE: Final = Metric(
    "raft_peer_override_active",
    _G,
    "1 for the active override of the member. After it ends, 0 for five minutes, and then no series.",
    ("peer", "state"),
)
PEER_OVERRIDE_EXPIRY: Final = Metric(
    "raft_peer_override_expiry_timestamp_seconds",
    _G,
    "Unix time at which the member's override expires. 0 without an override.",
    ("peer",),
)

THRESHOLD: Final = Metric(
    "raft_exporter_threshold_seconds", _G, "Thresholds of the failure detector.", ("threshold",)
)
BUILD_INFO: Final = Metric(
    "raft_exporter_build_info",
    _G,
    "1, with the versions of the sidecar and of Python.",
    ("version", "python_version"),
)
RELOAD_SUCCESSFUL: Final = Metric(
    "raft_exporter_config_last_reload_successful",
    _G,
    "Whether the last configuration reload succeeded. The start counts as a reload.",
)
RELOAD_SUCCESS_TIMESTAMP: Final = Metric(
    "raft_exporter_config_last_reload_success_timestamp_seconds",
    _G,
    "Unix time of the last successful configuration reload.",
)
SOURCE_UP: Final = Metric(
    "raft_exporter_source_up",
    _G,
    "Whether the source is connected. NaN for an observer that is not configured and has never connected.",
    ("source",),
)
OBSERVATIONS: Final = Metric(
    "raft_exporter_observations_total",
    _C,
    "Observations of hashicorp/raft that the observer sent.",
    ("kind",),
)
OBSERVATIONS_DROPPED: Final = Metric(
    "raft_exporter_observations_dropped_total",
    _C,
    "Observations that the observer dropped because a queue was full.",
)
API_REQUESTS: Final = Metric(
    "raft_exporter_api_requests_total", _C, "Requests that the sidecar sent to the node's API."
)
REJECTED: Final = Metric(
    "raft_exporter_rejected_total", _C, "Rejected input, by source and reason.", ("source", "reason")
)
EVENT_LOOP_LAG: Final = Metric(
    "raft_exporter_event_loop_lag_seconds", _G, "Delay of the last detection cycle."
)
LOG_MESSAGES: Final = Metric("raft_exporter_log_messages_total", _C, "Log messages, by level.", ("level",))
LOG_MESSAGES_SUPPRESSED: Final = Metric(
    "raft_exporter_log_messages_suppressed_total",
    _C,
    "Log messages that were suppressed because they were repeated too often.",
)
STORE_ERRORS: Final = Metric(
    "raft_exporter_store_errors_total", _C, "Database errors. The sidecar continues without the database."
)
CERTIFICATE_EXPIRY: Final = Metric(
    "raft_exporter_certificate_expiry_timestamp_seconds",
    _G,
    "Unix time at which one of the sidecar's own certificates or CAs expires. key is its setting. "
    "For a CA file, an intermediate CA in use counts too.",
    ("key",),
)
INTERNAL_ERROR_COUNT: Final = Metric(
    "raft_exporter_internal_errors_total",
    _C,
    "Unexpected exceptions in the sidecar. Its log has the details. If one occurs during a scrape, that "
    "scrape has only this metric and those of the process.",
    ("raft_url",),
)
SCRAPE_DURATION: Final = Metric(
    "raft_exporter_scrape_duration_seconds", _G, "Time taken to generate this scrape."
)

METRICS: Final[tuple[Metric, ...]] = tuple(
    value for value in list(globals().values()) if isinstance(value, Metric)
)
"""All metrics, in the order of docs/metrics.md."""
