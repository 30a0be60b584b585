"""Parses the labels and links of alerts. Each parser raises ConfigError if its text is not valid."""

import re
from contextlib import suppress
from typing import Final
from urllib.parse import quote

from raft_exporter.config.urls import parse_node_url
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import is_text, shown, unexpected

TARGET_LABEL: Final = "the name of a Prometheus label, such as 'service'"
ALERT_LABEL: Final = "a Prometheus label with its value, such as 'team=storage'"
LINK: Final = "an http or https URL such as 'https://example.org/path', without a user"

_NAME: Final = re.compile(r"(?!__)[a-zA-Z_][a-zA-Z0-9_]*")
_SAFE: Final = ":/%+=,@[]?&();!*"
"""The characters that a link keeps unencoded. They have no special meaning in templates, JSON or Grafana."""
_OF_ALERTS: Final = {"alertname", "check", "instance", "name", "peer", "severity", "state", "term"}
"""The labels that distinguish the alerts of one cluster."""
_OF_METRICS: Final = {"address", "cause", "external_cluster", "id", "role", "suffrage", "version"}
"""Further labels that the shipped alert rules read or set, in addition to those in ``_OF_ALERTS``."""
OF_VERDICT: Final = {
    f"raft_{each}"
    for each in ("check", "peer", "member", "override", "title", "text", "step", "more", "resolution", "url")
}
"""The labels with which ``raft_cluster_alert`` and related metrics pass an alert's details to the rules.

The alert rules read these labels, and then remove them from the alert.
"""


def parse_target_label(text: str) -> str:
    """Check the name of a label that identifies a cluster, and return it unchanged."""
    if not _NAME.fullmatch(text):
        raise ConfigError([f"expected {TARGET_LABEL}, got {shown(text)}"])
    if text in _OF_ALERTS | _OF_METRICS | OF_VERDICT:
        raise ConfigError(
            [f"the rules use the label {shown(text)} themselves: copy it to another target label"]
        )
    return text


def parse_alert_label(text: str) -> str:
    """Check ``name=value``, and return it unchanged. An empty value removes the label."""
    name, sign, value = text.partition("=")
    if not (sign and _NAME.fullmatch(name) and is_text(value or name, 256)):
        raise ConfigError([f"expected {ALERT_LABEL}, got {shown(text)}"])
    if name in _OF_ALERTS:
        raise ConfigError([f"the alerts have the label {shown(name)} already: choose another name"])
    return text


def parse_link(text: str) -> str:
    """Check a URL. Return it percent-encoded, without a fragment, and without a slash at the end."""
    with suppress(ConfigError, UnicodeError):
        url = quote(text.partition("#")[0], _SAFE)
        checked = parse_node_url(url)
        return url if "?" in url else checked
    raise unexpected(LINK, text)


def dashboard_link(grafana_url: str) -> str:
    """Return the URL of the dashboard "Raft / Cluster". It keeps a base URL's query, such as ``orgId=2``."""
    base, _, query = grafana_url.partition("?")
    return f"{base.removesuffix('/')}/d/raft-cluster?{query and f'{query}&'}from=now-1h"
