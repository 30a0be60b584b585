"""The state of each member, and which sidecars report it. Part of Raft / Cluster."""

from __future__ import annotations

from grafana import panels, promql, states, tables
from grafana.panels import Built, Size, Words
from grafana.promql import copied, credible, member, of, reporter, where
from grafana.tables import Column

_TO_NODE = (
    "/d/raft-node?${datasource:queryparam}&${cluster:queryparam}&${namespace:queryparam}&var-instance=${__value.raw}"
    "&${__url_time_range}"
)
_NO_SIDECAR = "no sidecar answers"
_BY_MEMBER = "by (cluster, peer)"


def connectivity(size: Size) -> Built:
    """Show the state of each member as each sidecar detects it."""
    return tables.matrix(
        Words(
            "Who reaches whom",
            "Each row is a sidecar, each column a member with the state that this sidecar detects. One row "
            "differs from all others: that node has a network problem. One column has the same state in all "
            "rows: that member has a problem.",
            _NO_SIDECAR,
        ),
        size,
        _detected_by_each(),
        row="from",
        column="to",
        mappings=states.states(),
    )


def _detected_by_each() -> str:
    detected = reporter(member(f"({promql.STATE_BY_SIDECAR})"))
    return f"max by (cluster, from, to) ({copied(copied(detected, 'reporter', 'from'), 'member', 'to')})"


def states_over_time() -> Built:
    """Draw the state of each member."""
    return panels.timeline(
        Words(
            "State of each member",
            "The state that a majority of the sidecars detects. Sidecars of isolated nodes have no vote. If "
            "no other sidecar answers: 'no data' for one hour.",
            _NO_SIDECAR,
        ),
        Size(24, 6),
        (member(f"({promql.STATE})"), "{{member}}"),
        mappings=states.states(),
    )


def details() -> tuple[Built, ...]:
    """Return the tables of members and sidecars."""
    return _members(), _reporters()


def _members() -> Built:
    votes = f"sum by (cluster, peer, state) {credible(of('raft_peer_judged_state'))}"
    voters = f"group {_BY_MEMBER} ({of('raft_peer_info', where('suffrage', 'voter'))})"
    ends = f"max {_BY_MEMBER} ({of('raft_peer_override_expiry_timestamp_seconds')} > 0)"
    overridden = f"max {_BY_MEMBER} ({of('raft_peer_override')}) == 1"
    age = f"quantile {_BY_MEMBER} (0.5, {credible(of('raft_peer_judged_state_age_seconds'))})"
    columns = (
        Column(f"({promql.STATE})", "State", mappings=states.states()),
        Column(f"max {_BY_MEMBER} ({votes})", "Sidecars"),
        Column(f"1000 * (time() - {age})", "Since", unit="dateTimeAsIsoNoDateIfToday", width=125),
        Column(
            f"1000 * max {_BY_MEMBER} ({of('raft_peer_last_contact_timestamp_seconds')} > 0)",
            "Last contact",
            unit="dateTimeFromNow",
            width=140,
        ),
        Column(
            f"({voters} or 0 * group {_BY_MEMBER} ({of('raft_peer_info')}))",
            "Suffrage",
            texts=states.plain({"1": "voter", "0": "nonvoter"}),
        ),
        Column(f"max {_BY_MEMBER} ({of('raft_peer_term')} >= 0)", "Term"),
        Column(promql.LOG_LAG, "Behind"),
        Column(
            f"max {_BY_MEMBER} ({of('raft_peer_flapping')})",
            "Flapping",
            texts=states.plain({"1": "yes", "0": "no"}),
        ),
        Column(
            f"(1000 * {ends} and on (cluster, peer) {overridden})",
            "Override ends",
            unit="dateTimeFromNow",
            width=125,
        ),
    )
    return tables.rows(
        Words(
            "Members",
            "The state that a majority of the sidecars detects. Sidecars: how many detect it. Behind: log "
            "entries that the leader has and the member lacks. An override mutes the alerts of the member.",
            _NO_SIDECAR,
        ),
        Size(24, 7),
        *(column._replace(expression=member(column.expression)) for column in columns),
        labels={"member": "Member", "peer": "", "cluster": "", "namespace": ""},
        widths={"Member": 95},
        sort_by="Member",
    )


def _reporters() -> Built:
    def reported(metric: str, *matchers: str) -> str:
        # The comparison drops NaN, which stands for unknown.
        expression = reporter(f"({of(metric, *matchers)} > {states.NO_DATA_TOLERANCE})")
        return f"max by (cluster, instance, reporter) ({expression})"

    yes_no = states.yes_no(yes="yes", no="no")
    table = tables.rows(
        Words(
            "View of each sidecar",
            "Quorum and failure tolerance as each sidecar counts them. Config: log index of the Raft "
            "configuration. Sidecars of isolated nodes and of "
            "non-members have no vote. Click an instance to open its node.",
            _NO_SIDECAR,
        ),
        Size(24, 7),
        Column(reported("raft_node_isolated"), "Isolated", mappings=states.none_is_good("no")),
        Column(reported("raft_node_in_configuration"), "Member", mappings=yes_no),
        Column(reported("raft_node_has_leader"), "Has leader", mappings=yes_no),
        Column(reported("raft_cluster_failure_tolerance"), "Tolerance", mappings=states.tolerance()),
        Column(reported("raft_cluster_voters_online"), "Online"),
        Column(reported("raft_cluster_quorum"), "Quorum"),
        Column(reported("raft_cluster_members", where("suffrage", "voter")), "Voters"),
        Column(reported("raft_configuration_index"), "Config"),
        labels={"reporter": "Node", "instance": "Instance", "cluster": "", "namespace": ""},
        widths={"Instance": 130},
        sort_by="Node",
    )
    return tables.linked(table, "Instance", "Show this node", _TO_NODE)


def history() -> tuple[Built, ...]:
    """Return the panels of last contact, roles and connectivity over time."""
    return _last_contact(), _roles(), _connectivity_over_time()


def _last_contact() -> Built:
    silence = f"min {_BY_MEMBER} ({of('raft_peer_silence_seconds', where('source', 'any'))})"
    panel = panels.lines(
        Words(
            "Last contact with each member",
            "Time since any sidecar had contact with the member. Dashed lines: detection thresholds "
            "(docs/development/architecture.md).",
            _NO_SIDECAR,
        ),
        Size(12, 8),
        (member(silence), "{{member}}"),
        (f"max by (cluster, threshold) ({promql.LIMITS})", "threshold for {{threshold}}"),
        unit="s",
        from_zero=False,
    )
    return panels.with_thresholds(panels.logarithmic(panel))


def _roles() -> Built:
    return panels.timeline(
        Words(
            "Role of each node",
            "As the node reports it. If its sidecar does not answer: 'no data' for one hour.",
            _NO_SIDECAR,
        ),
        Size(12, 8),
        (promql.ROLE, "{{reporter}}"),
        mappings=states.roles(),
    )


def _connectivity_over_time() -> Built:
    return panels.samples(
        Words(
            "Who reached whom",
            "The state that the sidecar on the left detects for the member on the right. Gap: the sidecar "
            "did not answer.",
            _NO_SIDECAR,
        ),
        Size(24, 14),
        (_detected_by_each(), "{{from}} → {{to}}"),
        mappings=states.states(),
    )
