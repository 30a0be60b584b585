"""Adapts the shipped rules to a site and to a rule engine. The templates of the Helm chart do the same."""

from __future__ import annotations

import json
import re
from typing import Any, Final, Literal, TypeAlias

import yaml

from raft_exporter.cli.site_options import Site
from raft_exporter.config.alert_labels import dashboard_link

RuleEngine: TypeAlias = Literal["prometheus", "victoriametrics", "managed"]

_PART: Final = re.compile(
    r'\(cluster(?:, namespace)?(?=[,)])|(?<![\w:"])(up|raft_up|raft_[a-z]+_\w+)(?![\w:])(\{?)'
)
"""A list of labels, or a metric of a target."""


def _place(site: Site) -> str:
    """Return the template for the name of the cluster, such as ``secrets/vault``."""
    kept = "".join(f"{{{{with $labels.{label}}}}}{{{{.}}}}/{{{{end}}}}" for label in site.identity[1:])
    return f"{kept}{{{{or $labels.{site.cluster_label} `Raft`}}}}"


PLACE: Final = _place(Site())
EXTERNAL: Final = "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}"
"""The external label ``cluster`` of Prometheus, before the name of the cluster."""


def adapted_rules(text: str, site: Site, engine: RuleEngine) -> dict[str, Any]:
    """Return the content of a rule file for a site. Each rule has its own labels and annotations."""
    document: dict[str, Any] = json.loads(json.dumps(yaml.safe_load(text)))
    for group in document["groups"]:
        if engine == "managed":
            group["interval"] = "1m"
        for rule in group["rules"]:
            rule["expr"] = _expression(rule["expr"], site)
            if "alert" in rule:
                _adapt_to_engine(rule, engine)
                _adapt_to_site(rule, site)
    return document


def _expression(text: str, site: Site) -> str:
    def adapted(part: re.Match[str]) -> str:
        if part[1] is None:
            return f"({', '.join(site.identity)}"
        return f"{part[1]}{{{site.selector}{', ' if part[2] else '}'}" if site.selector else part[0]

    return _PART.sub(adapted, text)


def _adapt_to_engine(rule: dict[str, Any], engine: RuleEngine) -> None:
    if engine != "prometheus":
        rule.pop("keep_firing_for", None)
    if engine == "managed":  # Grafana does not define $externalLabels
        del rule["labels"]["external_cluster"]
        rule["annotations"] = {name: text.replace(EXTERNAL, "") for name, text in rule["annotations"].items()}


def _adapt_to_site(rule: dict[str, Any], site: Site) -> None:
    texts = {name: text.replace(PLACE, _place(site)) for name, text in rule["annotations"].items()}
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
        texts["dashboard_url"] = dashboard_link(site.grafana_url) + variables
    rule["annotations"] = texts
    for pair in site.alert_label:
        name, _, value = pair.partition("=")
        rule["labels"][name] = value.replace("{", '{{ "{" }}')  # Prometheus expands templates in labels
