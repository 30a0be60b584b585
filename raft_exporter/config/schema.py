"""The configuration keys with their types, limits, defaults and descriptions.

``docs/configuration.md`` is generated from this module. An empty file is a valid configuration, because all
sections have defaults.
"""

import difflib
from collections.abc import Callable
from typing import Annotated, Final, Literal, TypeAlias, get_args

from msgspec import Meta, Struct

from raft_exporter.cluster.limits import MAX_VOTERS
from raft_exporter.cluster.thresholds import Policy
from raft_exporter.config import addresses, alert_labels, durations, names, urls
from raft_exporter.config.strict_yaml import Notation
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS, Limits
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import shown
from raft_exporter.runtime.unix_socket import SOCKET

DEFAULT_OBSERVER_SOCKET = "unix:/run/raft-exporter/observer.sock"
DEFAULT_PORT: Final = 19641
DEFAULT_LISTEN = f":{DEFAULT_PORT}"
_CHECK: Final = "the name of a health check or of its alert"


def _checked(read: Callable[[str], object]) -> Callable[[str], str]:
    """Return a function that checks a text with ``read`` and returns it unchanged."""

    def keep(text: str) -> str:
        read(text)
        return text

    return keep


Interval: TypeAlias = Annotated[
    float, Notation(durations.DURATION, durations.parse_duration), Meta(ge=0.01, le=600.0)
]
HostAndPort: TypeAlias = Annotated[str, Notation(addresses.ADDRESS, _checked(addresses.parse_address))]
ListenAddress: TypeAlias = Annotated[
    str, Notation(addresses.LISTEN_ADDRESS, _checked(addresses.parse_listen_address))
]
ObserverListen: TypeAlias = Annotated[
    str, Notation(addresses.OBSERVER_LISTEN, _checked(addresses.parse_observer_listen))
]
Age: TypeAlias = Annotated[
    float, Notation(durations.DURATION, durations.parse_duration), Meta(ge=60.0, le=366 * 86400.0)
]
Rows: TypeAlias = Annotated[int, Meta(ge=100, le=100_000_000)]
FILE: Final = Notation(names.FILE_PATH, names.parse_file_path)
DIRECTORY: Final = Notation(names.DIRECTORY_PATH, names.parse_directory_path)
FilePath: TypeAlias = Annotated[str, FILE]
DirectoryPath: TypeAlias = Annotated[str, DIRECTORY]
SocketPath: TypeAlias = Annotated[str, Notation(addresses.SOCKET_PATH, addresses.parse_socket_path)]
SidecarUrl: TypeAlias = Annotated[str, Notation(urls.SIDECAR_URL, urls.parse_sidecar_url)]
SidecarTemplate: TypeAlias = Annotated[str, Notation(urls.SIDECAR_TEMPLATE, urls.parse_sidecar_template)]
ApiUrl: TypeAlias = Annotated[str, Notation(urls.API_URL, urls.parse_api_url)]
NodeUrl: TypeAlias = Annotated[str, Notation(urls.NODE_URL, urls.parse_node_url)]
TelemetryListen: TypeAlias = Annotated[
    str, Notation(addresses.TELEMETRY_LISTEN, _checked(addresses.parse_telemetry_listen))
]
HostName: TypeAlias = Annotated[str, Notation(addresses.HOST_NAME, addresses.parse_host_name)]
FieldPath: TypeAlias = Annotated[str, Notation(names.FIELD_PATH, names.parse_field_path)]
Gauge: TypeAlias = Annotated[str, Notation(names.GAUGE, _checked(names.parse_gauge))]
ServerId: TypeAlias = Annotated[str, Notation(names.SERVER_ID, names.parse_server_id)]
Name: TypeAlias = Annotated[str, Notation(names.NAME, names.parse_name)]
TargetLabel: TypeAlias = Annotated[str, Notation(alert_labels.TARGET_LABEL, alert_labels.parse_target_label)]
AlertLabel: TypeAlias = Annotated[str, Notation(alert_labels.ALERT_LABEL, alert_labels.parse_alert_label)]
Link: TypeAlias = Annotated[str, Notation(alert_labels.LINK, alert_labels.parse_link)]
System: TypeAlias = Literal["vault", "nomad", "consul", "rqlite"]
"""The supported systems, in the order of detection. To add one, see ``sources/node_api/registry.py``.

OpenBao counts as Vault. Nomad comes before Consul, since Nomad also answers the path that identifies Consul.
"""
ApiKind: TypeAlias = Literal[System, "json", "prometheus"]
HAS_WRITE_PROBE: Final = frozenset({"vault", "openbao", "consul", "nomad"})
"""The systems whose API has a write that changes no data."""
NO_WRITE_PROBE: Final = "the write probe works only with Vault, OpenBao, Consul and Nomad"
ProbePort: TypeAlias = Literal["plain", System, "tcp"]
"""The kind of a Raft port: plain hashicorp/raft, or a system's framing. ``tcp`` is any other protocol."""


