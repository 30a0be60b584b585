"""The other rules: the simple ones that an operator writes, and published files."""

import yaml

LABEL = "rule_set"
_DELAYS = ("15s", "1m", "5m")
"""Our wait without a restart time, a common one of published rules, and the restart time of the guide."""

# A former leader keeps exporting its last autopilot values, so only those of the leader count.
SIMPLE = {
    "vault": {
        "TargetDown": "up == 0",
        "Sealed": "max by (instance) (vault_core_unsealed) == 0",
        "NoLeader": "absent(vault_core_active == 1)",
        "AutopilotUnhealthy": "vault_autopilot_healthy == 0 and on (instance) vault_core_active == 1",
        "NoFailureTolerance": (
            "vault_autopilot_failure_tolerance == 0 and on (instance) vault_core_active == 1"
        ),
    },
    "consul": {
        "TargetDown": 'up{job="consul"} == 0',
        "NoLeader": "absent(consul_server_isLeader == 1)",
        "AutopilotUnhealthy": "consul_autopilot_healthy == 0 and on (instance) consul_server_isLeader == 1",
        "NoFailureTolerance": (
            "consul_autopilot_failure_tolerance == 0 and on (instance) consul_server_isLeader == 1"
        ),
    },
}


def rule_sets(system, published):
    """Return the rules of each set. Each directory in ``published``/``system`` has the files of one set."""
    sets = {f"simple rules, for {delay}": _simple_rules(system, delay) for delay in _DELAYS}
    for file in sorted(published.glob(f"{system}/*/*.y*ml")):
        document = yaml.safe_load(file.read_text()) or {}  # consul-mixin's file of recording rules is empty
        for group in document.get("groups", ()):
            sets.setdefault(file.parent.name, []).extend(group["rules"])
    return sets


def needs_consul_exporter(system, published):
    """Return whether ``published`` has rules for Consul. The simple rules read only the servers' metrics."""
    return system == "consul" and any(published.glob("consul/*/*.y*ml"))


def rule_file(sets):
    """Return the text of a rule file in which each alert has the name of its set as a label."""
    groups = []
    for name, rules in sets.items():
        records = [rule for rule in rules if "record" in rule]
        alerts = [
            rule | {"labels": rule.get("labels", {}) | {LABEL: name}} for rule in rules if "alert" in rule
        ]
        groups.append({"name": name, "rules": records + alerts})
    return yaml.safe_dump({"groups": groups})


def _simple_rules(system, delay):
    return [
        {"alert": name, "expr": expression, "for": delay, "labels": {"severity": "critical"}}
        for name, expression in SIMPLE[system].items()
    ]
