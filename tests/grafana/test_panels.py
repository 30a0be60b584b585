"""Texts, layout and links of the panels."""

import re

import pytest
import yaml

from grafana.problems import OF_PROMETHEUS
from tests.grafana.queries import ROOT, load, names, panels

WIDTH = 24
FIRST_SCREEN = 16
"""Rows of 38 pixels that fit into a window of 1280 x 800, below Grafana's bars and the variables."""
FIVE_ROWS = 7
"""The height at which Grafana 12.2 shows a table's title, its headings and five rows."""


def headings():
    """Return the anchors of the runbook, as GitHub generates them."""
    text = (ROOT / "docs" / "alerts.md").read_text()
    found = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading).strip().lower().replace(" ", "-") for heading in found}


def everything(dashboard):
    """Return all rows and panels, as if all rows were open."""
    return [each for panel in dashboard["panels"] for each in (panel, *panel.get("panels", []))]


def data_links(panel):
    return [
        link["url"]
        for override in panel["fieldConfig"]["overrides"]
        for one in override["properties"]
        if one["id"] == "links"
        for link in one["value"]
    ]


def test_every_panel_has_title_description_and_no_data_text(dashboard):
    for panel in panels(dashboard):
        defaults = panel["fieldConfig"]["defaults"]
        for text in (panel["title"], panel["description"], defaults["unit"], defaults["noValue"]):
            assert text
        assert panel["description"].endswith("."), panel["title"]
        assert panel["description"].rstrip(".") != panel["title"]
        assert len(defaults["noValue"]) > 8, panel["title"]


def test_empty_cells_have_their_own_text(dashboard):
    for panel in panels(dashboard):
        for transformation in panel.get("transformations", []):
            if transformation["id"] != "organize":
                continue
            names_with_text = {
                override["matcher"]["options"]
                for override in panel["fieldConfig"]["overrides"]
                for one in override["properties"]
                if one["id"] == "noValue"
            }
            assert names_with_text == set(transformation["options"]["renameByName"].values()), panel["title"]


def test_panel_titles_are_unique(dashboard):
    titles = [panel["title"] for panel in panels(dashboard)]
    assert len(set(titles)) == len(titles)


def test_legends_are_unique(dashboard):
    for panel in panels(dashboard):
        legends = [target["legendFormat"] for target in panel.get("targets", [])]
        assert all(legends), panel["title"]
        assert len(set(legends)) == len(legends), panel["title"]
        assert len({target["refId"] for target in panel.get("targets", [])}) == len(legends)


def test_graphs_show_a_legend(dashboard):
    for panel in panels(dashboard):
        if panel["type"] == "timeseries":
            assert panel["options"]["legend"]["showLegend"]


def test_panels_do_not_overlap(dashboard):
    taken = {}
    for panel in everything(dashboard):
        place = panel["gridPos"]
        assert place["x"] + place["w"] <= WIDTH
        for x in range(place["x"], place["x"] + place["w"]):
            for y in range(place["y"], place["y"] + place["h"]):
                assert (x, y) not in taken, f"{panel['title']} overlaps {taken.get((x, y))}"
                taken[x, y] = panel["title"]


@pytest.mark.parametrize(
    ("uid", "titles"),
    [
        (
            "raft-cluster",
            ["Members", "Connectivity", "Member details", "View of each sidecar", "What each sidecar sees"],
        ),
        ("raft-node", ["Nodes"]),
        ("raft-exporter", ["Sidecars"]),
    ],
)
def test_a_table_of_members_has_room_for_five(uid, titles):
    places = {panel["title"]: panel["gridPos"] for panel in everything(load(uid))}
    assert [each for each in titles if places[each]["h"] < FIVE_ROWS or places[each]["w"] < WIDTH] == []


def test_panel_ids_are_unique(dashboard):
    ids = [panel["id"] for panel in everything(dashboard)]
    assert sorted(ids) == list(range(1, len(ids) + 1))


