"""The parsed rules."""

from typing import Any

import yaml
from msgspec import Struct
from promql_parser import Expr, MatrixSelector, VectorSelector, parse

from raft_exporter.runtime.packaged_files import rules_text


class Rule(Struct, frozen=True):
    """An alert or a recording rule."""

    name: str
    source: dict[str, Any]
    expression: Expr


GROUPS = yaml.safe_load(rules_text())["groups"]
RULES = [
    Rule(rule.get("alert") or rule["record"], rule, parse(rule["expr"]))
    for group in GROUPS
    for rule in group["rules"]
]
ALERTS = {rule.name: rule for rule in RULES if "alert" in rule.source}
RECORDED = {rule.name for rule in RULES} - ALERTS.keys()


def every(kind, expression):
    """Return all parts of a type, including the expression itself.

    ``promql_parser.walk`` copies each part with all its parts, which takes minutes for a long query.
    """
    found, parts = [], [expression]
    while parts:
        part = parts.pop()
        found += [part] if isinstance(part, kind) else []
        parts += [
            getattr(part, name) for name in ("expr", "param", "lhs", "rhs") if getattr(part, name, None)
        ]
        parts += getattr(part, "args", ())
    return found


def selectors(expression):
    """Return all selectors, including those of ranges."""
    ranges = [each.vector_selector for each in every(MatrixSelector, expression)]
    return [*every(VectorSelector, expression), *ranges]


def matched(operation):
    """Return the labels of ``on``, or None if all labels must match."""
    matching = operation.modifier.matching if operation.modifier else None
    return None if matching is None else set(matching.labels)
