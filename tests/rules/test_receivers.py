"""The receivers of the example configuration, in a real Alertmanager."""

import email
import email.policy
import json
import socketserver
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler

import pytest
import yaml

from lab.monitoring import alertmanager_alone
from raft_exporter.demo.cluster import until
from raft_exporter.health.texts.resolution import ALL_WELL
from raft_exporter.runtime.packaged_files import alertmanager_text

PATIENCE = 120.0
RUNBOOK = "http://10.0.0.1:19641/page/runbook.html#raftpeeroffline"
DASHBOARD = "https://grafana.example/d/raft-cluster?var-cluster=vault"


class Slack(BaseHTTPRequestHandler):
    def do_POST(self):
        (message,) = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["attachments"]
        self.server.messages.append((message["title"], f"{message['text']}({message['color']})"))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"ok")

    def log_message(self, *_):
        pass


class Pager(Slack):
    """PagerDuty or Opsgenie."""

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if payload := body.get("payload"):
            links = "".join(f"[{link['text']}]({link['href']})" for link in body.get("links", ()))
            self.server.messages.append((payload["summary"], payload["custom_details"]["firing"] + links))
        else:
            self.server.messages.append((body["message"], body["description"]))
        self.send_response(202)
        self.end_headers()


class Mail(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            if line == b"DATA\r\n":
                self.wfile.write(b"354 go on\r\n")
                content = b"".join(iter(self.rfile.readline, b".\r\n"))
                message = email.message_from_bytes(content, policy=email.policy.default)
                self.server.messages.append((message["Subject"], message.get_body().get_content()))
            self.wfile.write(b"221 bye\r\n" if line == b"QUIT\r\n" else b"250 ok\r\n")


@contextmanager
def serving(handler):
    with socketserver.TCPServer(("127.0.0.1", 0), handler) as server:
        server.messages = []
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}", server.messages
        finally:
            server.shutdown()


def offline(name, **links):
    return {
        "labels": {"alertname": "RaftPeerOffline", "severity": "warning", "cluster": "vault", "name": name},
        "annotations": {"summary": f"a/vault: {name} is offline.", "description": f"Start {name}.", **links},
        "startsAt": "2020-01-01T00:00:00Z",
    }


@contextmanager
def alertmanager(receiver, handler, tmp_path):
    """Yield a function that sends alerts, and returns the text of the message with a title."""
    with serving(handler) as (address, messages):
        text = alertmanager_text().replace("127.0.0.1:9099", address).replace("127.0.0.1:25", address)
        route = {"receiver": receiver, "group_wait": "0s", "group_interval": "1s"}
        config = yaml.safe_load(text) | {"route": route, "global": {"smtp_require_tls": False}}

        def sent(alerts, title, naming=""):
            """A new group can be sent with only its first alert. Then wait for a text ``naming`` the last."""
            post(alerts)
            until(title, lambda: title in dict(messages) and naming in dict(messages)[title], PATIENCE)
            return dict(messages)[title]

        with alertmanager_alone(tmp_path, json.dumps(config), PATIENCE) as post:
            yield sent


@pytest.mark.lab
@pytest.mark.parametrize(
    ("receiver", "handler", "links"),
    [
        ("slack", Slack, [f"<{RUNBOOK}|Runbook>", f"<{DASHBOARD}|Dashboard>"]),
        ("email", Mail, [f'<a href="{RUNBOOK}">', f'<a href="{DASHBOARD}">']),
    ],
    ids=["slack", "email"],
)
def test_a_message_has_the_texts_and_links_of_each_alert(receiver, handler, links, tmp_path):
    with alertmanager(receiver, handler, tmp_path) as sent:
        first = offline("n2", runbook_url=RUNBOOK, dashboard_url=DASHBOARD)
        body = sent([first], "[warning] a/vault: n2 is offline.")
        assert [each for each in ("Start n2.", *links) if each not in body] == []
        assert "is offline" not in body
        body = sent([first, offline("n3")], "[warning] a/vault: n2 is offline. (2 alerts)")
        assert (body.count("n2 is offline"), body.count("n3 is offline")) == (0, 1)
        ended = [each | {"endsAt": "2020-01-01T00:01:00Z"} for each in (first, offline("n3"))]
        body = sent(ended, "[resolved] a/vault: RaftPeerOffline")
        assert "n2 has ended. raft-exporter health shows the present state" in body
        assert "is offline" not in body
        body = sent([offline("<!channel>")], "[warning] a/vault: !channel is offline.")
        assert "Start &lt;!channel&gt;." in body
        assert "Runbook" not in body