def test_links_between_dashboards_keep_time_and_data_source(dashboard):
    (others,) = [link for link in dashboard["links"] if link["type"] == "dashboards"]
    # Raft / Cluster can't show all clusters, so it must not receive this value.
    assert others["includeVars"] == (dashboard["uid"] == "raft-cluster")
    assert others["keepTime"]
    assert others["tags"] == dashboard["tags"]
    for panel in panels(dashboard):
        for url in data_links(panel):
            if url.startswith("/d/"):
                assert re.split(r"[/?]", url)[2] in names()
                assert "${datasource:queryparam}" in url
                assert "${__url_time_range}" in url


def test_fleet_links_to_cluster_and_cluster_to_node():
    to_cluster = "/d/raft-cluster?${datasource:queryparam}&var-cluster=${__value.raw}&${__url_time_range}"
    for panel in panels(load("raft-fleet")):
        if panel["title"] in {"Problems", "All clusters"}:
            assert to_cluster in data_links(panel)
    urls = [url for panel in panels(load("raft-cluster")) for url in data_links(panel)]
    assert any(url.startswith("/d/raft-node?") and "var-instance=${__value.raw}" in url for url in urls)


def test_each_alert_that_only_prometheus_raises_links_to_its_section_of_the_runbook():
    groups = yaml.safe_load((ROOT / "rules" / "raft.alerts.yml").read_text())["groups"]
    labels = {rule["alert"]: rule["labels"] for group in groups for rule in group["rules"] if "alert" in rule}
    listed = {name for name, each in labels.items() if "check" not in each and each["severity"] != "info"}
    assert set(OF_PROMETHEUS) == listed
    assert {"runbook", *(name.lower() for name in OF_PROMETHEUS)} <= headings()


def test_every_dashboard_links_to_the_runbook(dashboard):
    urls = [url for panel in panels(dashboard) for url in data_links(panel)]
    assert "${sidecar:raw}/page/runbook.html#${__value.raw}" in urls


def test_axes_are_linear(dashboard):
    for panel in panels(dashboard):
        assert "scaleDistribution" not in panel["fieldConfig"]["defaults"].get("custom", {}), panel["title"]


def test_all_tiles_have_the_same_text_size(dashboard):
    options = [panel["options"] for panel in panels(dashboard) if panel["type"] == "stat"]
    assert len({each["text"]["valueSize"] for each in options if not each["reduceOptions"]["values"]}) <= 1


def test_the_first_screen_of_a_cluster_has_the_effect_the_writes_the_members_and_the_problems():
    places = {panel["title"]: panel["gridPos"] for panel in panels(load("raft-cluster"))}
    visible = {title for title, place in places.items() if place["y"] + place["h"] <= FIRST_SCREEN}
    assert visible >= {"Effect", "Writes", "Members now", "Problems", "Writes over time"}


def test_the_tiles_of_the_members_have_their_names_and_stay_in_order():
    (tiles,) = [panel for panel in panels(load("raft-cluster")) if panel["title"] == "Members now"]
    assert {each["id"]: each["options"] for each in tiles["transformations"]} == {
        "merge": {},
        "filterFieldsByName": {"include": {"names": ["member", "Value #A"]}},
        "sortBy": {"sort": [{"field": "member"}]},
    }


def test_state_panels_limit_their_samples(dashboard):
    for panel in panels(dashboard):
        if panel["type"] in {"status-history", "state-timeline"}:
            assert panel["maxDataPoints"] <= 200


def test_timelines_have_no_gaps():
    timelines = [
        panel for name in names() for panel in panels(load(name)) if panel["type"] == "state-timeline"
    ]
    assert timelines
    for panel in timelines:
        # The survivor's rows add to those of the members, which have "no data" at these times.
        for target in (each for each in panel["targets"] if "survivor" not in each["legendFormat"]):
            assert re.search(r" -1 \+ 0 \* |or vector", target["expr"])
