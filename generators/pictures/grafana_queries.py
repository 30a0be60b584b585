"""Answers the queries of Grafana's front end from Prometheus, in the format of Grafana's server."""

import math
import re
from typing import Any, Final

import requests

from lab.guide import GUIDE
from raft_exporter.runtime.errors import DemoError

Json = dict[str, Any]

_TIMEOUT: Final = 60.0
_SPECIAL_VALUES: Final = {"NaN": "NaN", "+Inf": "Inf", "-Inf": "NegInf"}
"""Grafana's name for each value of Prometheus that JSON can't hold."""


def frames(prometheus: str, query: Json, start: int, end: int) -> list[Json]:
    """Return Grafana's data frames for one query. Times are Unix seconds. DemoError if the query fails."""
    step = max(query.get("intervalMs", 0) // 1000, GUIDE.scrape_interval)
    expression = interpolated(query["expr"], end - start, step)
    if query.get("instant"):
        path, times = "query", {"time": end}
    else:
        path, times = "query_range", {"start": start // step * step, "end": end // step * step, "step": step}
    answer = requests.post(
        f"{prometheus}/api/v1/{path}", {"query": expression, **times}, timeout=_TIMEOUT
    ).json()
    if answer["status"] != "success":
        raise DemoError(f"a query of a dashboard fails: {answer['error']}: {expression}")
    empty = {"schema": {"refId": query["refId"], "fields": []}, "data": {"values": []}}
    return [frame(query, series, step) for series in answer["data"]["result"]] or [empty]


def interpolated(expression: str, seconds: int, step: int) -> str:
    """Replace the variables that Grafana's server sets, for a time range of so many seconds."""
    rate_interval = max(step + GUIDE.scrape_interval, 4 * GUIDE.scrape_interval)
    for name, value in (("$__range", seconds), ("$__rate_interval", rate_interval), ("$__interval", step)):
        expression = expression.replace(name, f"{value}s")
    return expression


def frame(query: Json, series: Json, step: int) -> Json:
    """Convert one series of Prometheus to a data frame."""
    labels, samples = series["metric"], series.get("values") or [series["value"]]
    name = re.sub(r"\{\{(\w+)\}\}", lambda found: labels.get(found[1], ""), query.get("legendFormat") or "")
    special: dict[str, list[int]] = {}
    for place, (_, value) in enumerate(samples):
        if value in _SPECIAL_VALUES:
            special.setdefault(_SPECIAL_VALUES[value], []).append(place)
    kind, result_type = ("timeseries-multi", "matrix") if "values" in series else ("numeric-multi", "vector")
    fields = [
        {"name": "Time", "type": "time", "config": {"interval": 1000 * step}},
        {
            "name": labels.get("__name__", "Value"),
            "type": "number",
            "labels": labels,
            "config": {"displayNameFromDS": name},
        },
    ]
    meta = {"type": kind, "typeVersion": [0, 1], "custom": {"resultType": result_type}}
    times = [round(1000 * at) for at, _ in samples]
    numbers = [float(value) if math.isfinite(float(value)) else None for _, value in samples]
    return {
        "schema": {"refId": query["refId"], "meta": meta, "fields": fields},
        "data": {"values": [times, numbers], "entities": [None, special or None]},
    }
