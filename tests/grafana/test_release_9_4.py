"""The dashboards contain only fields that Grafana 9.4 knows.

The lists in this module follow Grafana's sources at version 9.4 (github.com/grafana/grafana):
``docs/sources/developers/kinds/composable/*panelcfg/schema-reference.md`` for timeseries, stat, state
timeline and status history, ``packages/grafana-schema/src/schema/table.cue`` for table cells,
``kinds/dashboard/dashboard_kind.cue`` for all other parts.
The lists contain no later fields, such as ``perPage``, unless a comment says so.
"""

from tests.grafana.queries import panels

SCHEMA_VERSION = 37
AXIS = {
    *("axisCenteredZero", "axisColorMode", "axisGridShow", "axisLabel", "axisPlacement", "axisSoftMax"),
    *("axisSoftMin", "axisWidth", "scaleDistribution"),
}
OPTIONS = {
    "timeseries": {"legend", "tooltip", "timezone"},
    "stat": {
        *("colorMode", "graphMode", "justifyMode", "textMode", "orientation", "reduceOptions", "text"),
        "wideLayout",  # 9.4 ignores it, and puts the name of a tile beside its value
    },
    "state-timeline": {
        *("legend", "tooltip", "timezone", "showValue", "rowHeight", "mergeValues", "alignValue"),
    },
    "status-history": {"legend", "tooltip", "timezone", "showValue", "rowHeight", "colWidth"},
    "table": {"frameIndex", "showHeader", "showTypeIcons", "sortBy", "footer"},
}
CUSTOM = {
    "timeseries": AXIS
    | {
        *("barAlignment", "barMaxWidth", "barWidthFactor", "drawStyle", "fillBelowTo", "fillColor"),
        *("fillOpacity", "gradientMode", "hideFrom", "lineColor", "lineInterpolation", "lineStyle"),
        *("lineWidth", "pointColor", "pointSize", "pointSymbol", "showPoints", "spanNulls", "stacking"),
        *("thresholdsStyle", "transform"),
    },
    "stat": set(),
    "state-timeline": {"fillOpacity", "hideFrom", "lineWidth"},
    "status-history": {"fillOpacity", "hideFrom", "lineWidth"},
    "table": {"align", "displayMode", "filterable", "hidden", "inspect", "minWidth", "width"},
}
INNER_OPTIONS = {
    "legend": {
        *("asTable", "calcs", "displayMode", "isVisible", "placement", "showLegend", "sortBy", "sortDesc"),
        "width",
    },
    "tooltip": {"mode", "sort"},
    "reduceOptions": {"calcs", "fields", "limit", "values"},
    "footer": {"countRows", "enablePagination", "fields", "reducer", "show"},
}
DEFAULTS = {
    *("color", "custom", "decimals", "description", "displayName", "links", "mappings", "max", "min"),
    *("noValue", "thresholds", "unit"),
}
PANEL = {
    *("datasource", "description", "fieldConfig", "gridPos", "id", "interval", "links", "maxDataPoints"),
    *("options", "repeat", "repeatDirection", "targets", "title", "transformations", "transparent", "type"),
}
ROW = {"collapsed", "gridPos", "id", "panels", "title", "type"}
TARGET = {
    *("datasource", "expr", "format", "instant", "interval", "legendFormat", "range", "refId", "exemplar"),
}
VARIABLE = {
    *("allValue", "current", "datasource", "definition", "description", "hide", "includeAll", "label"),
    *("multi", "name", "options", "query", "refresh", "regex", "skipUrlSync", "sort", "type"),
}
DASHBOARD = {
    *("annotations", "description", "editable", "fiscalYearStartMonth", "graphTooltip", "links", "liveNow"),
    *("panels", "refresh", "schemaVersion", "style", "tags", "templating", "time", "timepicker"),
    *("timezone", "title", "uid", "version", "weekStart"),
}
LINK = {
    *("asDropdown", "icon", "includeVars", "keepTime", "tags", "targetBlank", "title", "tooltip", "type"),
    "url",
}
ANNOTATION = {
    *("builtIn", "datasource", "enable", "expr", "hide", "iconColor", "name", "step", "tagKeys", "target"),
    *("textFormat", "titleFormat", "type", "useValueForTime"),
}
TRANSFORMATIONS = {
    "merge": set(),
    "filterFieldsByName": {"include"},
    "sortBy": {"sort"},
    "organize": {"excludeByName", "indexByName", "renameByName"},
    "groupingToMatrix": {"rowField", "columnField", "valueField", "emptyValue"},
}
WRAPPING = {"custom.cellOptions", "custom.wrapHeaderText"}
"""Later versions need these overrides to wrap text. Grafana skips an override that it does not know."""
CELLS = {"auto", "color-text", "color-background", "color-background-solid"}
MAPPINGS = {
    "value": None,
    "range": {"from", "to", "result"},
    "special": {"match", "result"},
    "regex": {"pattern", "result"},
}