@pytest.mark.lab
@pytest.mark.parametrize(
    ("receiver", "handler", "rest", "shown"),
    [
        ("slack", Slack, ALL_WELL, "(good)"),
        ("slack", Slack, "n3 is still sealed.", "(warning)"),
        ("email", Mail, ALL_WELL, DASHBOARD),
        ("pagerduty", Pager, ALL_WELL, ""),
    ],
)
def test_only_a_resolved_message_has_the_resolution(receiver, handler, rest, shown, tmp_path):
    text = f"a/vault: Writes work again. {rest}"
    firing, resolved = ("", "") if handler is Pager else ("[warning] ", "[resolved] ")
    with alertmanager(receiver, handler, tmp_path) as sent:
        alert = offline("n2", resolution=text, dashboard_url=DASHBOARD)
        assert "Writes work" not in sent([alert], f"{firing}a/vault: n2 is offline.")
        body = sent([alert | {"endsAt": "2020-01-01T00:01:00Z"}], resolved + text)
    assert shown in body
    assert "shows the present state" not in body


@pytest.mark.lab
@pytest.mark.parametrize(
    ("name", "resolution"), [("RaftQuorumAtRisk", ""), ("RaftTestAlert", "a/vault: Over.")]
)
def test_an_end_without_news_is_neutral(name, resolution, tmp_path):
    page = offline("n2", resolution=resolution) | {"labels": {"alertname": name, "severity": "critical"}}
    with alertmanager("slack", Slack, tmp_path) as sent:
        sent([page], "[critical] a/vault: n2 is offline.")
        title = resolution or f"a/vault: {name}"
        assert sent([page | {"endsAt": "2020-01-01T00:01:00Z"}], f"[resolved] {title}").endswith("(#808080)")


@pytest.mark.lab
@pytest.mark.parametrize(("name", "colour"), [("RaftQuorumAtRisk", "warning"), ("RaftQuorumLost", "danger")])
def test_a_risk_has_another_colour_than_an_outage(name, colour, tmp_path):
    page = offline("n2") | {"labels": {"alertname": name, "severity": "critical"}}
    with alertmanager("slack", Slack, tmp_path) as sent:
        assert sent([page], "[critical] a/vault: n2 is offline.").endswith(f"({colour})")


@pytest.mark.lab
@pytest.mark.parametrize("receiver", ["pagerduty", "opsgenie"])
def test_the_title_of_an_incident_is_the_summary(receiver, tmp_path):
    with alertmanager(receiver, Pager, tmp_path) as sent:
        body = sent([offline("n2", runbook_url=RUNBOOK, dashboard_url=DASHBOARD)], "a/vault: n2 is offline.")
    links = [f"[Runbook]({RUNBOOK})[Dashboard]({DASHBOARD})"] if receiver == "pagerduty" else []
    assert body.removeprefix("What to do\n").splitlines() == [
        "Start n2.",
        f"Runbook: {RUNBOOK}",
        f"Dashboard: {DASHBOARD}",
        *links,
    ]


@pytest.mark.lab
@pytest.mark.parametrize(("receiver", "shown"), [("pagerduty", "<b>{}</b>"), ("opsgenie", "b{}/b")])
def test_only_a_pager_that_renders_no_html_gets_angle_brackets(receiver, shown, tmp_path):
    first, second = shown.format("n2"), shown.format("n3")
    with alertmanager(receiver, Pager, tmp_path) as sent:
        alerts = [offline("<b>n2</b>"), offline("<b>n3</b>", dashboard_url="http://<b>n3</b>")]
        body = sent(alerts, f"a/vault: {first} is offline.", naming="n3")
    assert body.removeprefix("What to do\n").splitlines() == [
        f"Start {first}.",
        f"a/vault: {second} is offline. Start {second}.",
        f"Dashboard: http://{second}",
    ]
