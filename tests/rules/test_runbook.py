"""The runbook and Alerting: every alert has a section, and its commands, queries and tables are correct."""

import re
import shlex
from pathlib import Path

import click
import promql_parser
import pytest

from generators.reference import alerts_table
from raft_exporter.cli import main
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Subject
from raft_exporter.views.metrics import METRICS, MetricType
from tests.rules import rulebook

REPOSITORY = Path(__file__).resolve().parents[2]
RUNBOOK = (REPOSITORY / "docs" / "alerts.md").read_text()
ALERTING = (REPOSITORY / "docs" / "alerting.md").read_text()
BOTH = RUNBOOK + ALERTING
PARTS = ["Meaning", "Impact", "Diagnosis", "Mitigation"]
ALERTS = {name: rule.source for name, rule in rulebook.ALERTS.items()}
CHECKS_FIRST = [check.alert for check in CHECKS]


def sections(page):
    found = re.split(r"^## (.+)\n", page, flags=re.MULTILINE)
    return dict(zip(found[1::2], found[2::2], strict=True))


def alert_sections():
    return {title: text for title, text in sections(RUNBOOK).items() if title.startswith("Raft")}


def blocks(language):
    found = re.findall(rf"^( *)```{language}\n(.*?)^\1```$", BOTH, re.MULTILINE | re.DOTALL)
    return [line.strip() for _, block in found for line in block.splitlines() if line.strip()]


def inline_code():
    return re.findall(r"`([^`\n]+)`", BOTH)


def commands():
    inline = [code for code in inline_code() if code.startswith("raft-exporter ")]
    return sorted({line.removeprefix("$ ") for line in blocks("console") + inline})


def queries():
    return sorted({*blocks("promql"), *(code for code in inline_code() if "{cluster=" in code)})


def alert_rows(text):
    """Return the other cells of each table row that starts with an alert's link."""
    rows = re.findall(r"^\| \[(Raft\w+)\]\(\S+\) \| (.+) \|$", text, re.MULTILINE)
    return {name: [cell.strip() for cell in cells.split("|")] for name, cells in rows}


def test_every_alert_has_a_section_in_the_order_of_the_checks():
    others = [name for name in ALERTS if name not in CHECKS_FIRST]
    assert list(alert_sections())[: len(CHECKS)] == CHECKS_FIRST
    assert sorted(list(alert_sections())[len(CHECKS) :]) == sorted(others)


@pytest.mark.parametrize("name", list(ALERTS))
def test_every_section_has_four_parts(name):
    text = alert_sections()[name]
    assert re.findall(r"^\*\*(\w+):\*\* \S", text, re.MULTILINE) == PARTS


def test_the_runbook_begins_with_an_alert():
    assert next(iter(sections(RUNBOOK))) in ALERTS


def test_the_generated_rows_of_the_checks_are_up_to_date():
    assert alerts_table.ROWS.findall(ALERTING) == [alerts_table.rows()]


def test_the_list_of_alerts_has_every_alert_with_its_severity():
    listed = {name: cells[0] for name, cells in alert_rows(ALERTING).items()}
    assert listed == {name: alert["labels"]["severity"] for name, alert in ALERTS.items()}


def test_operations_names_the_other_alerts_that_an_override_mutes():
    operations = (REPOSITORY / "docs" / "operations.md").read_text()
    sentence = operations.partition("the override also mutes")[2].partition(".")[0]
    muted = {
        check.alert
        for check in CHECKS
        if check.subject is Subject.CLUSTER and check.meaning.caused_by_restart
    }
    assert set(re.findall(r"Raft\w+", sentence)) == muted | {"RaftExporterDown"}


def test_the_list_of_alerts_has_the_delay_and_the_name_of_each_check():
    rows = alert_rows(ALERTING)
    listed = {check.alert: rows[check.alert][1:] for check in CHECKS}
    assert listed == {
        check.alert: [f"{alerts_table.usual_wait(check):g} s", f"`{check.name}`"] for check in CHECKS
    }


@pytest.mark.parametrize("line", [line for line in commands() if line.startswith("raft-exporter")])
def test_raft_exporter_accepts_every_command(line):
    _, *arguments = shlex.split(line.partition(" | ")[0])
    command = main
    while isinstance(command, click.Group):
        name, *arguments = arguments
        assert name in command.commands, f"no such command: {name}"
        command = command.commands[name]
    command.make_context(command.name, arguments)


def test_every_line_of_a_console_is_a_command():
    assert [line for line in blocks("console") if not line.startswith("$ ")] == []


def test_every_silence_has_a_cluster_an_end_and_a_reason():
    silences = [shlex.split(line) for line in commands() if line.startswith("amtool silence add")]
    assert silences
    for words in silences:
        options = {word.partition("=")[0] for word in words if word.startswith("--")}
        assert options == {"--duration", "--comment"}
        assert "cluster=orders" in words
        (names,) = (word.split("=", 1)[1] for word in words if word.startswith("alertname="))
        assert set(names.strip('~"').split("|")) <= {*ALERTS, "Raft.+"}


@pytest.mark.parametrize("query", queries())
def test_every_query_can_be_parsed(query):
    promql_parser.parse(query)


def test_every_metric_and_every_recorded_series_that_is_named_exists():
    scraped = {metric.name for metric in METRICS}
    scraped |= {f"{metric.name}_bucket" for metric in METRICS if metric.kind is MetricType.HISTOGRAM}
    named = set(re.findall(r"(?<![\w/])(?:\w+:)?raft_\w+(?::\w+)?", BOTH)) - {
        "raft_multiplier",
        "raft_trailing_logs",
        "raft_cluster",
    }
    assert named <= scraped