def _system(words: tuple[str, ...]) -> Notation:
    """Return the notation of a key whose value is one of ``words``. It reads ``openbao`` as ``vault``."""
    words = (*words, "openbao")
    expected = ", ".join(f"'{word}'" for word in words)

    def read(text: str) -> str:
        if text not in words:
            raise ConfigError([f"expected one of {expected}, got {shown(text)}"])
        return "vault" if text == "openbao" else text

    return Notation(expected, read)


class TlsConfig(Struct, frozen=True):
    """Settings of a TLS client."""

    ca_file: Annotated[
        FilePath | None,
        Meta(
            description="File with the trusted CA certificates. Default: those of the operating system. Use "
            "the cluster's own CA here."
        ),
    ] = None
    cert_file: Annotated[
        FilePath | None,
        Meta(
            description="File with the client certificate, for servers that require one. The Raft ports of "
            "Consul and Nomad accept only the certificate of a server."
        ),
    ] = None
    key_file: Annotated[FilePath | None, Meta(description="File with its key. Default: 'cert_file'.")] = None
    server_name: Annotated[
        HostName | None,
        Meta(
            description="The name that the server's certificate must have. Default: the host. Set it if all "
            "servers have the same name in their certificates, such as Consul's 'server.dc1.consul'."
        ),
    ] = None
    verify: Annotated[
        bool,
        Meta(
            description="Verify the server's certificate. Without verification, an attacker on the network "
            "can impersonate the server."
        ),
    ] = True

    @property
    def files(self) -> tuple[str | None, ...]:
        """All files. None stands for a file that is not set."""
        return self.ca_file, self.cert_file, self.key_file


class JsonFieldsConfig(Struct, frozen=True):
    """The path of each value in the JSON response: keys and list positions, such as 'raft.peers.0'."""

    id: Annotated[FieldPath | None, Meta(description="The node's Raft server id.")] = None
    address: Annotated[FieldPath | None, Meta(description="The node's Raft address.")] = None
    role: Annotated[
        FieldPath | None,
        Meta(
            description="The node's role: follower, candidate, leader or shutdown, or whether it leads. "
            "Default: derived from the leader."
        ),
    ] = None
    term: Annotated[FieldPath | None, Meta(description="The current term.")] = None
    last_log_index: Annotated[FieldPath | None, Meta(description="The last log index.")] = None
    commit_index: Annotated[FieldPath | None, Meta(description="The commit index.")] = None
    applied_index: Annotated[FieldPath | None, Meta(description="The applied index.")] = None
    snapshot_index: Annotated[FieldPath | None, Meta(description="The index of the last snapshot.")] = None
    fsm_pending: Annotated[
        FieldPath | None, Meta(description="The number of batches waiting for the state machine.")
    ] = None
    leader_id: Annotated[
        FieldPath | None, Meta(description="The leader's server id; empty or null without a leader.")
    ] = None
    leader_address: Annotated[FieldPath | None, Meta(description="The leader's Raft address.")] = None
    last_contact: Annotated[
        FieldPath | None,
        Meta(description="Time since the last contact with the leader: seconds, or text such as '46ms'."),
    ] = None
    servers: Annotated[
        FieldPath | None,
        Meta(
            description="The members: a list of objects or Raft addresses, a map of them by id, or the text "
            "'latest_configuration' of raft.Stats()."
        ),
    ] = None
    server_id: Annotated[FieldPath, Meta(description="In each member: its server id.")] = "id"
    server_address: Annotated[FieldPath, Meta(description="In each member: its Raft address.")] = "address"
    server_suffrage: Annotated[
        FieldPath,
        Meta(description="In each member: voter, nonvoter or staging, or whether it votes."),
    ] = "suffrage"


