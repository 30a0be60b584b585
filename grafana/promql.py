"""PromQL expressions that several panels share.

They don't use the recording rules, so the dashboards work without them. Grafana's dashboard-linter also
requires ``job`` and ``instance`` in every selector, and the recorded series of a cluster have neither. As in
the rules, only credible sidecars have a vote (docs/development/rules.md).
"""

from __future__ import annotations

from typing import Final

from grafana.states import ALL_ONLINE, NO_DATA, ROLE_NUMBERS, STATE_NUMBERS
from raft_exporter.health.checks import CHECKS

_CLUSTERS: Final = 'cluster=~"$cluster", namespace=~"$namespace"'
SCOPE: Final = f'{_CLUSTERS}, job=~"$job", instance=~"$instance"'
SINCE: Final = "raft_health_check_since_timestamp_seconds"
SIDECAR: Final = "on (cluster, job, instance)"
RATE_INTERVAL: Final = "[$__rate_interval]"
IDENTIFIED: Final = 'id!=""'
REMEMBERED: Final = "1h"
"""How long panels show "no data" for a series that ended."""


def of(metric: str, *matchers: str) -> str:
    """Select the series of a metric that match the variables of the dashboard."""
    return f"{metric}{{{', '.join([*matchers, SCOPE])}}}"


def alerts(*matchers: str) -> str:
    """Select the alerts of the shipped rules that fire, and send a notification."""
    firing = 'alertname=~"Raft.+", alertstate="firing", severity=~"critical|warning"'
    return f"ALERTS{{{', '.join([firing, *matchers, _CLUSTERS])}}}"


def where(label: str, value: str) -> str:
    """Return a label matcher."""
    return f'{label}="{value}"'


ANSWERING: Final = f'raft_node_isolated{{{_CLUSTERS}, job=~"$job"}}'
"""All sidecars that answer. A statement about all of them must not depend on the variable ``instance``."""
CREDIBLE: Final = (
    f"({of('raft_node_isolated')} == 0 unless {SIDECAR} {of('raft_node_in_configuration')} == 0)"
)
"""Sidecars whose node is a member and not isolated."""


def credible(expression: str) -> str:
    """Select the series of credible sidecars."""
    return f"({expression} and {SIDECAR} {CREDIBLE})"


def named(expression: str) -> str:
    """Set the label ``cluster`` to ``.*`` where it is missing, for links to other dashboards."""
    return f'label_replace({expression}, "cluster", ".*", "cluster", "")'


def label(expression: str, name: str, value: str) -> str:
    """Set a label to the same value in all series."""
    return f'label_replace({expression}, "{name}", "{value}", "", "")'


def copied(expression: str, source: str, target: str) -> str:
    """Copy a label if it is not empty."""
    return f'label_replace({expression}, "{target}", "$1", "{source}", "(.+)")'


def events(counter: str) -> str:
    """Return the growth of a counter in each step. Unlike increase(), it counts each event once."""
    return f"({counter} - {counter} offset $__interval > 0)"


_INFO: Final = of("raft_peer_info")
_REMEMBERED_MEMBERS: Final = f"group by (cluster, peer) (last_over_time({_INFO}[{REMEMBERED}]))"


def member(expression: str, *, remembered: bool = True) -> str:
    """Add the label ``member`` to series with ``peer``: the server name in Consul or Nomad, else the id.

    ``remembered`` finds all members of the last hour. With a thousand clusters, this takes a second.
    Otherwise, the result has only leaders and members with a problem, and only if they have a name.
    """
    if remembered:
        names = copied(copied(f"last_over_time({_INFO}[{REMEMBERED}])", "peer", "member"), "name", "member")
    else:
        names = copied(of("raft_peer_name"), "name", "member")
    members = f"topk by (cluster, peer) (1, group by (cluster, peer, member) ({names}))"
    return f"{expression} * on (cluster, peer) group_left (member) {members}"


_NODES: Final = f"last_over_time({of('raft_node_info', IDENTIFIED)}[{REMEMBERED}])"


def node(expression: str) -> str:
    """Add the label ``id`` of the sidecar's node."""
    return f"{expression} * {SIDECAR} group_left (id) topk by (cluster, job, instance) (1, {_NODES})"


