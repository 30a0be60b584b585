"""PromQL expressions that several panels share.

The sidecars export a verdict, and the queries only select it. No query may
have more than 1,500 characters, which is room for about eight selectors.
"""

from collections.abc import Mapping
from typing import Final

from grafana.states import (
    ALL_ONLINE,
    LINK_NUMBERS,
    LOST_BY_SURVIVORS,
    NO_DATA,
    NOT_COUNTED,
    ROLE_NUMBERS,
    STATE_NUMBERS,
)
from raft_exporter.health.checks import CHECKS

_CLUSTERS: Final = 'cluster=~"$cluster", namespace=~"$namespace"'
SCOPE: Final = f'{_CLUSTERS}, job=~"$job", instance=~"$instance"'
SINCE: Final = "raft_health_check_since_timestamp_seconds"
SIDECAR: Final = "on (cluster, job, instance)"
RATE_INTERVAL: Final = "[$__rate_interval]"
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


WITNESS: Final = of("raft_cluster_witness")
"""How well each sidecar is informed: 3 or more if it has a verdict, 1 if it is alone."""
# A statement about all sidecars of a cluster must not depend on the variable `instance`.
_ALL_SIDECARS: Final = f'{{{_CLUSTERS}, job=~"$job"}}'
ANSWERING: Final = f"raft_up{_ALL_SIDECARS}"
_HIGHEST: Final = f"max by (cluster) (raft_cluster_witness{_ALL_SIDECARS})"
_ALL_ALONE: Final = f"({_HIGHEST} == 1)"


def verdict(expression: str) -> str:
    """Return the value of the best-informed sidecars of each cluster. If they differ, it is the lowest."""
    others = f"{WITNESS} < on (cluster) group_left () clamp_min({_HIGHEST}, 3)"
    return f"min by (cluster) ({expression} unless {SIDECAR} {others})"


def problems(*matchers: str) -> str:
    """Select the problems of the verdict. Several sidecars export each, and the highest has the best text."""
    # As in the alerts, a sidecar that can judge the cluster (3 or more) is not overruled.
    return f"{of('raft_cluster_alert', *matchers)} > on (cluster) group_left () clamp_max({_HIGHEST}, 3)"


def informed(expression: str) -> str:
    """Select the series of sidecars that have a verdict, and whose node is not isolated."""
    return f"({expression} unless {SIDECAR} ({WITNESS} < 3 or {of('raft_node_isolated')} == 1))"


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


def _seen(selector: str) -> str:
    """Return the series of the last hour. The value is the number of samples, so it is never NaN."""
    return f"count_over_time({selector}[{REMEMBERED}])"


_INFO: Final = of("raft_peer_info")
TARGETS: Final = f"last_over_time({of('raft_up')}[{REMEMBERED}])"
"""Sidecars that answered in the last hour."""
ITSELF: Final = copied(f"group by (cluster, job, instance, id) ({of('raft_node_info')})", "id", "peer")
"""Each sidecar with its node as ``peer``."""


def of_own_member(expression: str) -> str:
    """Add the label ``peer`` to series about the node of a sidecar. It omits nodes that are not members."""
    return f"({expression} * {SIDECAR} group_left (peer) {ITSELF} and on (cluster, peer) {_INFO})"


OBSERVER: Final = f"({of('raft_exporter_source_up', where('source', 'observer'))} == 1)"
"""Sidecars with a connected observer."""


def observed(expression: str) -> str:
    """Select the series of these sidecars, for counters that stay 0 without the observer."""
    return f"({expression} and {SIDECAR} {OBSERVER})"


_WITH_NAME: Final = of("raft_peer_info", 'name!=""')
# A member has one name in the whole time range: its last one.
_LAST_NAMES: Final = f"{_WITH_NAME} @ end() or on (cluster, peer) {_seen(_INFO)}"
_NODES: Final = of("raft_cluster_witness", 'raft_peer!=""')
# The present node comes first, because another server can have had its address.
_LAST_NODES: Final = f"{_NODES} or {SIDECAR} {_seen(_NODES)} or {SIDECAR} {TARGETS}"


