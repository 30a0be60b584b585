"""The table "Problems": what is wrong, why, and the first step.

It counts the votes as the rules do, so it works without them. With them, it also has each alert that fires.
"""

from __future__ import annotations

from typing import Final

from grafana_foundation_sdk.builders import table

from grafana import palette, problem_texts, promql, states, tables
from grafana.panels import Size, Words
from grafana.problem_texts import ABANDONED, CANNOT_TELL, ENDING, NO_ANSWER, NO_PROBLEM
from grafana.promql import SIDECAR, SINCE, alerts, copied, credible, label, member, of, where
from grafana.tables import Column
from raft_exporter.cli.site_dashboards import RUNBOOK_LINK
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Subject
from raft_exporter.health.parts import LOSE_A_VOTER, PARTS

_KEY: Final = "(cluster, check, peer)"
_NO_AGE: Final = -1
"""Not NaN: VictoriaMetrics would drop the row."""
_OF_CLUSTER: Final = "|".join(check.name for check in CHECKS if check.subject is Subject.CLUSTER)
_ONE_SIDECAR: Final = "|".join(check.name for check in CHECKS if check.needs_one_sidecar)
_SEVERITIES: Final = {
    "critical": palette.BAD,
    "warning": palette.IN_DANGER,
    "ok": palette.GOOD,
    "unknown": palette.STATES["unknown"],
}


def _by_problem(aggregation: str, expression: str, labels: str = _KEY) -> str:
    return f'{aggregation} by {labels} (label_replace({expression}, "peer", "", "check", "{_OF_CLUSTER}"))'


def _active(*matchers: str) -> str:
    return f"{of('raft_health_check', *matchers)} == 1"


def _voted(reports: str) -> str:
    """Return the problems that a majority of the credible sidecars reports."""
    votes = _by_problem("count", credible(reports))
    return f"({votes} / on (cluster) group_left () count by (cluster) ({promql.CREDIBLE}) > 0.5)"


def _row(expression: str, name: str) -> str:
    return label(expression, "check", name)


def _causes() -> str:
    """Return one cause for each problem, with the value 1: the one that most sidecars report."""
    labels = "(cluster, check, peer, cause, step)"
    abandoned = label(of("raft_peer_abandoned"), "step", ABANDONED)
    instead = " or ".join(_row(abandoned, check.name) for check in CHECKS if check.abandoned_action)
    reported = _by_problem("sum", of("raft_cluster_check_cause"), labels)
    return f"topk by {_KEY} (1, {_by_problem('group', instead, labels)} or on {_KEY} {reported}) ^ 0"


def _checks() -> str:
    """Return the active health checks with their causes. The value is the age in seconds."""
    ages = f"(time() - {_by_problem('min', of(SINCE))})"
    explained = f"({ages} * on {_KEY} group_left (cause, step) {_causes()} or on {_KEY} {ages})"
    single = _by_problem("group", of(SINCE, f'check=~"{_ONE_SIDECAR}"'))
    return f"{explained} and on {_KEY} ({_voted(of(SINCE))} or {single})"


def _alerts(*matchers: str) -> str:
    """Return the firing alerts. Those that are no health check have their name in the label ``check``."""
    firing = f'label_join({alerts(*matchers)}, "key", "/", "check", "alertname")'
    return f'label_replace({firing}, "check", "$1", "key", "/(.+)")'


def _others(*, one_cluster: bool) -> str:
    """Return the problems without an age."""
    rows = [
        _voted(_active()),  # sidecars of older versions export no age
        _row(promql.ALL_ISOLATED, "quorum_lost"),
        _alerts('check=""', 'alertname!~"RaftNoReporters|RaftExporterDown"'),
        f"{_alerts(where('alertname', 'RaftNoReporters'))} unless on (cluster) {promql.ANSWERING}",
        f"{_alerts(where('alertname', 'RaftExporterDown'))} and {SIDECAR} {of('up')} == 0",
    ]
    if one_cluster:  # with many clusters, these take too long, and only their alerts show them
        leaders = f'count_values by (cluster) ("term", {promql.LEADERS_TERM}) > 1'
        down = f"{promql.MEMBER_WITHOUT_SIDECAR} unless on (cluster, peer) {promql.OVERRIDDEN}"
        rows += [_row(leaders, "RaftSplitBrain"), _row(down, "RaftExporterDown")]
    return f"group by {_KEY} ({' or '.join(rows)})"


def _with_members(rows: str, *, one_cluster: bool) -> str:
    """Add the label ``member``: the name, or else the id."""
    return f"({member(rows, remembered=one_cluster)} or on {_KEY} {copied(rows, 'peer', 'member')})"


def _without(rows: str, names: str, clusters: str) -> str:
    """Remove some problems in the clusters of an expression."""
    marked = f'label_replace({label(rows, "minor", "")}, "minor", "yes", "check", "{names}")'
    return f"({marked} unless on (cluster, minor) {label(clusters, 'minor', 'yes')})"