class LoginConfig(Struct, frozen=True):
    """The login to Vault or OpenBao with a signed token, such as that of a Kubernetes service account."""

    role: Annotated[Name | None, Meta(description="The sidecar's role in this auth method.")] = None
    mount: Annotated[Name, Meta(description="The mount path of the auth method.")] = "kubernetes"
    jwt_file: Annotated[
        FilePath, Meta(description="File with the signed token. Default: the pod's service account token.")
    ] = "/var/run/secrets/kubernetes.io/serviceaccount/token"


class ApiConfig(Struct, frozen=True):
    """The node's HTTP API."""

    url: Annotated[
        ApiUrl | None,
        Meta(description="URL of this node's API. Do not use the URL of a load balancer."),
    ] = None
    kind: Annotated[
        ApiKind | None,
        _system(get_args(ApiKind)),
        Meta(
            description="The system that the node runs. Default: 'json' with 'fields', 'prometheus' with "
            "'leader_gauge', else detected."
        ),
    ] = None
    token_file: Annotated[
        FilePath | None,
        Meta(description="File with the API token, or for basic authentication with 'user:password'."),
    ] = None
    basic_auth: Annotated[
        bool | None,
        Meta(
            description="Use basic authentication instead of a token. rqlite always uses it. Default: "
            "false, unless 'node.system' names a program whose built-in settings turn it on."
        ),
    ] = None
    login: Annotated[
        LoginConfig,
        Meta(description="For Vault and OpenBao: log in instead of using 'token_file'."),
    ] = LoginConfig()
    write_probe: Annotated[
        bool,
        Meta(
            description="For Vault, OpenBao, Consul and Nomad: send a write that changes no data through "
            "this server every 5 s, to measure whether writes work. The token needs one more permission."
        ),
    ] = False
    interval: Annotated[
        Interval | None,
        Meta(description="Time between two requests. Default and maximum: T."),
    ] = None
    timeout: Annotated[
        Interval | None,
        Meta(
            description="Timeout of a request. Default and maximum: 0.8 of the interval. If no sidecar gets "
            "an answer in time, a later answer still shows the leader, for up to 10 s after its request."
        ),
    ] = None
    tls: Annotated[TlsConfig, Meta(description="TLS settings for an https URL.")] = TlsConfig()
    fields: Annotated[
        JsonFieldsConfig, Meta(description="For 'kind: json': the path of each value in the response.")
    ] = JsonFieldsConfig()
    no_leader_status: Annotated[
        Annotated[int, Meta(ge=400, le=599)] | None,
        Meta(description="For 'kind: json': the HTTP status that means that the node knows no leader."),
    ] = None
    leader_gauge: Annotated[
        Gauge | None, Meta(description="For 'kind: prometheus': the series that is 1 while the node leads.")
    ] = None


class NodeConfig(Struct, frozen=True):
    """The node that this sidecar monitors."""

    system: Annotated[
        Name | None,
        Meta(
            description="The program that the node runs, as in the list of 'run --help'. It sets the "
            "defaults of the keys below. Default: detected."
        ),
    ] = None
    id: Annotated[
        ServerId | None, Meta(description="The node's Raft server id. Default: reported by the node.")
    ] = None
    raft: Annotated[
        HostAndPort | None,
        Meta(
            description="The node's Raft address, as the other members know it. The sidecar also probes it, "
            "to detect a hung main loop. Default: reported by the node."
        ),
    ] = None
    heartbeat_timeout: Annotated[
        Interval | None,
        Meta(
            description="HeartbeatTimeout of hashicorp/raft. It applies only if the node does not report its "
            "own. Default: that of its system."
        ),
    ] = None
    data_dir: Annotated[
        DirectoryPath | None,
        Meta(
            description="Data directory of the node, to detect a full disk or a missing volume. Consul, "
            "Nomad and rqlite report it."
        ),
    ] = None
    api: Annotated[ApiConfig, Meta(description="The node's HTTP API.")] = ApiConfig()