def member(expression: str, target: str = "member", members: str = _LAST_NAMES) -> str:
    """Add a label with the member's name to series with ``peer``."""
    names = copied(copied(members, "peer", target), "name", target)
    return f"{expression} + on (cluster, peer) group_left ({target}) 0 * topk by (cluster, peer) (1, {names})"


def _reporters(target: str, nodes: str = _LAST_NODES) -> str:
    for source in ("instance", "raft_peer", "raft_member"):
        nodes = copied(nodes, source, target)
    return f"topk by (cluster, job, instance) (1, {nodes})"


def reporter(expression: str, target: str = "reporter", nodes: str = _LAST_NODES) -> str:
    """Add a label with the name of the sidecar's node, or the instance if it is unknown."""
    return f"{expression} + {SIDECAR} group_left ({target}) 0 * {_reporters(target, nodes)}"


def from_and_to(expression: str) -> str:
    """Name the sidecar and the member. The sidecar answers, so this needs no names from the past."""
    return reporter(member(expression, "to", _INFO), "from", f"{_NODES} or {SIDECAR} {TARGETS}")


def each_node(expression: str, source: str = "") -> str:
    """Return one line for each node, with its name as ``reporter``. Without any value, there is none.

    Grafana selects the colour of a line by its position. So a node without a value also gets a series. Its
    value is infinite, which Grafana does not draw. ``source`` is a shorter way to find whether any has one.
    """
    return f"max by (cluster, reporter) ({reporter(_padded(expression, source, SIDECAR, TARGETS))})"


def each_member(expression: str, source: str = "") -> str:
    """Return the same as :func:`each_node` for series with ``peer``."""
    padded = _padded(expression, source, "on (cluster, peer)", _seen(_INFO))
    return f"max by (cluster, reporter) ({member(padded, 'reporter')})"


def _padded(expression: str, source: str, on: str, everyone: str) -> str:
    # The comparisons remove NaN.
    return f"({expression} > -Inf or {on} ({everyone} - Inf and on () {source or expression} > -Inf))"


def by_sidecar(expression: str) -> str:
    """Keep only the labels of a row in a table of sidecars."""
    return named(f"max by (cluster, instance) ({expression})")


SIDECAR_NAMES: Final = named(f"group by (cluster, instance, reporter) ({_reporters('reporter')})")
"""Adds the label ``reporter`` to such a table."""


# --- States and roles, as numbers of grafana.states --------------------------------------------------


def _table(name: str, numbers: Mapping[str, int]) -> str:
    """Return one series for each value of the label ``name``, with its number."""
    rows = (f'label_replace(vector({number}),"{name}","{word}","","")' for word, number in numbers.items())
    return f"({' or '.join(rows)})"


def _numbered(metric: str, name: str, numbers: Mapping[str, int]) -> str:
    """Return the number of the label value whose series is 1."""
    return f"({of(metric)} == 1) * on ({name}) group_left () {_table(name, numbers)}"


MEMBERS: Final = f"group by (cluster, peer) ({_INFO} or on (cluster) {_seen(_INFO)})"
"""The members that any sidecar lists. If none answers: those of the last hour."""
_STATES: Final = _table("state", {word: number for word, number in STATE_NUMBERS.items() if number})
STATE_BY_SIDECAR: Final = (
    f"({of('raft_peer_judged_state')} * on (state) group_left () {_STATES} "
    f"or {NOT_COUNTED} * {of('raft_peer_not_counted')})"
)
"""Several series for each member and sidecar. The highest value is the state, or ``NOT_COUNTED``.

All other states have the value 0, which is also the number of ``unknown``.
"""
_REACHED: Final = f"max by (cluster, peer) ({of('raft_peer_judged_state', where('state', 'online'))})"
STATE_FOR_SURVIVORS: Final = f"({LOST_BY_SURVIVORS} - {_REACHED} and on (cluster) {_ALL_ALONE})"
STATE: Final = f"(max by (cluster, peer) {informed(STATE_BY_SIDECAR)} or {STATE_FOR_SURVIVORS})"
"""The worst state of each member that an informed sidecar detects, or else what those that are alone see."""
STATE_OR_NO_DATA: Final = (
    f"max by (cluster, peer) ({informed(STATE_BY_SIDECAR)} or {NO_DATA} + 0 * {_seen(_INFO)})"
)
REPORTED_ROLE: Final = _numbered("raft_node_role", "role", ROLE_NUMBERS)
_ROLE_OR_NO_DATA: Final = f"({REPORTED_ROLE} or {SIDECAR} {NO_DATA} + 0 * {TARGETS})"
ROLE: Final = f"max by (cluster, reporter) ({reporter(_ROLE_OR_NO_DATA)})"
"""The role of each node."""


