"""The pictures of the manual exist, and incidents are drawn correctly."""

import re
import struct
import xml.etree.ElementTree as ET
from pathlib import Path

import msgspec
import pytest

from generators.pictures.__main__ import FOLDER, FRAMES, STYLES, refuse_private
from generators.pictures.camera import camera
from generators.pictures.console import plain
from generators.pictures.dashboards import PICTURES
from generators.pictures.grafana_queries import frame, interpolated
from generators.pictures.incident import (
    AlertRow,
    Event,
    Incident,
    Notice,
    Row,
    Span,
    alert_rows,
    message,
    notices_of,
    row,
    spans,
)
from generators.pictures.timeline import WIDTH, Scale, clock, document, label, timeline
from lab.programs import find
from raft_exporter.cluster.states import State
from raft_exporter.demo.receiver import Notification, NotifiedAlert
from raft_exporter.runtime.errors import DemoError

README = (Path(__file__).resolve().parents[1] / "README.md").read_text()
SVG = "{http://www.w3.org/2000/svg}"
RULES = """\
groups:
  - name: one
    rules:
      - record: cluster:raft_up:sum
        expr: raft_up
      - alert: RaftSourceDown
        expr: raft_up == 0
        for: 1m
        keep_firing_for: 2m
      - alert: RaftPeerOffline
        expr: raft_up == 0
"""
FIND_LAYOUT_ERRORS = """
    () => {
      const all = (selector) => [...document.querySelectorAll(selector)];
      const { width, height } = document.querySelector("svg").viewBox.baseVal;
      const texts = all("svg text").map((text) => [text.textContent, text.getBBox()]);
      const apart = (a, b) => a.x + a.width <= b.x || a.y + a.height <= b.y;
      const meet = (a, b) => !apart(a, b) && !apart(b, a);
      const covered = ([, a], at) => texts.slice(0, at).some(([, b]) => meet(a, b));
      const outside = ([, a]) => a.x < 0 || a.x + a.width > width || a.y + a.height > height;
      const points = all("svg path").flatMap((path) => Array.from(
        { length: path.getTotalLength() }, (_, at) => path.getPointAtLength(at)));
      const crossed = (box) => points.some(({ x, y }) => meet(box, { x, y, width: 0, height: 0 }));
      return {
        crossed: all("svg text:not(.word)").filter((text) => crossed(text.getBBox()))
          .map((text) => text.textContent),
        black: all("rect").filter((bar) => getComputedStyle(bar).fill === "rgb(0, 0, 0)")
          .map((bar) => bar.outerHTML),
        covered: texts.filter(covered).map(([text]) => text),
        outside: texts.filter(outside).map(([text]) => text),
      };
    }
"""
INCIDENT = Incident(
    title="One of <three> is killed",
    node="n3",
    scraped="5s",
    start=-30.0,
    end=330.0,
    events=(Event(0.0, "kill -9 of n3"), Event(120.0, "n3 is started again")),
    tolerance=Row("voters that may fail", "by the rules", (Span(-30, 5, "1"), Span(5, 125, "none"))),
    reports=(
        Row("sidecar of n1", "", (Span(-30, 2, "online"), Span(2, 120, "offline"), Span(120, 330, "online"))),
    ),
    alerts=(
        AlertRow(
            "RaftSourceDown",
            "waits 1m",
            (Span(10, 70, "pending"), Span(70, 150, "firing")),
            member="n3",
            severity="warning",
        ),
        AlertRow("RaftQuorumAtRisk", "", (Span(20, 180, "firing"),), member="", severity="critical"),
    ),
    notices=(
        Notice(27.0, "pager", "RaftQuorumAtRisk", "", "firing", 'Cluster "orders" & others: none may fail.'),
        Notice(190.0, "pager", "RaftQuorumAtRisk", "", "resolved", "Cluster orders: none may fail."),
        Notice(100.0, "ticket", "RaftSourceDown", "n3", "firing", "n3 receives no data."),
    ),
)