def faults(dashboard):
    """Return the fields that 9.4 does not know."""
    found = _unknown("dashboard", dashboard, DASHBOARD)
    for variable in dashboard["templating"]["list"]:
        found += _unknown(f"variable {variable['name']}", variable, VARIABLE)
    for link in dashboard["links"]:
        found += _unknown(f"link {link['title']}", link, LINK)
    for annotation in dashboard["annotations"]["list"]:
        found += _unknown(f"annotation {annotation['name']}", annotation, ANNOTATION)
    for row in dashboard["panels"]:
        if row["type"] == "row":
            found += _unknown(f"row {row['title']}", row, ROW)
    for panel in panels(dashboard):
        if panel["type"] not in OPTIONS:
            found.append(f"panel {panel['title']}: {panel['type']}")
        else:
            found += _in_panel(panel)
    return found


def _in_panel(panel):
    kind, title = panel["type"], panel["title"]
    found = _unknown(title, panel, PANEL) + _unknown(f"{title} options", panel["options"], OPTIONS[kind])
    for name, inner in INNER_OPTIONS.items():
        found += _unknown(f"{title} {name}", panel["options"].get(name, {}), inner)
    defaults = panel["fieldConfig"]["defaults"]
    found += _unknown(f"{title} defaults", defaults, DEFAULTS)
    found += _unknown(f"{title} custom", defaults.get("custom", {}), CUSTOM[kind])
    for target in panel.get("targets", []):
        found += _unknown(f"{title} target", target, TARGET)
    for override in panel["fieldConfig"]["overrides"]:
        allowed = DEFAULTS | {f"custom.{name}" for name in CUSTOM[kind]} | WRAPPING
        ids = {one["id"]: one["value"] for one in override["properties"]}
        found += _unknown(f"{title} override", ids, allowed)
        if ids.get("custom.displayMode", "auto") not in CELLS:
            found.append(f"{title}: cells {ids['custom.displayMode']}")
        found += _in_mappings(title, ids.get("mappings", []))
    found += _in_mappings(title, defaults.get("mappings", []))
    for transformation in panel.get("transformations", []):
        allowed = TRANSFORMATIONS.get(transformation["id"], set())
        found += _unknown(f"{title} {transformation['id']}", transformation["options"], allowed)
        if transformation["id"] not in TRANSFORMATIONS:
            found.append(f"{title}: transformation {transformation['id']}")
    return found


def _in_mappings(title, mappings):
    found = []
    for mapping in mappings:
        fields = MAPPINGS[mapping["type"]]
        results = mapping["options"].values() if fields is None else [mapping["options"]["result"]]
        found += _unknown(f"{title} mapping", mapping["options"], fields or set(mapping["options"]))
        for result in results:
            found += _unknown(f"{title} mapping", result, {"text", "color", "index"})
    return found


def _unknown(where, fields, known):
    return [f"{where}: {name}" for name in sorted(set(fields) - known)]


def test_no_field_is_newer_than_9_4(dashboard):
    assert faults(dashboard) == []


def test_schema_version_is_readable_by_9_4_and_later(dashboard):
    assert dashboard["schemaVersion"] == SCHEMA_VERSION


def test_variables_and_annotations_are_readable_by_9_4_and_later(dashboard):
    for variable in dashboard["templating"]["list"]:
        if variable["type"] == "query":
            assert set(variable["query"]) == {"query", "refId"}
            assert variable["definition"] == variable["query"]["query"]
    for annotation in dashboard["annotations"]["list"]:
        assert isinstance(annotation["expr"], str)
        assert annotation["datasource"] == {"type": "prometheus", "uid": "${datasource}"}