def _without_consequences(rows: str) -> str:
    """Remove the problems that are part of a worse one, or of a maintenance. They send no notification."""
    lost = f"{_voted(_active(where('check', 'quorum_lost')))} or {promql.ALL_ISOLATED}"
    rows = _without(rows, "|".join(PARTS["quorum_lost"]), lost)
    stalled = _voted(_active(where("check", "leader_stalled")))
    rows = _without(rows, "|".join(PARTS["leader_stalled"]), stalled)
    rows = _without(rows, "RaftExporterDown", f"{of('up')} == 0 unless on (cluster) {promql.ANSWERING}")
    failed = _active(f'check=~"{"|".join(LOSE_A_VOTER)}"')
    planned = (
        f"{promql.OVERRIDDEN} unless on (cluster) ({failed} or {alerts(where('check', 'quorum_at_risk'))})"
    )
    return _without(rows, "quorum_at_risk", planned)


def _rows(*, one_cluster: bool) -> str:
    """Return a series for each row. "No problems" needs sidecars that report that writes are accepted."""
    worse = f"{alerts(where('check', 'quorum_lost'))} or {alerts()} unless on (cluster) {promql.ANSWERING}"
    inhibited = label(f"group by (cluster) ({worse})", "severity", "warning")
    ending = label(f"group by {_KEY} ({_alerts()} unless on (cluster, severity) {inhibited})", "step", ENDING)
    others = f"({_others(one_cluster=one_cluster)} or on {_KEY} {ending})"
    rows = f"({_checks()} or on {_KEY} {_NO_AGE} * {others})"
    rows = _without_consequences(_with_members(rows, one_cluster=one_cluster))
    unknown = f"group by (cluster) ({promql.CREDIBLE}) unless on (cluster) {promql.WRITES}"
    # One row stands for all clusters. It has a label wherever they have one, so that the columns stay.
    fine = label(f"topk(1, {promql.WRITES} == 1)", "cluster", ".*")
    fine = f'label_replace({fine}, "namespace", ".*", "namespace", ".+")'
    return (
        f"{rows} or on {_KEY} {_NO_AGE} * {_row(promql.SILENT, 'RaftNoReporters')} "
        f"or on (cluster) {_NO_AGE} * {_row(unknown, CANNOT_TELL)} "
        f"or on () {_NO_AGE} * {_row(fine, NO_PROBLEM)} "
        f"or on () {_row(f'vector({_NO_AGE})', NO_ANSWER)}"
    )


def problems(size: Size, *, one_cluster: bool = False) -> table.Panel:
    """List all problems, critical ones first. The table has the same columns in all states."""
    rows = problem_texts.described(problem_texts.classified(_rows(one_cluster=one_cluster)))
    panel = tables.rows(
        Words(
            "Problems",
            "Each problem that a majority of the sidecars reports, and each alert that fires, with the "
            "severity of the alert. Consequences of a lost quorum or of a stalled leader are not listed.",
            "no sidecar answers",
        ),
        size,
        Column(
            f"sort_desc(max by (cluster, severity, problem, runbook) ({promql.named(rows)}))",
            "For",
            unit="dthms",
            texts=states.plain({str(_NO_AGE): states.DASH}),
            width=85,
        ),
        labels={
            "severity": "Severity",
            "cluster": "" if one_cluster else "Cluster",
            "namespace": "" if one_cluster else "Namespace",
            "problem": "Problem and cause",
            "runbook": "Runbook",
        },
        widths={"Severity": 100, "Cluster": 130, "Namespace": 100, "Runbook": 75},
        first=("Severity", "For"),
        wrapped=("Problem and cause", *(() if one_cluster else ("Cluster", "Namespace"))),
        sort_by="Severity",
    )
    for heading in () if one_cluster else ("Cluster", "Namespace"):
        tables.with_texts(panel, heading, states.plain({".*": states.DASH}))
    tables.with_texts(
        panel, "Runbook", states.plain({each.section: "open" for each in problem_texts.PROBLEMS})
    )
    return _with_severity_and_runbook(panel, "Runbook")


def reported(description: str, *matchers: str) -> table.Panel:
    """List the health checks that each sidecar reports about its own node. Nothing is counted."""
    own = f"{of(SINCE, *matchers)} and on (cluster, job, instance, peer) {promql.ITSELF}"
    ages = problem_texts.classified(promql.reporter(f"(time() - ({own}))"))
    panel = tables.rows(
        Words("Own health checks", description, "none is reported"),
        Size(24, 6),
        Column(
            f"max by (cluster, severity, reporter, runbook) ({promql.named(ages)})",
            "For",
            unit="dthms",
        ),
        labels={
            "severity": "Severity",
            "reporter": "Node",
            "cluster": "Cluster",
            "namespace": "Namespace",
            "runbook": "Check",
        },
        widths={"Severity": 100, "Node": tables.NAME_WIDTH},
        sort_by="Severity",
    )
    names = {check.alert.lower(): check.name.replace("_", " ") for check in CHECKS}
    tables.with_texts(panel, "Check", states.plain(names))
    return _with_severity_and_runbook(tables.unlabelled(panel), "Check")


def _with_severity_and_runbook(panel: table.Panel, heading: str) -> table.Panel:
    tables.coloured(panel, "Severity", states.coloured(_SEVERITIES))
    return tables.linked(panel, heading, "Open the runbook", f"{RUNBOOK_LINK}#${{__value.raw}}")