_NAMED_NODES: Final = member(copied(_NODES, "id", "peer"))
TARGETS: Final = f"last_over_time({of('raft_up')}[{REMEMBERED}])"
"""Sidecars that answered in the last hour."""
_REPORTERS: Final = (
    "group by (cluster, job, instance, reporter) ("
    f"topk by (cluster, job, instance) (1, {copied(_NAMED_NODES, 'member', 'reporter')}) or {SIDECAR} "
    f"topk by (cluster, job, instance) (1, {copied(_NODES, 'id', 'reporter')}) or {SIDECAR} "
    f"{copied(TARGETS, 'instance', 'reporter')})"
)


ITSELF: Final = copied(f"group by (cluster, job, instance, id) ({of('raft_node_info')})", "id", "peer")
"""Each sidecar with its node as ``peer``."""


def reporter(expression: str) -> str:
    """Add the label ``reporter``: the name of the sidecar's node, or the instance if it is unknown."""
    return f"{expression} * {SIDECAR} group_left (reporter) {_REPORTERS}"


def each_node(expression: str) -> str:
    """Return one line for each node, with its name as ``reporter``. Without any value, there is none.

    Grafana selects the colour of a line by its position. So a node without a value also gets a series. Its
    value is infinite, which Grafana does not draw.
    """
    padded = _padded(expression, SIDECAR, TARGETS)
    return f"max by (cluster, reporter) ({reporter(padded)})"


def each_member(expression: str) -> str:
    """Return the same as :func:`each_node` for series with ``peer``."""
    padded = _padded(expression, "on (cluster, peer)", _REMEMBERED_MEMBERS)
    return f"max by (cluster, reporter) ({copied(member(padded), 'member', 'reporter')})"


def _padded(expression: str, on: str, everyone: str) -> str:
    known = f"{expression} > -Inf"  # without NaN
    return f"({known} or {on} ({everyone} - Inf and on () {known}))"


def by_sidecar(expression: str) -> str:
    """Keep only the labels of a row in a table of sidecars."""
    return named(f"max by (cluster, instance) ({expression})")


SIDECAR_NAMES: Final = named(f"group by (cluster, instance, reporter) ({_REPORTERS})")
"""Adds the label ``reporter`` to such a table."""


# --- Votes of the credible sidecars ------------------------------------------------------------------


def _majority(metric: str, state: str) -> str:
    votes = credible(of(metric, where("state", state)))
    return f"(avg by (cluster, peer) {votes} > bool 0.5)"


_STATE_BY_MAJORITY: Final = " + ".join(
    f"{number} * {_majority('raft_peer_judged_state', state)}" for state, number in STATE_NUMBERS.items()
)
MEMBERS: Final = f"(group by (cluster, peer) ({_INFO}) or on (cluster) {_REMEMBERED_MEMBERS})"
"""The members that any sidecar lists. If none answers: those of the last hour."""
STATE: Final = f"{_STATE_BY_MAJORITY} or on (cluster, peer) {NO_DATA} * {MEMBERS}"
"""The state of each member that a majority detects, as a number of :mod:`grafana.states`."""

STATE_BY_SIDECAR: Final = (
    "sum without (state) ("
    + " or ".join(
        f"{number} * {of('raft_peer_judged_state', where('state', state))}"
        for state, number in STATE_NUMBERS.items()
    )
    + ")"
)
"""The state of each member that each sidecar detects."""

REPORTED_ROLE: Final = (
    "sum without (role) ("
    + " or ".join(
        f"{number} * {of('raft_node_role', where('role', role))}" for role, number in ROLE_NUMBERS.items()
    )
    + ")"
)
ROLE: Final = (
    f"max by (cluster, reporter) ({reporter(REPORTED_ROLE)}) or on (cluster, reporter) "
    f"{NO_DATA} * group by (cluster, reporter) ({_REPORTERS})"
)
"""The role of each node, as a number of :mod:`grafana.states`."""


def _median(expression: str) -> str:
    """Return the value in the middle of all sidecars. Few of them can be isolated while others are not."""
    return f"floor(quantile by (cluster) (0.5, {expression}))"


