"""The state of each member, and which sidecars report it. Part of Raft / Cluster."""

from __future__ import annotations

from grafana import panels, promql, states, tables
from grafana.panels import Built, Size, Words
from grafana.promql import copied, informed, label, member, of, reporter, where
from grafana.tables import Column
from raft_exporter.health.checks import CHECKS

_TO_NODE = (
    "/d/raft-node?${datasource:queryparam}&${cluster:queryparam}&${namespace:queryparam}&var-instance=${__value.raw}"
    "&${__url_time_range}"
)
_NO_SIDECAR = "no sidecar answers"
_BY_MEMBER = "by (cluster, peer)"


def overview() -> Built:
    """Show one row for each member."""
    itself = f"{promql.REPORTED_ROLE} * {promql.SIDECAR} group_left (peer) {promql.ITSELF}"
    leader = f"{states.ROLE_NUMBERS['leader']} * {promql.LEADER}"
    role = f"max {_BY_MEMBER} ({itself}) or {leader}"
    ends = f"max {_BY_MEMBER} ({of('raft_peer_override_expiry_timestamp_seconds')} > 0)"
    roles = states.plain({str(number): word for word, number in states.ROLE_NUMBERS.items()})
    table = tables.rows(
        Words(
            "Members",
            "State: the worst that an informed sidecar detects. Role: what the node reports. Lag: log "
            "entries that the leader has and the member lacks. Maintenance: an override mutes its alerts.",
            _NO_SIDECAR,
        ),
        Size(24, 7),
        Column(member(promql.MEMBERS), ""),
        Column(role, "Role", texts=roles, width=85),
        Column(promql.STATE, "State", mappings=states.states(), width=95),
        Column(promql.LOG_LAG, "Lag", width=80),
        Column(f"1000 * {ends}", "Maintenance until", unit="dateTimeAsIsoNoDateIfToday", width=155),
        Column(_problem(), ""),
        labels={"member": "Member", "raft_check": "Problem", "peer": "", "cluster": "", "namespace": ""},
        widths={"Member": tables.NAME_WIDTH},
        keys=promql.MEMBERS,
        first=("Member", "Role", "State", "Problem"),
        sort_by="Member",
    )
    words = {check.name: check.name.removeprefix("peer_").replace("_", " ") for check in CHECKS}
    words |= {"none": states.DASH, "sidecar_down": "its sidecar does not answer"}
    return tables.with_texts(table, "Problem", states.plain(words))


def _problem() -> str:
    """Return a series for each member, with one of its problems in the label ``raft_check``."""
    down = label(promql.NODE_WITHOUT_SIDECAR, "raft_check", "sidecar_down")
    # Without max(), VictoriaMetrics puts a later series into an earlier one that a comparison has emptied.
    problems = f"max by (cluster, raft_peer, raft_check) ({promql.problems()})"
    found = copied(f"{problems} or on (cluster, raft_peer) {down}", "raft_peer", "peer")
    listed = f"topk {_BY_MEMBER} (1, {found}) and on (cluster, peer) {of('raft_peer_info')}"
    none = label(promql.MEMBERS, "raft_check", "none")
    return f"group by (cluster, peer, raft_check) ({listed} or on (cluster, peer) {none})"


def connectivity() -> Built:
    """Show the state of each member as each sidecar detects it."""
    return tables.matrix(
        Words(
            "Who reaches whom",
            "Each row is a sidecar, each column a member with the state that this sidecar detects. One row "
            "differs from all others: that node has a network problem. One column has the same state in all "
            "rows: that member has a problem.",
            _NO_SIDECAR,
        ),
        Size(24, 8),
        _detected_by_each(),
        row="from",
        column="to",
        mappings=states.states(),
    )


def _detected_by_each() -> str:
    return f"max by (cluster, from, to) ({reporter(member(promql.STATE_BY_SIDECAR, 'to'), 'from')})"


def states_over_time() -> Built:
    """Draw the state of each member."""
    return panels.timeline(
        Words(
            "State of each member",
            "The worst state that an informed sidecar detects: one that has a verdict, and whose node is not "
            "isolated. If none answers: 'no data' for one hour.",
            _NO_SIDECAR,
        ),
        Size(24, 7),
        (member(promql.STATE_OR_NO_DATA), "{{member}}"),
        mappings=states.states(),
    )


