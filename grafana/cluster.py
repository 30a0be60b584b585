"""Raft / Cluster: what is wrong with one cluster, and whether it accepts writes."""

from grafana_foundation_sdk.builders.dashboard import AnnotationQuery, Dashboard

from grafana import availability, latency, members, palette, panels, promql, states, variables
from grafana.layout import NEEDS_TELEMETRY, collapsed, dashboard
from grafana.panels import Built, Size, Words
from grafana.problems import problems
from grafana.promql import copied, label, member, of, where

_NO_SIDECAR = "no sidecar answers"


def build() -> Dashboard:
    """Build the dashboard. The panels up to "Writes over time" fit on a screen of 1280 x 800 pixels."""
    begun = dashboard(
        "cluster",
        "One Raft cluster: its problems, failure tolerance, leader, writes, members and availability.",
        several_clusters=False,
    )
    for panel in (
        *(_effect(), _writes(), _tolerance(), _voters(), _leader()),
        members.states_now(),
        problems(Size(24, 5), one_cluster=True),
        availability.writes_over_time(),
        members.states_over_time(),
        _commits(),
        members.overview(),
        members.roles_over_time(),
        members.links(),
        members.last_contact(),
        *availability.of_cluster(),
    ):
        begun.with_panel(panel)
    begun.with_row(collapsed("Details", *members.details()))
    begun.with_row(collapsed("History", members.links_over_time(), members.states_by_sidecar_over_time()))
    begun.with_row(collapsed("Latency", *latency.probes()))
    begun.with_row(collapsed(f"Heartbeats and disk latency {NEEDS_TELEMETRY}", *latency.heartbeats()))
    begun.with_row(collapsed("Disks", latency.free_space()))
    return begun.annotation(_state_changes()).annotation(_new_leaders())


def _effect() -> Built:
    return panels.number(
        Words("Effect", "What the problems mean for the cluster.", _NO_SIDECAR),
        Size(5, 3),
        f"min({promql.EFFECT}) or vector({states.UNKNOWN_WRITES})",
        mappings=states.effects(),
    )


def _writes() -> Built:
    minutes = f"clamp_min(floor((time() - ({promql.BLOCKED_SINCE})) / 60), 0) or 0 * {promql.KNOWN}"
    return panels.number(
        Words(
            "Writes", "Whether the cluster accepts writes, or how long they have been blocked.", _NO_SIDECAR
        ),
        Size(4, 3),
        f"max((1 - {promql.WRITES}) * (1 + ({minutes})) - 1) or vector(-2)",
        unit="suffix: min blocked",
        mappings=states.minutes_blocked(),
    )


def _tolerance() -> Built:
    return panels.number(
        Words("Failure tolerance", "How many more voters can fail before the quorum is lost.", _NO_SIDECAR),
        Size(5, 3),
        f"min({promql.FAILURE_TOLERANCE}) or vector({states.NO_DATA_TOLERANCE})",
        # It is not green, because writes can be blocked with any failure tolerance.
        mappings=states.tolerance(enough=palette.NONE),
    )


def _voters() -> Built:
    online = f'count_values by (cluster) ("online", {promql.VOTERS_ONLINE})'
    voters = f'count_values by (cluster) ("voters", {promql.VOTERS})'
    both = f"{online} * on (cluster) group_left (voters) {voters}"
    unknown = label("vector(1)", "text", "unknown")
    return panels.number(
        Words(
            "Voters online",
            "As the best-informed sidecars count them. Unknown while any voter's state is unknown.",
            _NO_SIDECAR,
        ),
        Size(5, 3),
        f'label_join({both}, "text", " of ", "online", "voters") or on () {unknown}',
        name="text",
    )


def _leader() -> Built:
    stalled = f"group by (cluster, peer) ({of('raft_health_check', where('check', 'leader_stalled'))} == 1)"
    leads = f"(0 * {label(stalled, 'note', ', stalled')} or on (cluster) {promql.LEADER})"
    leader = member(leads, members=of("raft_peer_info"))
    none = f"group by (cluster) ({of('raft_node_has_leader')} == 0)"
    return panels.number(
        Words(
            "Leader",
            "The leader with the highest term. Red: it is stalled or missing, so writes are blocked.",
            _NO_SIDECAR,
        ),
        Size(5, 3),
        f'label_join({leader}, "member", "", "member", "note") '
        f"or on (cluster) 0 * {label(none, 'member', 'none')} "
        f"or on () {states.NO_DATA} * {label('vector(1)', 'member', 'no data')}",
        mappings=states.yes_no(yes="leads", no="no writes", bad=palette.OUTAGE),
        name="member",
    )


def _commits() -> Built:
    # The highest index of all nodes does not start again when one of them restarts.
    index = f"max by (cluster) ({of('raft_node_commit_index')} >= 0)"
    commits = f"clamp_min(deriv({index}[1m:5s]), 0) and {index}"
    return panels.lines(
        Words(
            "Commits",
            "Log entries that the cluster committed per second in the last minute.",
            "No node reports its commits.",
        ),
        Size(8, 8),
        (commits, "commits per second"),
        unit="none",
    )


def _new_leaders() -> AnnotationQuery:
    """Mark each new leader in all panels with a time axis."""
    known = of("raft_node_leader_info", 'leader!=""')
    before = f"group by (cluster, leader) ({known} offset $__interval)"
    new = f"group by (cluster, leader) ({known}) unless {before}"
    return _marks("New leader", copied(f"({new})", "leader", "peer")).title_format("{{member}} leads")


def _state_changes() -> AnnotationQuery:
    """Mark state changes in all panels with a time axis. It is off at first: they bury small graphs."""
    changes = of("raft_peer_transitions_total", 'to=~"online|offline|stalled|asymmetric"')
    changed = f"max by (cluster, peer, to) {promql.events(changes)}"
    marks = _marks("State changes", f"({changed})").title_format("{{member}} is {{to}}")
    marks.enable(False).hide(False)
    return marks.text_format("{{cluster}} {{member}} is {{to}}, reported by at least one sidecar")


def _marks(name: str, expression: str) -> AnnotationQuery:
    return (
        AnnotationQuery()
        .name(name)
        .datasource(variables.DATASOURCE)
        .enable(True)
        .hide(True)  # the switch, not the marks
        .icon_color(palette.SKY)
        .step("15s")
        .expr(member(expression))
        .tag_keys("cluster,member")
    )
