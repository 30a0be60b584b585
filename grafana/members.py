"""The state of each member, and which sidecars report it. Part of Raft / Cluster."""

from grafana import panels, promql, states, tables
from grafana.panels import Built, Size, Words
from grafana.promql import copied, informed, label, member, of, of_own_member, where
from grafana.tables import Column
from raft_exporter.health.checks import CHECKS

_TO_NODE = (
    "/d/raft-node?${datasource:queryparam}&${cluster:queryparam}&${namespace:queryparam}&var-instance=${__value.raw}"
    "&${__url_time_range}"
)
_NO_SIDECAR = "no sidecar answers"
_BY_MEMBER = "by (cluster, peer)"


def states_now() -> Built:
    """Show one tile for each member. The tiles share one row, however many members the cluster has."""
    return panels.tiles(
        Words(
            "Members now",
            "The worst state of each member that an informed sidecar detects. Not counted: it answers, but "
            "the cluster can't rely on it. Survivor's view: each sidecar that answers is cut off from the "
            "majority, so a lost member may still be running.",
            _NO_SIDECAR,
        ),
        Size(24, 3),
        f"({promql.STATE} or {states.NO_DATA} * {promql.MEMBERS})",
        names=member(promql.MEMBERS),
        name="member",
        mappings=states.cluster_states(),
    )


def overview() -> Built:
    """Show one row for each member, the worst state first."""
    itself = f"{promql.REPORTED_ROLE} * {promql.SIDECAR} group_left (peer) {promql.ITSELF}"
    leader = f"{states.ROLE_NUMBERS['leader']} * {promql.LEADER}"
    role = f"max {_BY_MEMBER} ({itself}) or {leader}"
    ends = f"max {_BY_MEMBER} ({of('raft_peer_override_expiry_timestamp_seconds')} > 0)"
    roles = states.plain({str(number): word for word, number in states.ROLE_NUMBERS.items()})
    sealed = f"max {_BY_MEMBER} {of_own_member(of('raft_node_sealed'))} >= 0"
    table = tables.rows(
        Words(
            "Members",
            "State: the worst that an informed sidecar detects. Role: what the node reports. Lag: log "
            "entries that the leader has and the member lacks. Maintenance: its alerts are muted. "
            "Versions appear while they differ.",
            _NO_SIDECAR,
        ),
        Size(24, tables.HEIGHT),
        Column(member(promql.MEMBERS), ""),
        Column(role, "Role", texts=roles, width=85),
        Column(promql.STATE, "State", mappings=states.cluster_states(), width=155),
        Column(promql.LOG_LAG, "Lag", width=70),
        Column(f"1000 * {ends}", "Maintenance until", unit=tables.DATE, width=155),
        Column(_problem(), ""),
        Column(f'count_values {_BY_MEMBER} ("sealed", {sealed})', ""),
        Column(_label_of_member("address", of("raft_peer_info")), ""),
        Column(_label_of_member("version", of_own_member(promql.DIFFERENT_VERSIONS)), ""),
        labels={
            "member": "Member",
            "raft_check": "Problem",
            "sealed": "Seal",
            "address": "Address",
            "version": "Version",
            **dict.fromkeys(("peer", "cluster", "namespace"), ""),
        },
        widths={"Member": tables.NAME_WIDTH, "Seal": 85, "Version": 90},
        keys=promql.MEMBERS,
        wrapped=("Problem",),
        first=("Member", "Role", "State", "Seal", "Problem"),
        sort_by="State",
        then_by=("Member",),
        descending=("State",),
    )
    words = {check.name: check.name.removeprefix("peer_").replace("_", " ") for check in CHECKS}
    words |= {"none": states.DASH, "sidecar_down": "sidecar down"}
    tables.coloured(table, "Seal", states.sealed())
    return tables.with_texts(table, "Problem", states.plain(words))


def _label_of_member(name: str, series: str) -> str:
    """Return one value of a label for each member, even if the sidecars differ."""
    return f"group by (cluster, peer, {name}) (topk {_BY_MEMBER} (1, {series}))"


def _problem() -> str:
    """Return a series for each member, with one of its problems in the label ``raft_check``."""
    down = label(promql.NODE_WITHOUT_SIDECAR, "raft_check", "sidecar_down")
    # Without max(), VictoriaMetrics puts a later series into an earlier one that a comparison has emptied.
    problems = f"max by (cluster, raft_peer, raft_check) ({promql.problems()})"
    found = copied(f"{problems} or on (cluster, raft_peer) {down}", "raft_peer", "peer")
    listed = f"topk {_BY_MEMBER} (1, {found}) and on (cluster, peer) {of('raft_peer_info')}"
    none = label(promql.MEMBERS, "raft_check", "none")
    return f"group by (cluster, peer, raft_check) ({listed} or on (cluster, peer) {none})"


def links() -> Built:
    """Show what each sidecar observes on its link to each member."""
    return tables.matrix(
        Words(
            "Connectivity",
            "Whether each sidecar (row) itself reaches the Raft port of each member (column). One row fails: "
            "that host can't connect. One column fails: that member is down, or its port is blocked.",
            _NO_SIDECAR,
        ),
        Size(24, tables.HEIGHT),
        f'label_replace({_by_each(promql.LINKS)}, "from", "sidecar of $1", "from", "(.+)")',
        row="from",
        column="to",
        mappings=states.links(),
    )


def links_over_time() -> Built:
    """Draw what each sidecar observed on its link to each member."""
    return panels.samples(
        Words(
            "Connectivity over time",
            "Whether the sidecar on the left itself reached the Raft port of the member on the right. Gap: "
            "the sidecar did not answer.",
            _NO_SIDECAR,
        ),
        Size(24, 11),
        (_by_each(promql.LINKS), "sidecar of {{from}} → {{to}}"),
        mappings=states.links(),
    )


