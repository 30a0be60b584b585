"""PromQL expressions that several panels share.

They don't use the recording rules, so the dashboards work without them. Grafana's dashboard-linter also
requires ``job`` and ``instance`` in every selector, and the recorded series of a cluster have neither. As in
the rules, only credible sidecars have a vote (docs/development/rules.md).
"""

from __future__ import annotations

from typing import Final

from grafana.states import NO_DATA, NO_DATA_TOLERANCE, ROLE_NUMBERS, STATE_NUMBERS
from raft_exporter.health.checks import CHECKS

SCOPE: Final = 'cluster=~"$cluster", namespace=~"$namespace", job=~"$job", instance=~"$instance"'
SIDECAR: Final = "on (cluster, job, instance)"
IDENTIFIED: Final = 'id!=""'
REMEMBERED: Final = "1h"
"""How long panels show "no data" for a series that ended."""


def of(metric: str, *matchers: str) -> str:
    """Select the series of a metric that match the variables of the dashboard."""
    return f"{metric}{{{', '.join([*matchers, SCOPE])}}}"


def where(label: str, value: str) -> str:
    """Return a label matcher."""
    return f'{label}="{value}"'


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


_INFO: Final = of("raft_peer_info")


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
_TARGETS: Final = f"last_over_time({of('up')}[{REMEMBERED}])"
_REPORTERS: Final = (
    "group by (cluster, job, instance, reporter) ("
    f"topk by (cluster, job, instance) (1, {copied(_NAMED_NODES, 'member', 'reporter')}) or {SIDECAR} "
    f"topk by (cluster, job, instance) (1, {copied(_NODES, 'id', 'reporter')}) or {SIDECAR} "
    f"{copied(_TARGETS, 'instance', 'reporter')})"
)


def reporter(expression: str) -> str:
    """Add the label ``reporter``: the name of the sidecar's node, or the instance if it is unknown."""
    return f"{expression} * {SIDECAR} group_left (reporter) {_REPORTERS}"


# --- Votes of the credible sidecars ------------------------------------------------------------------


def _majority(metric: str, state: str) -> str:
    votes = credible(of(metric, where("state", state)))
    return f"(avg by (cluster, peer) {votes} > bool 0.5)"


_STATE_BY_MAJORITY: Final = " + ".join(
    f"{number} * {_majority('raft_peer_judged_state', state)}" for state, number in STATE_NUMBERS.items()
)
STATE: Final = (
    f"{_STATE_BY_MAJORITY} or on (cluster, peer) "
    f"{NO_DATA} * group by (cluster, peer) (last_over_time({of('raft_peer_info')}[{REMEMBERED}]))"
)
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

_REPORTED_ROLE: Final = (
    "sum without (role) ("
    + " or ".join(
        f"{number} * {of('raft_node_role', where('role', role))}" for role, number in ROLE_NUMBERS.items()
    )
    + ")"
)
ROLE: Final = (
    f"max by (cluster, reporter) ({reporter(_REPORTED_ROLE)}) or on (cluster, reporter) "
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
VOTERS_ONLINE: Final = _median(_ONLINE)
_ALL_ISOLATED: Final = f"(min by (cluster) ({of('raft_node_isolated')}) == 1)"
FAILURE_TOLERANCE: Final = f"(-1 * {_ALL_ISOLATED} or on (cluster) {_median(_TOLERANCE)})"
"""Voters that can fail before the quorum is lost. It is lost if all sidecars that answer are isolated."""
_LOWEST: Final = _median(f"min_over_time({_TOLERANCE}[$__rate_interval])")
LOWEST_FAILURE_TOLERANCE: Final = f"(-1 * {_ALL_ISOLATED} or on (cluster) {_LOWEST})"
"""The same since the last step of a panel, so that it also shows short failures."""
# `@ end()` selects the same clusters at every step. The mean also differs if a failed voter was removed.
_LOST_A_VOTER: Final = (
    f"(quantile by (cluster) (0.5, avg_over_time({_ONLINE}[$__range] @ end())) "
    f"!= {_median(f'{_VOTERS} @ end()')})"
)
REDUCED_FAILURE_TOLERANCE: Final = (
    f"(-1 * {_ALL_ISOLATED} or on (cluster) ({_LOWEST} and on (cluster) {_LOST_A_VOTER}))"
)
"""The same, only of the clusters in which a voter was unknown or not online at some time of the range."""
WRITES: Final = (
    f"(avg by (cluster) ({of('raft_cluster_writes_possible')} >= 0) >= bool 0.5 "
    f"or on (cluster) 0 * {_ALL_ISOLATED})"
)
"""Whether the cluster accepts writes, by a majority of the sidecars that can tell."""
_BLOCKING: Final = "|".join(check.name for check in CHECKS if check.stops_writes)
WRITES_BLOCKED_SINCE: Final = "1000 * min by (cluster) ({})".format(
    of("raft_health_check_since_timestamp_seconds", f'check=~"{_BLOCKING}"')
)
"""In milliseconds, as Grafana expects a time."""
KNOWN: Final = f"group by (cluster) (last_over_time({of('raft_up')}[{REMEMBERED}]))"
"""Clusters with a sidecar that answered in the last hour."""
TOLERANCE_OR_NO_DATA: Final = f"({FAILURE_TOLERANCE} or on (cluster) {NO_DATA_TOLERANCE} * {KNOWN})"

_NAMED_LEADER: Final = of("raft_node_leader_info", 'leader!=""')
LEADER: Final = f"topk by (cluster) (1, count by (cluster, leader) ({_NAMED_LEADER} == 1))"
LEADERS_TERM: Final = (
    f"{of('raft_node_term')} and {SIDECAR} {of('raft_node_role', where('role', 'leader'))} == 1"
)
SIDECAR_DOWN: Final = f"({of('up')} == 0 and {SIDECAR} last_over_time({of('raft_up')}[{REMEMBERED}]))"
"""Sidecars that answered in the last hour, but do not answer now."""
ISOLATED: Final = f"sum by (cluster) ({of('raft_node_isolated')})"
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