# --- The verdict -------------------------------------------------------------------------------------

_VOTERS: Final = of("raft_cluster_members", where("suffrage", "voter"))
_ONLINE: Final = of("raft_cluster_voters_online")
_TOLERANCE: Final = of("raft_cluster_failure_tolerance")
_WRITES: Final = f"{of('raft_cluster_writes_possible')} >= 0"
VOTERS: Final = verdict(_VOTERS)
FAILURE_TOLERANCE: Final = f"(-1 * {_ALL_ALONE} or {verdict(_TOLERANCE)})"
"""Voters that can fail before the quorum is lost. It is lost if all sidecars that answer are alone."""
ANY_QUORUM: Final = f"raft_cluster_failure_tolerance{_ALL_SIDECARS} >= 0"
"""The sidecars that see a quorum."""
VOTERS_ONLINE: Final = verdict(f"{_ONLINE} >= 0")
_LOWEST: Final = f"min_over_time({_TOLERANCE}[$__rate_interval])"
LOWEST_FAILURE_TOLERANCE: Final = f"(-1 * {_ALL_ALONE} or {verdict(_LOWEST)})"
"""The same since the last step of a panel, so that it also shows short failures."""
# `@ end()` selects the same clusters at every step. The mean also differs if a failed voter was removed.
_STEADY: Final = (
    f"min by (cluster) (avg_over_time({_ONLINE}[$__range] @ end())) == "
    f"max by (cluster) (max_over_time({_VOTERS}[$__range] @ end()))"
)
ALWAYS_ONLINE: Final = f"{ALL_ONLINE} * group({VOTERS} and {_STEADY})"
"""One series for all clusters in which all voters were online whenever a sidecar answered."""
_SIGN: Final = (
    f"({ALL_ONLINE} * sgn(min_over_time({_ONLINE}[$__rate_interval]) == {SIDECAR} {_VOTERS}) "
    f"or {SIDECAR} sgn({_LOWEST} > -Inf))"
)
REDUCED_FAILURE_TOLERANCE: Final = f"-1 * {_ALL_ALONE} or ({verdict(_SIGN)} unless {_STEADY})"
"""Its sign, or ``ALL_ONLINE``, of the clusters in which a voter was not online at some time of the range."""
WRITES: Final = f"({verdict(_WRITES)} or 0 * {_ALL_ALONE})"
"""Whether the cluster accepts writes. If the best-informed sidecars can't tell, there is no series."""
ANY_WRITES: Final = f"(max by (cluster) ({_WRITES}) or 0 * {_ALL_ALONE})"
"""A shorter form of ``WRITES``. It differs only while the sidecars disagree."""
_EFFECT: Final = f"{of('raft_cluster_effect')} >= 0"
EFFECT: Final = f"({verdict(_EFFECT)} or 0 * {_ALL_ALONE})"
"""The worst effect that the best-informed sidecars report. Only Prometheus sees that all are alone."""
CONFIRMED_WRITES: Final = (
    f"min by (cluster) ({_WRITES} and {SIDECAR} {WITNESS} == on (cluster) group_left () ({_HIGHEST} >= 3))"
)
"""The same, but only from sidecars that export a verdict. Without one, problems can be missing."""
OUTAGE_CHECKS: Final = "|".join(check.name for check in CHECKS if check.affects_writes)
"""A regular expression for the names of the checks that affect writes."""
_BLOCKING: Final = of(SINCE, f'check=~"{OUTAGE_CHECKS}"')
_ISOLATED_SINCE: Final = of(SINCE, where("check", "node_isolated"))
BLOCKED_SINCE: Final = f"min by (cluster) ({_BLOCKING}) or max by (cluster) ({_ISOLATED_SINCE})"
"""The Unix time at which writes were blocked, if they are."""
BLOCKED_FOR: Final = f"(time() - ({BLOCKED_SINCE}) and {WRITES} == 0)"
"""Seconds since writes are blocked."""
KNOWN: Final = f"group by (cluster) ({TARGETS})"
"""Clusters with a sidecar that answered in the last hour."""