def size_of(picture):
    """Return the width and height of a PNG."""
    head = picture.read_bytes()[:24]
    assert head[:8] == b"\x89PNG\r\n\x1a\n", f"{picture}: expected a PNG"
    width, height = struct.unpack(">II", head[16:24])
    return int(width), int(height)


def elements(drawn, tag, kind=""):
    """Return all elements with this tag and these classes."""
    return [
        each
        for each in ET.fromstring(drawn).iter(f"{SVG}{tag}")
        if set(kind.split()) <= set(each.attrib["class"].split())
    ]


def texts(drawn, kind):
    return [each.text for each in elements(drawn, "text", kind)]


@pytest.mark.parametrize("name", ["page", "alerts"])
def test_the_readme_shows_a_light_and_a_dark_picture_of_the_declared_width(name):
    shown = re.search(
        rf'<picture>\s*<source media="\(prefers-color-scheme: dark\)" '
        rf'srcset="docs/pictures/{name}-dark\.png">'
        rf'\s*<img src="docs/pictures/{name}\.png" width="(\d+)" alt="([^"]*)">\s*</picture>',
        README,
    )
    assert shown is not None
    frame = FRAMES[name]
    assert int(shown[1]) == frame.width
    assert shown[2], "expected an alt text"
    light, dark = size_of(FOLDER / f"{name}.png"), size_of(FOLDER / f"{name}-dark.png")
    assert light[0] == dark[0] == frame.width * frame.scale
    assert light[1] == pytest.approx(dark[1], abs=40 * frame.scale)


def test_the_folder_has_only_the_pictures_of_the_docs_and_none_is_large():
    pictures = sorted(FOLDER.iterdir())
    frames = {f"{name}{dark}.png" for name in FRAMES for dark in ("", "-dark")}
    dashboards = {f"{name}.png" for name in PICTURES}
    assert {each.name for each in pictures} == frames | dashboards
    assert [each.name for each in pictures if each.stat().st_size >= 250_000] == []


def test_a_sample_has_no_colours_and_no_trailing_spaces():
    assert plain("\x1b[1;31mn1\x1b[0m  online  \r\n\r\n  n2\r\n\r\n") == "n1  online\n\n  n2\n"


def test_a_sample_with_a_secret_is_refused_without_showing_the_secret(tmp_path):
    (tmp_path / "setup.txt").write_text("token: s.123\n")
    refuse_private(tmp_path, ["s.456"])
    with pytest.raises(DemoError, match=r"^sample setup: \D+$"):
        refuse_private(tmp_path, ["s.456", "s.123"])


@pytest.mark.parametrize(
    ("status", "shown"), [("firing", "summary:       Down."), ("resolved", "resolution:    Up.")]
)
def test_a_notification_shows_the_texts_for_its_status(status, shown):
    alert = NotifiedAlert(status, {"alertname": "A"}, {"summary": "Down.", "resolution": "Up."})
    assert message(Notification("pager", status, "g", (alert,))) == f"pager: A ({status})\n{shown}\n"


def test_a_query_gets_the_intervals_of_grafana():
    assert interpolated("a[$__range:$__interval] b[$__rate_interval]", 600, 15) == "a[600s:15s] b[60s]"


def test_a_frame_has_its_legend_and_marks_values_that_json_lacks():
    series = {"metric": {"member": "n1"}, "values": [[1, "2"], [2, "NaN"], [3, "-Inf"]]}
    made = frame({"refId": "A", "legendFormat": "{{member}} leads"}, series, 15)
    assert made["schema"]["fields"][1]["config"] == {"displayNameFromDS": "n1 leads"}
    assert made["data"] == {
        "values": [[1000, 2000, 3000], [2, None, None]],
        "entities": [None, {"NaN": [1], "NegInf": [2]}],
    }


def test_consecutive_samples_are_one_span():
    assert spans([105.0, 101.0, 102.0, 103.0], 100.0, "firing") == [
        Span(1, 4, "firing"),
        Span(5, 6, "firing"),
    ]
    assert spans([], 100.0, "firing") == []