class WebConfig(Struct, frozen=True):
    """The HTTP server for metrics, status page and API."""

    listen: Annotated[
        tuple[ListenAddress, ...] | None,
        Meta(
            min_length=1,
            description="Addresses to listen on. ':port' means all addresses, port 0 a free port. Prometheus "
            "and the other sidecars must be able to connect. If you set this key, each host that "
            "reaches the port can read everything, unless it needs a password or a client certificate. The "
            f"line that 'setup' writes does not have that effect. Default: '{DEFAULT_LISTEN}'.",
        ),
    ] = None
    socket: Annotated[
        SocketPath | None,
        Meta(
            description="Unix socket for commands on the same host. Users who can open it can set overrides. "
            f"An empty string disables it. Default: '{SOCKET}', if possible. An instance of the "
            "template unit has its own."
        ),
    ] = None
    token_file: Annotated[
        FilePath | None,
        Meta(
            description="File with the token for changes over TCP. The environment variable "
            "RAFT_EXPORTER_TOKEN overrides it. Without a token, changes are only possible through the socket."
        ),
    ] = None
    config_file: Annotated[
        FilePath | None,
        Meta(
            description="Web configuration file of the Prometheus exporter-toolkit: TLS, basic "
            "authentication, headers. The sidecar reads it and its certificates again when they change."
        ),
    ] = None


class ObserverConfig(Struct, frozen=True):
    """The connection from the Go observer in the node's process."""

    listen: Annotated[
        tuple[ObserverListen, ...] | None,
        Meta(
            description="'unix:/path' or 'tcp:127.0.0.1:19640'. Only loopback hosts are allowed, because the "
            "connection has no authentication. An empty list disables it. Default: "
            f"'{DEFAULT_OBSERVER_SOCKET}', unless 'node.api.url' is set. Without root, it is "
            "'unix:/tmp/raft-exporter-UID/observer.sock'."
        ),
    ] = None


class ProbeConfig(Struct, frozen=True):
    """Probes of the members' Raft ports. A probe is a Raft request that changes nothing in Raft."""

    enabled: Annotated[
        bool,
        Meta(description="Probe the members. Each sidecar keeps one connection to each member open."),
    ] = True
    port: Annotated[
        ProbePort | None,
        _system(get_args(ProbePort)),
        Meta(
            description="Protocol of the Raft ports. With 'tcp', any process that accepts and closes a "
            "connection counts as the member, even a proxy. Default: that of the node's system."
        ),
    ] = None
    tls: Annotated[
        TlsConfig | None, Meta(description="TLS settings for the Raft ports. Without this key, TLS is off.")
    ] = None
    interval: Annotated[
        Interval | None,
        Meta(
            description="Time between two probes of a member. Default: half of T (HeartbeatTimeout, at most "
            "1s), and T if there are more than nine members. Maximum: T."
        ),
    ] = None
    timeout: Annotated[
        Interval | None,
        Meta(
            description="Time after which a probe counts as failed. Default: the interval. A value above T "
            "is accepted, but counts as T. The sidecar sends the next request only after the "
            "response, so that requests do not pile up."
        ),
    ] = None


class PrometheusConfig(Struct, frozen=True):
    """The node's Prometheus endpoint (go-metrics)."""

    url: Annotated[
        NodeUrl | None,
        Meta(description="URL with path and query. Token and TLS settings are those of 'node.api'."),
    ] = None
    interval: Annotated[
        Interval | None,
        Meta(description="Time between two scrapes. Default: half of T."),
    ] = None


class TelemetryConfig(Struct, frozen=True):
    """The node's telemetry (go-metrics). It shows heartbeats without a change to the node's code."""

    listen: Annotated[
        tuple[TelemetryListen, ...],
        Meta(
            description="Addresses for the node's statsd or dogstatsd packets, such as 'udp:127.0.0.1:8125'. "
            "Use loopback addresses, because the packets have no authentication."
        ),
    ] = ()
    relay: Annotated[
        TelemetryListen | None,
        Meta(description="Address of a statsd server that gets a copy of every packet."),
    ] = None
    prometheus: Annotated[
        PrometheusConfig, Meta(description="The node's Prometheus endpoint, instead of packets.")
    ] = PrometheusConfig()


