"""The table "Problems": what is wrong, why, and the first step.

The sidecars export the problems with their texts. Each query returns whole rows, and Grafana merges them.
"""

from typing import Final

from grafana_foundation_sdk.builders import table

from grafana import palette, promql, states, tables
from grafana.panels import Size, Words
from grafana.promql import ANSWERING, KNOWN, SINCE, WITNESS, alerts, copied, label, of
from grafana.tables import Column
from raft_exporter.cli.site_dashboards import RUNBOOK_LINK
from raft_exporter.health.alerts.series import LAST_STEP

_SIDECAR_DOWN: Final = "RaftExporterDown"
OF_PROMETHEUS: Final = (
    _SIDECAR_DOWN,
    "RaftExporterInternalError",
    "RaftNoReporters",
    "RaftOverrideTooOld",
    "RaftQuorumUnknown",
    "RaftServersEmpty",
    "RaftSplitBrain",
    "RaftStaleLeader",
    "RaftTooManyReporters",
)
"""The alerts that only Prometheus raises. PromQL can't convert their names to anchors of the runbook."""
_ALL_ALERTS: Final = "runbook"
"""The anchor of the list of all alerts."""
_NO_SECTION: Final = "none"
"""Shown as a blank cell. Without the label, the column would disappear."""
_WITHOUT_CHECK: Final = alerts('check=""')
_SEVERITIES: Final = {
    "critical": palette.BAD,
    "warning": palette.IN_DANGER,
    "waiting": palette.SKY,
    "ok": palette.GOOD,
    "unknown": palette.STATES["unknown"],
}


def _classified(rows: str) -> str:
    """Add ``member``, ``severity`` and ``runbook`` to series of ``raft_cluster_alert``."""
    rows = copied(copied(rows, "raft_member", "member"), "raft_severity", "severity")
    return copied(rows, "raft_section", "runbook")


def _of_verdict() -> str:
    """Return the open alerts. Those whose problem has ended are listed only if no problem goes on."""
    main = f"""{promql.problems(f'raft_step!="{LAST_STEP}"')} or on (cluster) {promql.problems()}"""
    rows = _classified(f"topk by (cluster, raft_check, raft_peer) (1, {main})")
    rows = copied(rows, "raft_title", "problem")
    rows = f'label_replace({rows}, "ended", "Ended: ", "raft_step", "{LAST_STEP}")'
    # One column: Grafana measures only one wrapped cell of a row, and cuts off the others.
    rows = f'label_join({rows}, "step", " ", "raft_step", "raft_more")'
    rows = rf'label_replace({rows}, "advice", "\nFirst step: $1", "step", "([^ ].*?) *")'
    return f'label_join({rows}, "problem", "", "ended", "problem", "advice")'


def _sidecars_down() -> str:
    """Return RaftExporterDown with the member's name. The alert has only its id, or only the instance."""
    down = alerts(promql.where("alertname", _SIDECAR_DOWN))
    members = copied(of("raft_cluster_peer"), "raft_peer", "peer")
    named = f"{down} * on (cluster, peer) group_left (raft_member) topk by (cluster, peer) (1, {members})"
    rows = f"({named} or ignoring (raft_member) {down}) and on (cluster) {ANSWERING}"
    rows = copied(
        copied(label(rows, "runbook", _SIDECAR_DOWN.lower()), "instance", "member"), "raft_member", "member"
    )
    return (
        f'label_replace({rows}, "problem", "Prometheus cannot scrape the sidecar on $1.", "member", "(.+)")'
    )


def _of_prometheus() -> str:
    """Return the alerts that the sidecars can't know. If none answers: those of their last verdict."""
    others, last = alerts('check=""', f'alertname!="{_SIDECAR_DOWN}"'), alerts('check!=""')
    rows = f"{others} and on (cluster) {ANSWERING} or {last} unless on (cluster) {ANSWERING}"
    rows = label(rows, "runbook", _ALL_ALERTS)
    for name in OF_PROMETHEUS:
        if name != _SIDECAR_DOWN:
            rows = f'label_replace({rows}, "runbook", "{name.lower()}", "alertname", "{name}")'
    rows = copied(copied(rows, "instance", "member"), "name", "member")
    return f'label_join({rows}, "problem", " ", "alertname", "member")'


def _row(clusters: str, severity: str, runbook: str, text: str) -> str:
    return label(label(label(clusters, "severity", severity), "runbook", runbook), "problem", text)


def _silent() -> str:
    return _row(
        f"({KNOWN} or {alerts()}) unless on (cluster) {ANSWERING}",
        "critical",
        "raftnoreporters",
        "No sidecar of the cluster answers Prometheus.",
    )