_VOTERS: Final = of("raft_cluster_members", where("suffrage", "voter"))
_ONLINE: Final = of("raft_cluster_voters_online")
_TOLERANCE: Final = of("raft_cluster_failure_tolerance")
VOTERS: Final = _median(_VOTERS)
ALL_ISOLATED: Final = (
    f"(max by (cluster) ({of('raft_node_isolated')} == 1) unless on (cluster) {ANSWERING} != 1)"
)
FAILURE_TOLERANCE: Final = f"(-1 * {ALL_ISOLATED} or on (cluster) {_median(_TOLERANCE)})"
"""Voters that can fail before the quorum is lost. It is lost if all sidecars that answer are isolated."""
_LOWEST: Final = _median(f"min_over_time({_TOLERANCE}[$__rate_interval])")
LOWEST_FAILURE_TOLERANCE: Final = f"(-1 * {ALL_ISOLATED} or on (cluster) {_LOWEST})"
"""The same since the last step of a panel, so that it also shows short failures."""
# `@ end()` selects the same clusters at every step. The mean also differs if a failed voter was removed.
_MEAN_ONLINE: Final = f"quantile by (cluster) (0.5, avg_over_time({_ONLINE}[$__range] @ end()))"
_LAST_VOTERS: Final = _median(f"{_VOTERS} @ end()")
_LOST_A_VOTER: Final = f"({_MEAN_ONLINE} != ({_LAST_VOTERS} or 0 * {VOTERS}))"
ALWAYS_ONLINE: Final = f"{ALL_ONLINE} * group({VOTERS} and ({_MEAN_ONLINE} == {_LAST_VOTERS}))"
"""One series for all clusters in which all voters were online whenever a sidecar answered."""
_FEWEST_ONLINE: Final = _median(f"min_over_time({_ONLINE}[$__rate_interval])")
REDUCED_FAILURE_TOLERANCE: Final = (
    f"(-1 * {ALL_ISOLATED} or on (cluster) ({ALL_ONLINE} * ({_FEWEST_ONLINE} == {VOTERS}) ^ 0 "
    f"or on (cluster) sgn({_LOWEST} > -Inf)) and on (cluster) {_LOST_A_VOTER})"
)
"""Its sign, or ``ALL_ONLINE``, of the clusters in which a voter was not online at some time of the range."""
WRITES: Final = (
    f"((avg by (cluster) ({of('raft_cluster_writes_possible')} >= 0) != 0.5) > bool 0.5 "
    f"or on (cluster) 0 * {ALL_ISOLATED})"
)
"""Whether the cluster accepts writes, by a majority of the sidecars that can tell. Otherwise, no series."""
_BLOCKING: Final = of(
    SINCE, 'check=~"{}"'.format("|".join(each.name for each in CHECKS if each.stops_writes))
)
_ISOLATED_SINCE: Final = of(SINCE, where("check", "node_isolated"))
BLOCKED_FOR: Final = (
    f"(time() - (min by (cluster) ({_BLOCKING}) or on (cluster) max by (cluster) ({_ISOLATED_SINCE})) "
    f"and on (cluster) {WRITES} == 0)"
)
"""Seconds since writes are blocked."""
KNOWN: Final = f"group by (cluster) ({TARGETS})"
"""Clusters with a sidecar that answered in the last hour."""
SILENT: Final = f"({KNOWN} unless on (cluster) {ANSWERING})"
"""The same, if none answers now."""
OVERRIDDEN: Final = f"group by (cluster, peer) ({of('raft_peer_override_expiry_timestamp_seconds')} > 0)"

_NAMED_LEADER: Final = of("raft_node_leader_info", 'leader!=""')
LEADER: Final = f"topk by (cluster) (1, count by (cluster, leader) ({_NAMED_LEADER} == 1))"
LEADERS_TERM: Final = (
    f"{of('raft_node_term')} and {SIDECAR} {of('raft_node_role', where('role', 'leader'))} == 1"
)
SIDECAR_DOWN: Final = f"({of('up')} == 0 and {SIDECAR} {TARGETS})"
"""Sidecars that answered in the last hour, but do not answer now."""
MEMBER_WITHOUT_SIDECAR: Final = (
    f"(group by (cluster, peer) ({copied(node(SIDECAR_DOWN), 'id', 'peer')}) "
    f"and on (cluster, peer) {MEMBERS} unless on (cluster, peer) {ITSELF})"
)
"""Their members, unless they were removed or have a new sidecar."""
LOG_LAG: Final = (
    f"max by (cluster, peer) (clamp_min(({of('raft_node_last_log_index')} and {SIDECAR} "
    f"{of('raft_node_role', where('role', 'leader'))} == 1) - {SIDECAR} group_right () "
    f"{of('raft_peer_last_log_index')}, 0))"
)


def _limits() -> str:
    limits = of("raft_exporter_threshold_seconds", 'threshold=~"suspect_after|gone_after"')
    for key, state in (("suspect_after", "suspect"), ("gone_after", "offline")):
        limits = f'label_replace({limits}, "threshold", "{state}", "threshold", "{key}")'
    return limits


LIMITS: Final = _limits()
"""The times without contact after which a member has the state in the label ``threshold``."""
