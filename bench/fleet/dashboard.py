"""The queries of the dashboard Raft / Fleet, as Grafana sends them for the last hour."""

import json
from pathlib import Path
from typing import Final, NamedTuple

RANGE: Final = 3600
"""The time range of the dashboard in seconds."""

_FILE: Final = Path(__file__).resolve().parents[2] / "grafana" / "dashboards" / "raft-fleet.json"
_MIN_STEP: Final = 15
"""Seconds: the scrape interval of a data source in Grafana, by default."""


class Query(NamedTuple):
    """A query over the time range with this ``step`` in seconds. Without one, it is an instant query."""

    expression: str
    step: int | None


def queries() -> dict[str, list[Query]]:
    """Return the queries of each panel by its title, also of those in collapsed rows."""
    dashboard = json.loads(_FILE.read_text(encoding="utf-8"))
    variables = {f"${each['name']}": each.get("allValue", "") for each in dashboard["templating"]["list"]}
    found = {}
    for panel in (each for row in dashboard["panels"] for each in row.get("panels", [row])):
        step = max(RANGE // panel.get("maxDataPoints", RANGE), _MIN_STEP)
        found[panel["title"]] = [
            Query(_filled(target["expr"], variables, step), None if target.get("instant") else step)
            for target in panel["targets"]
        ]
    return found


def _filled(expression: str, variables: dict[str, str], step: int) -> str:
    values = variables | {
        "$__rate_interval": f"{max(step + _MIN_STEP, 4 * _MIN_STEP)}s",
        "$__range": f"{RANGE}s",
        "$__interval": f"{step}s",
    }
    for variable, value in values.items():
        expression = expression.replace(variable, value)
    return expression
