"""Adapts the shipped rules and dashboards to a site. The templates of the Helm chart do the same."""

from __future__ import annotations

import re
from typing import Any, Final

import yaml

from raft_exporter.cli.site_options import Site

GROUPING: Final = "(cluster, namespace"
"""The beginning of each list of labels in a shipped query."""

_PART: Final = re.compile(r'\(cluster(?:, namespace)?(?=[,)])|(?<![\w:"])(up|raft_\w+)(?![\w:])(\{?)')
"""A list of labels, or a metric of a target."""


def _scope(site: Site) -> str:
    """Return the arguments of printf that give the matchers for the cluster of an alert."""
    matchers = ", ".join(f"{label}=%q" for label in site.identity)
    # In vmalert, a missing label is nil, and not an empty text.
    values = " ".join(f'(or $labels.{label} "")' for label in site.identity)
    return f'"{matchers}" {values}'


def _place(site: Site) -> str:
    """Return the template for the name of the cluster, such as ``secrets/vault``."""
    kept = "".join(f"{{{{ with $labels.{label} }}}}{{{{ . }}}}/{{{{ end }}}}" for label in site.identity[1:])
    return f'{kept}{{{{ or $labels.{site.cluster_label} "Raft" }}}}'


SCOPE: Final = _scope(Site())
PLACE: Final = _place(Site())


def adapted_rules(text: str, site: Site) -> str:
    """Return a rule file for a site. With other values than the defaults, it has no comments."""
    if site == Site():
        return text
    document = yaml.safe_load(text)
    for group in document["groups"]:
        for rule in group["rules"]:
            rule["expr"] = _expression(rule["expr"], site)
            if "alert" in rule:
                _adapt_alert(rule, site)
    return yaml.safe_dump(document, sort_keys=False, allow_unicode=True, width=2**16)


def _expression(text: str, site: Site) -> str:
    def adapted(part: re.Match[str]) -> str:
        if part[1] is None:
            return f"({', '.join(site.identity)}"
        return f"{part[1]}{{{site.selector}{', ' if part[2] else '}'}" if site.selector else part[0]

    return _PART.sub(adapted, text)


def _adapt_alert(rule: dict[str, Any], site: Site) -> None:
    texts = {
        name: text.replace(SCOPE, _scope(site)).replace(PLACE, _place(site))
        for name, text in rule["annotations"].items()
    }
    if site.runbook_url:
        texts["runbook_url"] = f"{site.runbook_url}#{rule['alert'].lower()}"
    if site.grafana_url:
        names = {"cluster": site.cluster_label} | {
            each: each for each in site.identity if each == "namespace"
        }
        variables = "".join(
            f"{{{{ with $labels.{label} }}}}&var-{variable}={{{{ urlquery . }}}}{{{{ end }}}}"
            for variable, label in names.items()
        )
        texts["dashboard_url"] = f"{site.grafana_url}/d/raft-cluster?from=now-1h{variables}"
    rule["annotations"] = texts
    for pair in site.alert_label:
        name, _, value = pair.partition("=")
        rule["labels"][name] = value.replace("{", '{{ "{" }}')  # Prometheus expands templates in labels
