"""The labels and annotations of an alert, as Go templates.

``raft-exporter rules`` and the Helm chart replace ``SCOPE`` and ``PLACE`` if the labels have other names.
"""

from __future__ import annotations

from typing import Final

from raft_exporter.cli.site_rules import PLACE, SCOPE
from raft_exporter.health.checks.check import HealthCheck, Subject
from raft_exporter.health.checks.quorum import NO_LEADER, QUORUM_AT_RISK, QUORUM_LOST

_IN: Final = f"{{{{ $in := printf {SCOPE} }}}}"
"""Defines the matchers that select the series of the cluster."""

_EXTERNAL: Final = (
    "{{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}"
)

_EXTERNAL_LABEL: Final = (
    "{{ if $labels.cluster }}{{ with $externalLabels.cluster }}"
    "{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}"
)
"""Prometheus does not add an external label to an alert that has a label of this name."""


def _shown(value: str) -> str:
    return f"{{{{ {value} }}}}"


def _block(head: str, body: str, otherwise: str = "") -> str:
    """Return an ``if``, ``with`` or ``range`` of a template."""
    return _shown(head) + body + (otherwise and _shown("else") + otherwise) + _shown("end")


def _query(promql: str, *more: str) -> str:
    """Return a query. Its first verb stands for the matchers of the cluster."""
    return f"printf `{promql}` {' '.join(('$in', *more))} | query"


def _name_of(peer: str) -> str:
    found = _query("cluster_peer_name:raft_member:last{%s, peer=%q}", peer)
    return _block(f"with {found}", _shown("(first .).Labels.name"), _shown(peer))


def _own(label: str, series: str = "") -> str:
    """Return the value that the sidecar gave a label, also if a target label has the same name."""
    return f"(or {series}.Labels.exported_{label} {series}.Labels.{label})"


def _first_of(variable: str, *queries: str) -> str:
    """Set a variable to the first result that is not empty. Each query costs time at each evaluation."""
    first, *others = queries
    return _shown(f"{variable} := {first}") + "".join(
        _block(f"if not {variable}", _shown(f"{variable} = {each}")) for each in others
    )


def _link(path: str) -> str:
    """Return a URL at a sidecar of the cluster. If any answers, it is one of them."""
    others = "0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}"
    address = _shown('reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance')
    url = _block(
        'with sortByLabel "instance" . | first', f"http{_block('if .Value', 's')}://{address}/{path}"
    )
    return _first_of("$found", _query("raft_exporter_https{%s}"), _query(others)) + _block("with $found", url)


def _members(word: str, states: str, otherwise: str = "") -> str:
    """Return the list of the members that the sidecar of a member reports in one of these states."""
    peer = '"peer", "$1", "exported_peer", "(.+)"'
    found = _query(
        f"topk by (peer) (1, label_replace(raft_peer_info{{%[1]s}}, {peer})) and on (peer) label_replace("
        f'(raft_peer_state{{%[1]s, state=~"{states}", exported_state=""}} '
        f'or raft_peer_state{{%[1]s, exported_state=~"{states}"}}) == 1 '
        f"unless on (job, instance) raft_node_in_configuration{{%[1]s}} == 0, {peer})"
    )
    each = f"{_block('if $i', ',')} {_name_of('$each.Labels.peer')} at {_shown(_own('address', '$each'))}"
    listed = _block('range $i, $each := sortByLabel "peer" .', each)
    return _block(f"with {found}", f" {word}:{listed}.", otherwise)


_ADDRESS: Final = _first_of(
    "$info",
    _query('raft_peer_info{%s, peer=%q, exported_peer=""}', "$labels.peer"),
    _query("raft_peer_info{%s, exported_peer=%q}", "$labels.peer"),
) + _block("with $info", f" Address: {_shown(_own('address', '(first .)'))}.")

_IS_OF_MEMBER: Final = f"eq (or {_own('peer')} ``) (or $labels.peer ``)"


def cause(check: HealthCheck) -> str:
    """Return what a sidecar reports about the problem, and define ``$step``. A known cause comes first."""
    matches = f'eq {_own("check")} "{check.name}"'
    if check.subject is not Subject.CLUSTER:
        matches = f"and ({matches}) ({_IS_OF_MEMBER})"
    found = _query("raft_cluster_check_cause{%s}") + ' | sortByLabel "instance"'
    # Without a cause, the sidecar has no label step, but its target can.
    step = f"(or {_own('step')} ``)"
    names = " ".join(f'"{each.name}"' for each in check.causes)
    take = _shown(f"$cause = {_own('cause')}")
    if names:
        take = _block(f"if eq {step} {names}", take + _shown(f"$step = {step}"), _block("if not $step", take))
    search = _shown("$step := ``") * bool(names) + _block(f"range {found}", _block(f"if {matches}", take))
    # The text of no_leader is about the node of one sidecar.
    return _shown("$cause := ``") + search + _block("with $cause", "{{ . }} ") * (check is not NO_LEADER)


def action(check: HealthCheck, name: str) -> str:
    """Return the first step for the cause, unless the cluster was recovered without the member."""
    usual = check.step(None, name)
    if check.causes:
        known = (_shown(f'else if eq $step "{each.name}"') + check.step(each, name) for each in check.causes)
        usual = _block("if not $step", usual + "".join(known))
    if not check.abandoned_action:
        return usual
    found, instead = _query("raft_peer_abandoned{%s}"), check.abandoned_action.format(member=name)
    if check.subject is not Subject.MEMBER:
        return _block(f"if {found}", instead, usual)
    search = _block(f"range {found}", _block(f"if {_IS_OF_MEMBER}", _shown("$abandoned = true")))
    return _shown("$abandoned := false") + search + _block("if $abandoned", instead, usual)


def where(check: HealthCheck) -> str:
    """Return the members that are down, or the address to go to."""
    if check in {QUORUM_LOST, QUORUM_AT_RISK}:
        # An isolated sidecar can't tell that a member is down.
        unreachable = _members("Unreachable", "unknown") if check is QUORUM_LOST else ""
        return _members("Down", "offline|stalled|recovering", unreachable)
    if check.subject is Subject.NODE:
        found = _query(f'instance:raft_health_check:last{{%s, check="{check.name}", peer=""}}')
        return _block(
            "if $labels.peer", _ADDRESS, _block(f"range {found}", " Sidecar: {{ .Labels.instance }}.")
        )
    return _ADDRESS if check.subject is Subject.MEMBER else ""


def labels_and_annotations(alert: str, severity: str, summary: str, description: str) -> str:
    """Return the end of an alert rule. ``MEMBER`` in a text stands for the name of the member in ``peer``."""
    member = _name_of("$labels.peer")
    if "MEMBER" in summary:
        description += _ADDRESS
    annotations = {
        "summary": f"{_EXTERNAL}{PLACE}: {summary}",
        "description": f"{description} Cluster: {_EXTERNAL}{PLACE}.",
        "runbook_url": _link(f"page/runbook.html#{alert.lower()}"),
        "dashboard_url": _link(""),
    }
    lines = ["labels:", f"  severity: {severity}", f"  external_cluster: '{_EXTERNAL_LABEL}'", "annotations:"]
    for name, text in annotations.items():
        template = text.replace("MEMBER", member)
        lines += [f"  {name}: >-", f"    {_IN if '$in' in template else ''}{template}"]
    return "".join(f"        {line}\n" for line in lines)
