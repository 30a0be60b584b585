"""The alerts that a scenario expects."""

from raft_exporter.health.checks import CHECKS

BY_NAME = {check.name: check for check in CHECKS}


def other(summary, description, anchor, *, via="n1", place="orders", address=True, **labels):
    """Return an alert. Its links lead to the sidecar of the node ``via``."""
    shown = {"cluster": "orders", "severity": "warning", **labels}
    if labels.get("peer") and address:
        description += f" Address: {labels['peer']}:7000."
    return {
        "exp_labels": {name: value for name, value in shown.items() if value},
        "exp_annotations": {
            "summary": f"{place}: {summary}",
            "description": f"{description} Cluster: {place}.",
            "runbook_url": via and f"http://{via}:19641/page/runbook.html#{anchor}",
            "dashboard_url": via and f"http://{via}:19641/",
        },
    }


def alert(check, description="", cause="", **more):
    """Return the alert for a check. The labels ``peer`` and ``name`` belong to the member."""
    member = more.get("name", "") or "a node without id"
    text = cause + check.action.format(member=member) + description
    summary, severity = check.headline.format(member=member), check.severity.value
    return other(summary, text, check.alert.lower(), check=check.name, severity=severity, **more)


def offline(peer, name="", **more):
    """Return the alert for an offline member."""
    return alert(BY_NAME["peer_offline"], peer=peer, name=name or peer, **more)


def no_reporters(**more):
    """Return the alert for a cluster without a sidecar that answers."""
    text = (
        "The state of the cluster is unknown. Check whether its hosts or pods run, then the network of "
        "Prometheus. If the cluster was removed or renamed on purpose, silence its alerts for 25 hours."
    )
    summary = "No sidecar of the cluster answers Prometheus."
    return other(summary, text, "raftnoreporters", severity="critical", **more)