def states_by_sidecar() -> Built:
    """Show the state of each member as each sidecar detects it."""
    detected = _by_each(promql.STATE_BY_SIDECAR)
    return tables.matrix(
        Words(
            "What each sidecar sees",
            "The state that each sidecar (row) detects for each member (column). A state also rests on the "
            "other sidecars' reports, so it does not show whether a link works: see Connectivity.",
            _NO_SIDECAR,
        ),
        Size(24, tables.HEIGHT),
        f'label_replace({detected}, "from", "sidecar of $1", "from", "(.+)")',
        row="from",
        column="to",
        mappings=states.states(),
    )


def _by_each(expression: str) -> str:
    return f"max by (cluster, from, to) ({promql.from_and_to(expression)})"


def states_over_time() -> Built:
    """Draw the state of each member."""
    return panels.timeline(
        Words(
            "State of each member",
            "The worst state that an informed sidecar detects: one that has a verdict, and whose node is not "
            "isolated. If all are alone, further rows show their view. If none answers: "
            "'no data' for one hour.",
            _NO_SIDECAR,
        ),
        Size(16, 8),
        # A rebuilt server has a new id, and continues the row of its name.
        (f"max by (cluster, member) ({member(promql.STATE_OR_NO_DATA)})", "{{member}}"),
        (f"max by (cluster, member) ({member(promql.STATE_FOR_SURVIVORS)})", "{{member}}, survivor's view"),
        mappings=states.cluster_states(),
    )


def details() -> tuple[Built, ...]:
    """Return the tables of members and sidecars."""
    return _members(), _reporters(), states_by_sidecar()


def _members() -> Built:
    voters = f"group {_BY_MEMBER} ({of('raft_peer_info', where('suffrage', 'voter'))})"
    age = f"min {_BY_MEMBER} {informed(of('raft_peer_judged_state_age_seconds'))}"
    expiry = of_own_member(of("raft_node_certificate_expiry_timestamp_seconds"))
    healthy = f"min {_BY_MEMBER} ({of('raft_peer_autopilot_healthy')})"
    columns = (
        Column(member(promql.MEMBERS), ""),
        Column(f"1000 * (time() - {age})", "State since", unit=tables.DATE, width=155),
        Column(
            f"1000 * max {_BY_MEMBER} ({informed(of('raft_peer_last_contact_timestamp_seconds'))} > 0)",
            "Last contact",
            unit=tables.DATE,
            width=155,
        ),
        Column(
            f"({voters} or 0 * group {_BY_MEMBER} ({of('raft_peer_info')}))",
            "Suffrage",
            texts=states.plain({"1": "voter", "0": "nonvoter"}),
        ),
        Column(f"max {_BY_MEMBER} ({of('raft_peer_term')} >= 0)", "Term", width=55),
        Column(
            f"max {_BY_MEMBER} ({of('raft_peer_flapping')})",
            "Flapping",
            texts=states.plain({"1": "yes", "0": "no"}),
        ),
        Column(f"1000 * min {_BY_MEMBER} {expiry}", "Certificate expires", unit=tables.DATE, width=155),
        Column(f'count_values {_BY_MEMBER} ("autopilot", {healthy})', ""),
    )
    table = tables.rows(
        Words(
            "Member details",
            "State since and last contact: the latest of all informed sidecars. Certificate: the first to "
            "expire of those that the member's sidecar verifies. Autopilot: what the leader reports.",
            _NO_SIDECAR,
        ),
        Size(24, tables.HEIGHT),
        *columns,
        labels={"member": "Member", "autopilot": "Autopilot", "peer": "", "cluster": "", "namespace": ""},
        widths={"Member": tables.NAME_WIDTH, "Autopilot": 90},
        keys=promql.MEMBERS,
        sort_by="Member",
    )
    return tables.coloured(table, "Autopilot", states.yes_no(yes="healthy", no="unhealthy"))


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
        Size(24, tables.HEIGHT),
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


def last_contact() -> Built:
    """Draw the time since the last contact with each member."""
    silence = f"min {_BY_MEMBER} {informed(of('raft_peer_silence_seconds', where('source', 'any')))}"
    panel = panels.lines(
        Words(
            "Last contact with each member",
            "Time since any informed sidecar had contact with the member. Without contact, it is "
            "suspect above the dotted line, and offline above the dashed one.",
            _NO_SIDECAR,
        ),
        Size(24, tables.HEIGHT),
        (promql.each_member(silence, of("raft_peer_silence_seconds")), "{{reporter}}"),
        (f"max by (cluster, threshold) ({promql.LIMITS})", "threshold for {{threshold}}"),
        unit=panels.SECONDS,
    )
    return panels.with_thresholds(panel)


def roles_over_time() -> Built:
    """Draw the role of each node, and so the leader."""
    return panels.timeline(
        Words(
            "Role of each node",
            "As the node reports it. If its sidecar does not answer: 'no data' for one hour.",
            _NO_SIDECAR,
        ),
        Size(24, 6),
        (promql.ROLE, "{{reporter}}"),
        mappings=states.roles(),
    )


def states_by_sidecar_over_time() -> Built:
    """Draw the state of each member as each sidecar detected it."""
    return panels.samples(
        Words(
            "What each sidecar saw",
            "The state that the sidecar on the left detects for the member on the right. Gap: the sidecar "
            "did not answer.",
            _NO_SIDECAR,
        ),
        Size(24, 11),
        (_by_each(promql.STATE_BY_SIDECAR), "sidecar of {{from}} sees {{to}}"),
        mappings=states.states(),
    )