def test_the_spans_of_a_row_are_sorted():
    states = [("offline", [103.0, 104.0]), ("online", [101.0, 102.0, 105.0])]
    assert row("n1", "", states, 100.0).spans == (
        Span(1, 3, "online"),
        Span(3, 5, "offline"),
        Span(5, 6, "online"),
    )


def test_each_alert_has_a_row_in_order_of_time():
    def labels(name, state, **more):
        return {"alertname": name, "alertstate": state, "severity": "warning", **more}

    series = [
        (labels("RaftPeerOffline", "firing", peer="n3"), [130.0]),
        (labels("RaftSourceDown", "firing", peer="n2"), [112.0]),
        (labels("RaftSourceDown", "pending", peer="n2"), [110.0, 111.0]),
        (labels("RaftSourceDown", "pending", peer="n1"), [140.0]),
    ]
    source, offline, other = alert_rows(series, 100.0, [RULES])
    assert source.spans == (Span(10, 12, "pending"), Span(12, 13, "firing"))
    assert (source.name, source.member, source.note) == ("RaftSourceDown", "n2", "waits 1m, held 2m longer")
    assert (offline.name, offline.member, offline.note) == ("RaftPeerOffline", "n3", "")
    assert (other.name, other.member, other.note) == ("RaftSourceDown", "n1", "waits 1m, never fired")


def test_each_alert_fires_and_resolves_once():
    def notification(at, *alerts):
        alerts_sent = tuple(
            NotifiedAlert(status, {"alertname": name}, {"description": "d"}) for name, status in alerts
        )
        return Notification("pager", "firing", "g", alerts_sent, at)

    notifications = notices_of(
        [
            notification(127.0, ("A", "firing"), ("B", "resolved")),
            notification(187.0, ("A", "firing")),
            notification(200.0, ("A", "resolved")),
        ],
        100.0,
    )
    assert [(each.at, each.alert, each.status) for each in notifications] == [
        (27.0, "A", "firing"),
        (100.0, "A", "resolved"),
    ]


def test_bars_are_where_their_times_are():
    scale = Scale(INCIDENT)
    (offline,) = elements(timeline(INCIDENT), "rect", "bar offline")
    x, width = float(offline.attrib["x"]), float(offline.attrib["width"])
    assert x == scale.x(2.0)
    assert x + width == pytest.approx(scale.x(120.0), abs=0.1)
    assert scale.x(-30.0) < x < scale.x(330.0) <= WIDTH
    assert scale.x(-99.0) == scale.x(-30.0)
    assert scale.x(999.0) == scale.x(330.0)


def test_the_time_axis_is_linear():
    scale = Scale(INCIDENT)
    assert scale.x(60) - scale.x(0) == pytest.approx(scale.x(300) - scale.x(240), abs=0.2)


def test_rows_have_names_and_alerts_have_a_severity():
    drawn = timeline(INCIDENT)
    assert texts(drawn, "name") == [
        "sidecar of n1",
        "voters that may fail",
        "RaftSourceDown n3",
        "RaftQuorumAtRisk",
        "pager",
        "ticket",
        "pager",
    ]
    assert {"warning; waits 1m", "critical"} <= set(texts(drawn, "note"))
    assert texts(drawn, "event") == ["kill -9 of n3", "n3 is started again"]


def test_bars_have_a_text():
    drawn = timeline(INCIDENT)
    wide = [each for each in elements(drawn, "rect") if float(each.attrib["width"]) > 70]
    assert len(wide) >= 6
    for each in wide:
        kinds = set(each.attrib["class"].split())
        labels = {
            text.text
            for text in elements(drawn, "text", "word")
            if abs(float(text.attrib["y"]) - float(each.attrib["y"])) < 20
            and 0 < float(text.attrib["x"]) - float(each.attrib["x"]) < 10
        }
        assert labels & kinds


