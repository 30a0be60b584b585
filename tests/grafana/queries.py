"""All queries of a dashboard, with variables replaced by values."""

import json
import re
from pathlib import Path
from typing import Literal, NamedTuple

ROOT = Path(__file__).parents[2]
DASHBOARDS = ROOT / "grafana" / "dashboards"

Kind = Literal["range", "instant", "label_values", "annotation"]

_LABEL_VALUES = re.compile(r"label_values\((.+), *(\w+)\)")
_QUERY_RESULT = re.compile(r"query_result\((.+)\)", re.DOTALL)
_VARIABLE = re.compile(r"\$\{?([a-z_]\w*)\}?")


class Query(NamedTuple):
    """One query of a panel, a variable or an annotation."""

    dashboard: str
    panel: str
    ref: str
    expr: str
    kind: Kind
    """``label_values``: the values of ``label`` in the series that ``expr`` selects; a variable that is a
    ``query_result`` is an instant query; an annotation is a range query."""
    label: str = ""
    origin: Literal["panel", "variable", "annotation"] = "panel"


def load(name):
    """Load a dashboard by name, for example ``raft-fleet``."""
    return json.loads((DASHBOARDS / f"{name}.json").read_text(encoding="utf-8"))


def names():
    """Return the names of all dashboards."""
    return sorted(path.stem for path in DASHBOARDS.glob("*.json"))


def panels(dashboard):
    """Return all panels except rows."""
    for panel in dashboard["panels"]:
        if panel["type"] != "row":
            yield panel
        yield from panel.get("panels", [])


def queries(
    dashboard,
    *,
    cluster=".*",
    namespace=".*",
    job=".+",
    instance=".*",
    rate_interval="1m",
    range="1h",  # noqa: A002 - Grafana's own name for it
    interval="15s",
):
    """Return all queries. The defaults are the values that Grafana uses without a selection.

    ``cluster``, ``job`` and ``instance`` are regular expressions, as Grafana creates them from a selection:
    ``a``, ``(a|b)``. Raise KeyError for an unknown variable.
    """
    values = {
        "cluster": cluster,
        "namespace": namespace,
        "job": job,
        "instance": instance,
        "__rate_interval": rate_interval,
        "__range": range,
        "__interval": interval,
    }

    def filled(text):
        return _VARIABLE.sub(lambda found: values[found[1]], text)

    title = dashboard["title"]
    found = [
        Query(
            title,
            panel["title"],
            target["refId"],
            filled(target["expr"]),
            "instant" if target.get("instant") else "range",
        )
        for panel in panels(dashboard)
        for target in panel.get("targets", [])
    ]
    found += [
        _of_variable(title, variable["name"], filled(variable["query"]["query"]))
        for variable in dashboard["templating"]["list"]
        if variable["type"] == "query"
    ]
    found += [
        Query(title, note["name"], "Anno", filled(note["expr"]), "annotation", origin="annotation")
        for note in dashboard["annotations"]["list"]
    ]
    return found


def _of_variable(title, name, text):
    if values := _LABEL_VALUES.fullmatch(text):
        return Query(title, name, name, values[1], "label_values", values[2], origin="variable")
    if result := _QUERY_RESULT.fullmatch(text):
        return Query(title, name, name, result[1], "instant", origin="variable")
    raise ValueError(f"{title}, variable {name}: expected label_values or query_result, got {text}")
