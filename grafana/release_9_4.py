"""Convert dashboards to JSON that Grafana 9.4 and later versions read.

The SDK targets a later version and adds fields that 9.4 does not know. Schema version 37 is the newest that
9.4 reads. Later versions migrate it. tests/grafana/test_release_9_4.py checks the fields. Only wrapped text,
solid tiles and a tile's name above its value need a later version.
"""

import json
import re
from typing import Any, Final

from grafana_foundation_sdk.builders.dashboard import Dashboard
from grafana_foundation_sdk.cog.encoder import JSONEncoder

from raft_exporter.cli.site_dashboards import GROUPING

SCHEMA_VERSION: Final = 37

_LATER_OPTIONS: Final[dict[str, tuple[str, ...]]] = {
    "state-timeline": ("perPage",),
    "status-history": ("perPage",),
    "stat": ("showPercentChange", "percentChangeColorMode"),
    "table": ("cellHeight",),
}
_INNERMOST: Final = re.compile(r"\{\n(?:[^{}\[\]\n]*\n)+\}")
_LATER_IN_VARIABLES: Final = ("allowCustomValue", "auto", "auto_count", "auto_min", "staticOptions")


def document(dashboard: Dashboard) -> str:
    """Return the dashboard as JSON. The output is reproducible, and every panel has its own id."""
    data: dict[str, Any] = json.loads(JSONEncoder().encode(dashboard.build()))
    data["schemaVersion"] = SCHEMA_VERSION
    data.setdefault("links", [])
    data["annotations"].setdefault("list", [])
    panels = [each for panel in data["panels"] for each in (panel, *panel.get("panels", []))]
    for number, panel in enumerate(panels, start=1):
        panel["id"] = number
        for name in _LATER_OPTIONS.get(panel["type"], ()):
            panel["options"].pop(name, None)
        if panel["type"] == "stat" and panel["options"]["wideLayout"]:  # the default
            del panel["options"]["wideLayout"]
    for variable in data["templating"]["list"]:
        for name in _LATER_IN_VARIABLES:
            variable.pop(name, None)
        # Links to other dashboards do not pass hidden variables.
        variable["skipUrlSync"] = variable.get("hide") == 2
    for link in data["links"]:
        link.pop("placement", None)
    for annotation in data["annotations"]["list"]:
        annotation.pop("placement", None)
    # `kubectl apply` limits the size, so the text has little white space.
    text = json.dumps(data, indent=0, sort_keys=True, ensure_ascii=False) + "\n"
    text = _INNERMOST.sub(lambda found: found[0].replace("\n", ""), text)
    # The queries name only `cluster`, but clusters in two namespaces can have the same name.
    return re.sub(r"\(cluster(?=[,)])", GROUPING, text)
