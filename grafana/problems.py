"""The table "Problems": all active health checks, with links to the runbook. It needs no alert rules."""

from __future__ import annotations

from typing import Final

from grafana_foundation_sdk.builders import table
from grafana_foundation_sdk.models.dashboard import ValueMap, ValueMapping, ValueMappingResult

from grafana import palette, states, tables
from grafana.panels import Size, Words
from grafana.promql import LEADERS_TERM, SIDECAR_DOWN, copied, label, member, node, of
from grafana.tables import Column
from raft_exporter.cli.site_rules import RUNBOOK_LINK
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Severity

_PROBLEMS: Final = {check.name: (check.alert, check.severity) for check in CHECKS} | {
    # No sidecar can detect these.
    "split_brain": ("RaftSplitBrain", Severity.CRITICAL),
    "sidecar_down": ("RaftExporterDown", Severity.WARNING),
}
"""The alert and the severity of each problem, by name."""

_QUORUM_LOST: Final = f"sum by (cluster) (1 + ln({of('raft_node_isolated')})) > 0"
"""The number of sidecars, if all are isolated. ln(0) is -Inf, so one selector is enough."""
_SPLIT_BRAIN: Final = f'max by (cluster) (count_values by (cluster) ("term", {LEADERS_TERM})) - 1 > 0'


_CHECKS: Final = f"sum by (cluster, check, peer) ({of('raft_health_check')} == 1)"
_SINCE: Final = of("raft_health_check_since_timestamp_seconds")


def _reports(*, one_cluster: bool) -> str:
    """Return the number of sidecars that report each problem, with the label ``member``.

    For many clusters, only the health checks have the names of members: this is several times faster.
    """
    down = (
        copied(node(SIDECAR_DOWN), "id", "peer") if one_cluster else copied(SIDECAR_DOWN, "instance", "peer")
    )
    others = " or ".join(
        (
            label(_QUORUM_LOST, "check", "quorum_lost"),
            label(_SPLIT_BRAIN, "check", "split_brain"),
            label(f"count by (cluster, peer) ({down})", "check", "sidecar_down"),
        )
    )
    if one_cluster:
        return _named(f"({others} or {_CHECKS})", remembered=True)
    # Each sidecar has a series for node_isolated, so only one operand reads that check.
    # _SINCE has it while it is active, but sidecars of older versions do not export _SINCE.
    few = of("raft_health_check", 'check!="node_isolated"')
    named = member(f"count by (cluster, check, peer) ({few} == 1 or {_SINCE})", remembered=False)
    return f"{named} or on (cluster, check, peer) {copied(f'({_CHECKS} or {others})', 'peer', 'member')}"


def _named(expression: str, *, remembered: bool) -> str:
    """Add the label ``member``: the name, or else the id."""
    named = member(expression, remembered=remembered)
    return f"({named} or on (cluster, check, peer) {copied(expression, 'peer', 'member')})"


_BEGAN: Final = f"min by (cluster, check, peer) ({_SINCE})"


def _described(problem: str) -> str:
    """Replace the labels ``check`` and ``peer`` by ``severity``, ``runbook`` and ``step``."""
    problem = f"({problem})"
    for severity in Severity:
        names = "|".join(name for name, (_, other) in _PROBLEMS.items() if other is severity)
        problem = f'label_replace({problem}, "severity", "{severity}", "check", "{names}")'
    for name, (alert, _) in _PROBLEMS.items():
        problem = f'label_replace({problem}, "runbook", "{alert.lower()}", "check", "{name}")'
    return f"max by (cluster, severity, runbook, step, member) ({copied(problem, 'check', 'step')})"


def _otherwise(severity: str, runbook: str, expression: str) -> str:
    return f" or on () {label(label(expression, 'severity', severity), 'runbook', runbook)}"


_SECTION_WITHOUT_PROBLEMS: Final = "alerts"
_SECTION_WITHOUT_SIDECARS: Final = "raftnoreporters"


def _texts() -> list[ValueMapping]:
    """Show the name of the problem instead of its section of the runbook."""
    texts = {alert.lower(): name.removeprefix("peer_") for name, (alert, _) in _PROBLEMS.items()}
    texts |= {_SECTION_WITHOUT_PROBLEMS: "no problems", _SECTION_WITHOUT_SIDECARS: "no sidecar answers"}
    return states.plain({section: text.replace("_", " ") for section, text in texts.items()})


def _steps() -> list[ValueMapping]:
    """Show the beginning of the advice instead of the name of the check."""
    advice = {check.name: check.action.format(member="the member") for check in CHECKS}
    steps = {name: f"{text.partition('. ')[0].strip('.')}." for name, text in advice.items()}
    for check in CHECKS:
        if check.abandoned_action:
            steps[check.name] += " After a recovery, add new servers instead."
    return states.plain(steps)


def problems(size: Size, *, one_cluster: bool = False) -> table.Panel:
    """List all problems, critical ones first."""
    reports = (
        _described(_reports(one_cluster=one_cluster))
        + _otherwise("ok", _SECTION_WITHOUT_PROBLEMS, f"count({of('raft_up')})")
        + _otherwise("unknown", _SECTION_WITHOUT_SIDECARS, "vector(0)")
    )
    since = _described(_named(f"(1000 * {_BEGAN})", remembered=one_cluster))
    panel = tables.rows(
        Words(
            "Problems",
            "Active health checks. Sidecars: how many report the problem. Click a problem to open its "
            "section of the runbook.",
            "no sidecar answers",
        ),
        size,
        Column(since, "Since", unit="dateTimeFromNow", width=115),
        Column(reports, "Sidecars", width=75),
        labels={
            "severity": "Severity",
            "cluster": "" if one_cluster else "Cluster",
            "namespace": "" if one_cluster else "Namespace",
            "member": "Member",
            "runbook": "Problem",
            "step": "First step",
        },
        widths={"Severity": 75, "Member": 110, "Problem": 130},
        sort_by="Severity",
    )
    tables.coloured(panel, "Severity", _severities())
    tables.with_texts(panel, "Problem", _texts())
    tables.with_texts(panel, "First step", _steps())
    return tables.linked(panel, "Problem", "Open the runbook", f"{RUNBOOK_LINK}#${{__value.raw}}")


def _severities() -> list[ValueMapping]:
    colours = {
        "critical": palette.BAD,
        "warning": palette.IN_DANGER,
        "ok": palette.GOOD,
        "unknown": palette.STATES["unknown"],
    }
    return [
        ValueMap(
            options={
                word: ValueMappingResult(text=word, color=colour, index=place)
                for place, (word, colour) in enumerate(colours.items())
            }
        )
    ]