def _unknown() -> str:
    explained = f"{promql.CONFIRMED_WRITES} == 1 or {promql.problems()}"
    return _row(
        f"{KNOWN} and on (cluster) {ANSWERING} unless on (cluster) ({explained})",
        "unknown",
        "raftstateunknown",
        "The sidecars can't confirm that the cluster accepts writes. If this lasts longer than an election, "
        "run raft-exporter health on one of its hosts.",
    )


def _away() -> str:
    """Return the members that are within the restart time. Their problems are not in the verdict's series."""
    outages = promql.problems(f'raft_check=~"{promql.OUTAGE_CHECKS}"')
    rows = _row(f"{of('raft_cluster_wait_seconds')} unless on (cluster) {outages}", "waiting", "restarts", "")
    text = "$1 is away, or has just returned. It notifies if it is not back within the restart time."
    return f'label_replace({rows}, "problem", "{text}", "raft_member", "(.+)")'


def _fine() -> str:
    """Return one row for all clusters, if each one confirms its writes and has no problem."""
    worst = f"bottomk(1, {promql.CONFIRMED_WRITES} or 0 * {KNOWN})"
    others = f"{promql.problems()} or {_WITHOUT_CHECK} or {of('raft_cluster_wait_seconds')}"
    fine = label(f"{worst} == 1 unless on () ({others})", "cluster", ".*")
    # It has a label wherever the clusters have one, so that the columns stay.
    fine = f'label_replace({fine}, "namespace", ".*", "namespace", ".+")'
    return _row(fine, "ok", _NO_SECTION, "No problems.")


def problems(size: Size, *, one_cluster: bool = False) -> table.Panel:
    """List all problems, critical ones first. The table has the same columns in all states."""
    panel = tables.rows(
        Words(
            "Problems",
            "Each problem that the sidecars have found, and each alert that only Prometheus raises. Muted "
            "problems and consequences of other problems are not listed.",
            "no sidecar answers",
        ),
        size,
        *(
            Column(f"group by (cluster, severity, problem, runbook) ({promql.named(rows)})", "")
            for rows in (
                _of_verdict(),
                _of_prometheus(),
                _silent(),
                _unknown(),
                _fine(),
                _sidecars_down(),
                _away(),
            )
        ),
        labels={
            "severity": "Severity",
            "cluster": "" if one_cluster else "Cluster",
            "namespace": "" if one_cluster else "Namespace",
            "problem": "Problem and cause",
            "runbook": "Runbook",
        },
        widths={"Severity": 100, "Cluster": 130, "Namespace": 100, "Runbook": 75},
        wrapped=("Problem and cause", *(() if one_cluster else ("Cluster", "Namespace"))),
        sort_by="Severity",
    )
    for heading in () if one_cluster else ("Cluster", "Namespace"):
        tables.with_texts(panel, heading, states.plain({".*": states.DASH}))
    # Raft / Cluster has little room, and its three columns explain themselves.
    return _with_severity_and_runbook(panel.show_header(not one_cluster))


def reported(description: str, *matchers: str) -> table.Panel:
    """List the problems that each sidecar reports about its own node."""
    own = f"{of('raft_cluster_alert', *matchers)} > 0 and on (cluster, job, instance, raft_peer) {WITNESS}"
    since = copied(copied(of(SINCE), "check", "raft_check"), "peer", "raft_peer")
    ages = (
        f"0 * ({own}) + on (cluster, job, instance, raft_check, raft_peer) group_left () (time() - {since})"
    )
    panel = tables.rows(
        Words("Own health checks", description, "No sidecar reports such a problem."),
        Size(24, 5),
        Column(
            f"max by (cluster, severity, member, raft_check, runbook) ({promql.named(_classified(ages))})",
            "For",
            unit="dthms",
        ),
        labels={
            "severity": "Severity",
            "member": "Node",
            "cluster": "Cluster",
            "namespace": "Namespace",
            "raft_check": "Check",
            "runbook": "Runbook",
        },
        widths={"Severity": 100, "Node": tables.NAME_WIDTH, "Runbook": 75},
        sort_by="Severity",
    )
    return _with_severity_and_runbook(tables.unlabelled(panel))


def _with_severity_and_runbook(panel: table.Panel) -> table.Panel:
    tables.coloured(panel, "Severity", states.coloured(_SEVERITIES))
    tables.with_texts(panel, "Runbook", [*states.plain({_NO_SECTION: " "}), *states.always("runbook")])
    return tables.linked(panel, "Runbook", "Open the runbook", f"{RUNBOOK_LINK}#${{__value.raw}}")