_NAMED_LEADER: Final = of("raft_node_leader_info", 'leader!=""')
_TERM: Final = f"({of('raft_node_term')} >= 0 or 0 * {of('raft_up')})"
LATEST_LEADER: Final = copied(
    f"topk by (cluster) (1, {_NAMED_LEADER} * {SIDECAR} group_left () {_TERM})", "leader", "peer"
)
"""The leader of the highest term, as ``peer``. The value is the term."""
LEADER: Final = f"group by (cluster, peer) ({LATEST_LEADER})"
SIDECAR_DOWN: Final = f"({of('up')} == 0 and {SIDECAR} {TARGETS})"
"""Sidecars that answered in the last hour, but do not answer now."""
NODE_WITHOUT_SIDECAR: Final = f"{_seen(WITNESS)} unless on (cluster, raft_peer) {WITNESS}"
"""Their nodes as ``raft_peer``, unless they have a new sidecar."""
_IS_LEADER: Final = of("raft_node_role", where("role", "leader"))
LEADS: Final = f"{_IS_LEADER} == 1"
_BEGAN_TO_LEAD: Final = f"max_over_time({_IS_LEADER}[$__interval]) > {_IS_LEADER} offset $__interval"
LEADER_CHANGES: Final = (
    f"max by (cluster) ({events(of('raft_node_leader_changes_total'))} "
    f"and {SIDECAR} ({LEADS} or {_BEGAN_TO_LEAD}))"
)
"""As the sidecar of the new leader counts them. Others can count the same change in a later step."""
_VERSIONS: Final = f"count by (cluster) (group by (cluster, version) (raft_node_version_info{_ALL_SIDECARS}))"
DIFFERENT_VERSIONS: Final = f"({of('raft_node_version_info')} and on (cluster) {_VERSIONS} > 1)"
"""The version of each server, in the clusters that have more than one."""
LOG_LAG: Final = (
    f"max by (cluster, peer) (clamp_min(({of('raft_node_last_log_index')} and {SIDECAR} {LEADS}) "
    f"- {SIDECAR} group_right () {of('raft_peer_last_log_index')}, 0))"
)


def _links() -> str:
    # A link that works has no series. Each member has a time of silence, and even NaN ^ 0 is 1.
    silence = of("raft_peer_silence_seconds", where("source", "any"))
    working = f"{LINK_NUMBERS['connected']} * {silence} ^ 0"
    numbers = {word: number for word, number in LINK_NUMBERS.items() if word != "connected"}
    not_working = _numbered("raft_peer_link_state", "state", numbers)
    return f"({not_working} or on (cluster, job, instance, peer) {working})"


LINKS: Final = _links()
"""What each sidecar itself observes on its link to each member."""


def _limits() -> str:
    limits = of("raft_exporter_threshold_seconds", 'threshold=~"suspect_after|gone_after"')
    for key, state in (("suspect_after", "suspect"), ("gone_after", "offline")):
        limits = f'label_replace({limits}, "threshold", "{state}", "threshold", "{key}")'
    return limits


LIMITS: Final = _limits()
"""The times without contact after which a member has the state in the label ``threshold``."""
