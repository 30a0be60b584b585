"""Parsers for the labels and links of alerts. They raise ConfigError, as those of ``types``."""

from __future__ import annotations

import re
from typing import Final

from raft_exporter.config.urls import parse_node_url
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import is_text, shown

TARGET_LABEL: Final = "the name of a Prometheus label, such as 'service'"
ALERT_LABEL: Final = "a Prometheus label with its value, such as 'team=storage'"
LINK: Final = "an http or https URL such as 'https://example.org/path', without user, query and fragment"

_NAME: Final = re.compile(r"(?!__)[a-zA-Z_][a-zA-Z0-9_]*")
_LINK: Final = re.compile(r"[A-Za-z0-9._~:/%+=,@\[\]-]+")
_OF_ALERTS: Final = {"alertname", "check", "instance", "name", "peer", "severity", "state", "term"}
"""The labels that distinguish the alerts of one cluster."""
_OF_METRICS: Final = {"address", "cause", "external_cluster", "id", "role", "suffrage", "version"}
"""The other labels that the rules read or set."""


def parse_target_label(text: str) -> str:
    """Check the name of a label that identifies a cluster, and return it unchanged."""
    if not _NAME.fullmatch(text):
        raise ConfigError([f"expected {TARGET_LABEL}, got {shown(text)}"])
    if text in _OF_ALERTS | _OF_METRICS:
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
    """Check a URL that is safe in templates, and return it without a slash at the end."""
    if not _LINK.fullmatch(text):
        raise ConfigError([f"expected {LINK}, got {shown(text)}"])
    return parse_node_url(text)