def test_notifications_are_marked_at_their_time():
    drawn, scale = timeline(INCIDENT), Scale(INCIDENT)
    firing, resolved = elements(drawn, "circle", "firing"), elements(drawn, "circle", "resolved")
    assert [float(each.attrib["cx"]) for each in firing] == [scale.x(27.0), scale.x(100.0)]
    assert [float(each.attrib["cx"]) for each in resolved] == [scale.x(190.0)]
    assert set(texts(drawn, "notice")) == {
        "+0:27 RaftQuorumAtRisk",
        "+3:10 RaftQuorumAtRisk resolved",
        "+1:40 RaftSourceDown n3",
    }


def test_notifications_have_a_row_each_in_order_of_time():
    notices = [Notice(at, "pager", "RaftQuorumAtRisk", "", "firing", "") for at in (25.0, 20.0, 320.0)]
    drawn = timeline(msgspec.structs.replace(INCIDENT, notices=tuple(notices)))
    marks = [(float(each.attrib["cy"]), float(each.attrib["cx"])) for each in elements(drawn, "circle")]
    assert len({y for y, _ in marks}) == 3
    assert [x for _, x in sorted(marks)] == sorted(x for _, x in marks)
    assert label(notices[-1]) == "+5:20 RaftQuorumAtRisk"


def test_the_legend_names_each_state_whose_bars_are_too_narrow_for_its_word():
    assert texts(timeline(INCIDENT), "legend") == []
    brief = Row("n3", "", (Span(0, 5, "recovering"), Span(5, 300, "online"), Span(300, 305, "recovering")))
    drawn = timeline(msgspec.structs.replace(INCIDENT, reports=(brief,)))
    assert (texts(drawn, "legend"), len(elements(drawn, "rect", "recovering"))) == (["recovering"], 3)


@pytest.mark.parametrize(
    ("at", "expected"), [(0.0, "0:00"), (27.4, "+0:27"), (59.6, "+1:00"), (-30.0, "-0:30"), (355.0, "+5:55")]
)
def test_a_time_is_minutes_and_seconds_after_the_fault(at, expected):
    assert clock(at) == expected


def test_the_page_has_the_escaped_texts_of_the_notifications():
    page = document(INCIDENT, ["p { color: red }"])
    assert "<h1>One of &lt;three&gt; is killed</h1>" in page
    assert "Cluster &quot;orders&quot; &amp; others: none may fail.</td>" in page
    assert page.count("<tr><td>") == 2, "expected the firing notifications only"
    assert "<style>p { color: red }</style>" in page


def test_names_in_the_drawing_are_escaped():
    report = Row("a<b>&", "", (Span(0, 300, 'on"line'),))
    drawn = timeline(msgspec.structs.replace(INCIDENT, reports=(report,)))
    assert texts(drawn, "name")[0] == "a<b>&"
    assert 'on"line' in texts(drawn, "word")


def test_the_drawing_uses_the_colours_of_the_page_and_has_one_for_every_state():
    page, own = (style.read_text() for style in STYLES)
    assert set(re.findall(r"var\((--[\w-]+)\)", own)) <= set(re.findall(r"(--[\w-]+):", page))
    for state in State:
        assert state is State.UNKNOWN or re.search(rf"\.bar\.{state}\b", own)


@pytest.mark.slow
def test_chromium_renders_colours_and_no_overlapping_texts(tmp_path):
    find("chromium")
    found = []

    def show(page):
        page.set_content(document(INCIDENT, [style.read_text() for style in STYLES]))
        found.append(page.evaluate(FIND_LAYOUT_ERRORS))

    with camera(tmp_path) as taken:
        taken.take("alerts", FRAMES["alerts"], show)
    assert found == [{"crossed": [], "black": [], "covered": [], "outside": []}] * 2
    light, dark = size_of(tmp_path / "alerts.png"), size_of(tmp_path / "alerts-dark.png")
    assert light == dark
    assert light[0] == FRAMES["alerts"].width * FRAMES["alerts"].scale