class SidecarConfig(Struct, frozen=True):
    """The address of a member's sidecar."""

    id: Annotated[ServerId, Meta(description="The member's Raft server id.")]
    url: Annotated[SidecarUrl, Meta(description="Base URL of the member's sidecar.")]


class ReportsConfig(Struct, frozen=True):
    """Reports that the sidecars exchange."""

    enabled: Annotated[
        bool,
        Meta(
            description="Fetch the reports of the other sidecars. Without reports, the sidecar can't "
            "distinguish a dead member from a broken network link, and waits longer ('policy.alone_after')."
        ),
    ] = True
    url: Annotated[
        SidecarTemplate,
        Meta(
            description="Address of the other sidecars. {host} is the host of each member's Raft address. "
            "'/sd' returns the same addresses to Prometheus."
        ),
    ] = f"http://{{host}}:{DEFAULT_PORT}"
    sidecars: Annotated[
        tuple[SidecarConfig, ...],
        Meta(description="Sidecars with a different address."),
    ] = ()
    token_file: Annotated[
        FilePath | None,
        Meta(
            description="File with a secret that all sidecars of the cluster share. They then exchange "
            "reports only with sidecars that have the secret. The secret is never sent."
        ),
    ] = None
    tls: Annotated[
        TlsConfig,
        Meta(description="TLS settings for https URLs of other sidecars. With 'cert_file', TLS is mutual."),
    ] = TlsConfig()
    interval: Annotated[
        Interval | None,
        Meta(
            description="Time between two requests to a sidecar. By default, it is 1.5 T while all members "
            "are online, apart from offline non-voters, and half of T otherwise. A value that you set "
            "applies in both cases, and is limited to T."
        ),
    ] = None
    timeout: Annotated[
        Interval | None,
        Meta(description="Timeout of a request. Default and maximum: 0.8 T, or 500ms if that is longer."),
    ] = None


class StoreConfig(Struct, frozen=True):
    """The database that keeps state, overrides and events across restarts."""

    path: Annotated[
        FilePath | None,
        Meta(
            description="Database file. If it is not set, the sidecar has no database. The exception is an "
            "instance of the systemd template unit, such as 'raft-exporter@nomad', which has a "
            "default path. The sidecar renames a damaged file, and creates a new one."
        ),
    ] = None
    journal_rows: Annotated[
        Rows,
        Meta(description="Maximum number of events."),
    ] = 10_000
    journal_age: Annotated[Age, Meta(description="Maximum age of events.")] = 30 * 86400.0


class PeerConfig(Struct, frozen=True):
    """A static member. The Raft configuration replaces static members as soon as a source reports it."""

    id: Annotated[ServerId, Meta(description="The member's Raft server id.")]
    address: Annotated[HostAndPort, Meta(description="The member's Raft address.")]
    suffrage: Annotated[Literal["voter", "nonvoter"], Meta(description="Whether the member votes.")] = "voter"


class LogConfig(Struct, frozen=True):
    """The log on standard error."""

    level: Annotated[
        Literal["debug", "info", "warning", "error"], Meta(description="Minimum level of the messages.")
    ] = "info"
    format: Annotated[Literal["logfmt", "json"], Meta(description="Format of log lines.")] = "logfmt"


class AlertmanagerConfig(Struct, frozen=True):
    """Alertmanagers that get the alerts of the health checks directly, even while Prometheus is down."""

    urls: Annotated[
        tuple[NodeUrl, ...],
        Meta(description="Base URLs of all Alertmanagers. Set 'cluster.name' if Prometheus has that label."),
    ] = ()
    token_file: Annotated[
        FilePath | None, Meta(description="File with a bearer token, or with 'user:password'.")
    ] = None
    tls: Annotated[TlsConfig, Meta(description="TLS settings for https URLs.")] = TlsConfig()
    cluster_label: Annotated[TargetLabel, Meta(description="The label for 'cluster.name'.")] = "cluster"
    labels: Annotated[
        tuple[AlertLabel, ...],
        Meta(
            description="Extra labels for each alert. In a Kubernetes pod, alerts have its 'namespace', "
            "unless 'namespace=' removes it."
        ),
    ] = ()
    runbook_url: Annotated[
        Link | None,
        Meta(description="Address of your copy of the runbook. Default: this sidecar's copy."),
    ] = None
    grafana_url: Annotated[
        Link | None,
        Meta(description="Base URL of Grafana, for the link to the dashboard. Default: the status page."),
    ] = None