def details() -> tuple[Built, ...]:
    """Return the tables of members and sidecars."""
    return _members(), _reporters()


def _members() -> Built:
    voters = f"group {_BY_MEMBER} ({of('raft_peer_info', where('suffrage', 'voter'))})"
    age = f"min {_BY_MEMBER} {informed(of('raft_peer_judged_state_age_seconds'))}"
    columns = (
        Column(member(promql.MEMBERS), ""),
        Column(f"1000 * (time() - {age})", "State since", unit="dateTimeAsIsoNoDateIfToday", width=155),
        Column(
            f"1000 * max {_BY_MEMBER} ({informed(of('raft_peer_last_contact_timestamp_seconds'))} > 0)",
            "Last contact",
            unit="dateTimeAsIsoNoDateIfToday",
            width=155,
        ),
        Column(
            f"({voters} or 0 * group {_BY_MEMBER} ({of('raft_peer_info')}))",
            "Suffrage",
            texts=states.plain({"1": "voter", "0": "nonvoter"}),
        ),
        Column(f"max {_BY_MEMBER} ({of('raft_peer_term')} >= 0)", "Term"),
        Column(
            f"max {_BY_MEMBER} ({of('raft_peer_flapping')})",
            "Flapping",
            texts=states.plain({"1": "yes", "0": "no"}),
        ),
    )
    return tables.rows(
        Words(
            "Details of each member",
            "State since and last contact: the latest of all informed sidecars.",
            _NO_SIDECAR,
        ),
        Size(24, 7),
        *columns,
        labels={"member": "Member", "peer": "", "cluster": "", "namespace": ""},
        widths={"Member": tables.NAME_WIDTH},
        keys=promql.MEMBERS,
        sort_by="Member",
    )


def _reporters() -> Built:
    def reported(metric: str, *matchers: str) -> str:
        return promql.by_sidecar(of(metric, *matchers))

    yes_no = states.yes_no(yes="yes", no="no")
    table = tables.rows(
        Words(
            "View of each sidecar",
            "Quorum and failure tolerance as each sidecar counts them. "
            "Config: log index of the Raft configuration. Click an instance to open its node.",
            _NO_SIDECAR,
        ),
        Size(24, 7),
        Column(promql.SIDECAR_NAMES, ""),
        Column(reported("raft_node_isolated"), "Isolated", mappings=states.isolated(), width=78),
        Column(reported("raft_node_in_configuration"), "Member", mappings=yes_no, width=78),
        Column(reported("raft_node_has_leader"), "Has leader", mappings=yes_no, width=88),
        Column(
            reported("raft_cluster_failure_tolerance"), "Tolerance", mappings=states.tolerance(), width=95
        ),
        Column(reported("raft_cluster_voters_online"), "Online", width=58),
        Column(reported("raft_cluster_quorum"), "Quorum", width=70),
        Column(reported("raft_cluster_members", where("suffrage", "voter")), "Voters", width=58),
        Column(reported("raft_configuration_index"), "Config", width=58),
        labels={"reporter": "Node", "instance": "Instance", "cluster": "", "namespace": ""},
        widths={"Node": tables.NAME_WIDTH},
        keys=promql.by_sidecar(promql.TARGETS),
        sort_by="Node",
    )
    return tables.linked(table, "Instance", "Show this node", _TO_NODE)


def history() -> tuple[Built, ...]:
    """Return the panels of last contact, roles and connectivity over time."""
    return _last_contact(), _roles(), _connectivity_over_time()


def _last_contact() -> Built:
    silence = f"min {_BY_MEMBER} {informed(of('raft_peer_silence_seconds', where('source', 'any')))}"
    panel = panels.lines(
        Words(
            "Last contact with each member",
            "Time since any informed sidecar had contact with the member. Dashed lines: detection "
            "thresholds (docs/development/architecture.md).",
            _NO_SIDECAR,
        ),
        Size(12, 8),
        (promql.each_member(silence), "{{reporter}}"),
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