MAX_RESTART_TIME: Final = 86400.0


class ClusterConfig(Struct, frozen=True):
    """The cluster."""

    name: Annotated[
        Name | None, Meta(description="The name of the cluster in the alerts for 'alertmanager.urls'.")
    ] = None
    expected_voters: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_VOTERS)] | None,
        Meta(
            description="Number of voters that the cluster should have. Set it to accept a smaller cluster. "
            "Default: the voters that the cluster had, or bootstrap_expect if that is more."
        ),
    ] = None
    restart_time: Annotated[
        Annotated[
            float, Notation(durations.DURATION, durations.parse_duration), Meta(ge=0.0, le=MAX_RESTART_TIME)
        ]
        | None,
        Meta(
            description="How long a server may be away without a notification, such as '5m'. Outages notify "
            "at once. Set the same value on all sidecars, because the shortest one applies. By default, the "
            "alerts about a missing server wait only for 'policy.join_grace'."
        ),
    ] = None


def _check_name(text: str) -> str:
    """Return the name of a health check, given either that name or the name of the check's alert."""
    names = {check.alert: check.name for check in CHECKS} | {check.name: check.name for check in CHECKS}
    if text not in names:
        close = "".join(
            f" (did you mean {each!r}?)" for each in difflib.get_close_matches(text[:64], names, n=1)
        )
        raise ConfigError([f"expected {_CHECK}, got {shown(text)}{close}"])
    return names[text]


class ChecksConfig(Struct, frozen=True):
    """The health checks. Use the same values on all hosts."""

    disabled: Annotated[
        tuple[Annotated[str, Notation(_CHECK, _check_name)], ...],
        Meta(
            description="Checks that raise no alert. Their problems are hidden, unless they block writes. "
            "The sidecar still uses these checks to judge "
            "whether writes work, how many voters can fail, and whether a restart is safe."
        ),
    ] = ()
    free_disk_mib: Annotated[
        Annotated[int, Meta(ge=2, le=2**30)],
        Meta(description="A ticket opens if the data directory has fewer MiB of free space."),
    ] = DEFAULT_LIMITS.free_disk_mib
    certificate_notice: Annotated[
        Age,
        Meta(
            description="A ticket opens this long before a certificate expires, but only in the second half "
            "of its lifetime. If that is under 60 days, only in the last twentieth. For a CA, the ticket "
            "opens up to 90 days ahead."
        ),
    ] = DEFAULT_LIMITS.certificate_notice
    token_notice: Annotated[
        Age,
        Meta(
            description="A ticket opens this long before the sidecar's Vault or OpenBao token expires, if it "
            "can't be renewed, but only in the second half of its lifetime. If that is under 30 days, only "
            "in the last tenth."
        ),
    ] = DEFAULT_LIMITS.token_notice
    slow_write: Annotated[
        Annotated[float, Notation(durations.DURATION, durations.parse_duration), Meta(ge=0.01, le=2.0)],
        Meta(description="Time above which a write at the leader counts as slow, for RaftCommitSlow."),
    ] = DEFAULT_LIMITS.slow_write

    @property
    def limits(self) -> Limits:
        """The keys that the checks compare with."""
        return Limits(self.free_disk_mib, self.certificate_notice, self.token_notice, self.slow_write)


class Config(Struct, frozen=True):
    """The whole configuration. The docstring of each section describes it."""

    node: NodeConfig = NodeConfig()
    web: WebConfig = WebConfig()
    observer: ObserverConfig = ObserverConfig()
    telemetry: TelemetryConfig = TelemetryConfig()
    probe: ProbeConfig = ProbeConfig()
    peers: tuple[PeerConfig, ...] = ()
    """The members, if no source reports them. All hosts can have the same list."""
    cluster: ClusterConfig = ClusterConfig()
    checks: ChecksConfig = ChecksConfig()
    alertmanager: AlertmanagerConfig = AlertmanagerConfig()
    reports: ReportsConfig = ReportsConfig()
    policy: Policy = Policy()
    store: StoreConfig = StoreConfig()
    log: LogConfig = LogConfig()
