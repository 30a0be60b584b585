"""The commands ``rules`` and ``dashboards`` write the shipped files, or resources for Kubernetes."""

import json
import re
import shlex
from collections import Counter
from pathlib import Path

import promql_parser
import pytest
import yaml

from raft_exporter import __version__
from raft_exporter.runtime import packaged_files
from raft_exporter.runtime.packaged_files import ALERT_FILE
from tests.cli.commands import failure, printed, run
from tests.grafana.queries import queries
from tests.rules import rulebook

ROOT = Path(__file__).parents[2]
RULES = (ROOT / "rules" / ALERT_FILE).read_text()
GROUPS = yaml.safe_load(RULES)["groups"]
DASHBOARDS = {path.name: path.read_text() for path in (ROOT / "grafana/dashboards").iterdir()}
ORIGIN = f"# Written by raft-exporter {__version__} with this command:\n#   raft-exporter rules\n#\n"
ABOUT_SIDECARS = {"raft:sidecar_silent", "raft:sidecar_unseen", "raft:member_unseen", "raft:shared_label"}
KUBERNETES = ("--format", "kubernetes")
KUBECTL_APPLY = 262144
"""The maximum size of annotations in bytes. ``kubectl apply`` stores the whole resource in an annotation."""


@pytest.mark.parametrize(
    ("command", "folder", "patterns", "head"),
    [
        ("rules", "rules", [ALERT_FILE], ORIGIN),
        ("dashboards", "grafana", ["dashboards/*", "provisioning/**/*.yml"], ""),
    ],
    ids=["rules", "dashboards"],
)
def test_the_files_of_the_repository_are_written_and_replace_older_ones(
    tmp_path, command, folder, patterns, head
):
    source, place = ROOT / folder, tmp_path / "etc" / "raft"
    files = {
        place / path.relative_to(source): head.encode() + path.read_bytes()
        for each in patterns
        for path in source.glob(each)
    }
    for _ in ("a new directory", "older files"):
        assert sorted(printed(command, "--to", place).splitlines()) == sorted(
            f"wrote {path}" for path in files
        )
        assert {path: path.read_bytes() for path in place.rglob("*.*")} == files
        min(files).write_text("older\n")


def test_without_a_directory_the_rules_are_printed():
    assert printed("rules") == ORIGIN + RULES


def comments(text):
    return [line.strip() for line in text.splitlines() if line.lstrip().startswith("#")]


@pytest.mark.parametrize(
    "options",
    [
        "--for=victoriametrics --selector=job='a' --cluster-label=raft_name --alert-label=job=raft",
        "--for=managed --keep-label= --format=kubernetes --label=a=b --grafana-url=http://grafana.example",
    ],
)
def test_the_file_keeps_its_comments_and_names_the_command_that_writes_it_again(options):
    text = printed("rules", *options.split(), RAFT_EXPORTER_RULES_SEVERITY="RaftDiskFull=info")
    _, command, _, *others = comments(text)
    assert others == comments(RULES)
    assert printed(*shlex.split(command.removeprefix("#"))[1:]) == text


def changed_lines(*options):
    """Return the lines that the options add to the shipped file, and those that they remove."""
    before, after = Counter(RULES.splitlines()), Counter(printed("rules", *options).splitlines()[3:])
    return after - before, before - after


def test_a_team_label_adds_one_line_to_each_alert():
    assert changed_lines("--alert-label", "team=platform") == (
        {"      team: platform": len(rulebook.ALERTS)},
        {},
    )


def test_a_severity_changes_only_its_alert():
    options = "--severity=RaftDiskFull=info", "--severity=RaftDiskFull=critical"
    assert changed_lines(*options) == ({"      severity: critical": 1}, {"      severity: warning": 1})
    assert (
        re.search(r"(?s)alert: RaftDiskFull\n.*?severity: (\w+)", printed("rules", *options))[1] == "critical"
    )


def test_a_line_break_in_a_selector_stays_text():
    text = printed("rules", "--selector", 'job="a\u2028b: c"')
    assert r'job="a\u2028b: c"' in text.splitlines()[1]
    assert 'up{job="a\u2028b: c"}' in expression_of("RaftNoReporters", text)


def expression_of(alert, text):
    rules = (rule for group in yaml.safe_load(text)["groups"] for rule in group["rules"])
    return next(rule["expr"] for rule in rules if rule.get("alert") == alert)


def test_a_prometheus_rule_has_the_same_groups():
    text = printed("rules", *KUBERNETES)
    assert yaml.safe_load(text) == {
        "apiVersion": "monitoring.coreos.com/v1",
        "kind": "PrometheusRule",
        "metadata": {"name": "raft-exporter"},
        "spec": {"groups": GROUPS},
    }
    assert not any(isinstance(each, yaml.AliasToken) for each in yaml.scan(text)), "kustomize mishandles them"


def test_victoriametrics_rules_have_no_keep_firing_for_and_no_texts_in_their_results():
    groups = yaml.safe_load(printed("rules", "--for", "victoriametrics"))["groups"]
    for rule in (rule for group in groups for rule in group["rules"]):
        assert "keep_firing_for" not in rule
        if "alert" in rule and "raft_url" in rulebook.ALERTS[rule["alert"]].source["labels"]:
            assert rule["expr"].startswith(
                "max without (raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url)"
            )


def test_alerts_only_leaves_out_the_recording_rules_and_reads_the_scraped_series():
    text = printed("rules", "--alerts-only")
    rules = [rule for group in yaml.safe_load(text)["groups"] for rule in group["rules"]]
    assert [rule | {"expr": ""} for rule in rules] == [
        rule.source | {"expr": ""} for rule in rulebook.ALERTS.values()
    ]
    assert [comments(rule["expr"]) for rule in rules] == [
        comments(rule.source["expr"]) for rule in rulebook.ALERTS.values()
    ]
    assert text.partition("groups:")[0].endswith(RULES.partition("groups:")[0])
    assert recorded_series_in(rules).isdisjoint({"raft:alert", *ABOUT_SIDECARS})


def recorded_series_in(rules):
    read = (each for rule in rules for each in rulebook.selectors(promql_parser.parse(rule["expr"])))
    return {each.name for each in read} & rulebook.RECORDED


@pytest.mark.parametrize("engine", ["victoriametrics", "managed"])
def test_no_alert_waits_until_a_slow_engine_has_recorded_that_a_sidecar_is_silent(engine):
    groups = yaml.safe_load(printed("rules", "--for", engine))["groups"]
    alerts = [rule for group in groups for rule in group["rules"] if "alert" in rule]
    shipped = [rule.source for rule in rulebook.ALERTS.values()]
    assert recorded_series_in(shipped) - recorded_series_in(alerts) == ABOUT_SIDECARS


@pytest.mark.parametrize(
    ("given", "written"),
    [
        ("job='a \"b\"'", r'job="a \"b\""'),
        (r"{job=~`a\.\pL+`,}", r'job=~"a\\.\\pL+"'),
        (r'job="\u00fc\t", env!~"[[:alpha:]](?i)x\\z"', r'job="ü\t", env!~"[[:alpha:]](?i)x\\z"'),
    ],
)
def test_a_selector_can_have_any_notation_of_promql_also_in_the_environment(given, written):
    text = printed("rules", RAFT_EXPORTER_RULES_SELECTOR=given)
    assert f"up{{{written}}} == 0" in expression_of("RaftNoReporters", text)


def test_a_link_is_encoded_so_that_no_template_runs():
    text = printed("rules", "--runbook-url", "https://wiki.example/{{ .x }}/$a")
    assert "https://wiki.example/%7B%7B%20.x%20%7D%7D/%24a#raftquorumlost" in text


def test_each_dashboard_is_a_config_map_that_kubectl_can_apply_and_grafana_finds():
    maps = list(yaml.safe_load_all(printed("dashboards", *KUBERNETES)))
    assert [one["metadata"] for one in maps] == [
        {"name": f"raft-exporter-dashboard-{which}", "labels": {"grafana_dashboard": "1"}}
        for which in ("fleet", "cluster", "node", "exporter")
    ]
    assert {(one["apiVersion"], one["kind"]) for one in maps} == {("v1", "ConfigMap")}
    assert {name: text for one in maps for name, text in one["data"].items()} == DASHBOARDS
    assert max(len(json.dumps(one).encode()) for one in maps) < KUBECTL_APPLY


def test_the_provisioning_files_have_the_format_of_grafana():
    files = {name: yaml.safe_load(text) for name, text in packaged_files.provisioning_texts().items()}
    assert all(file["apiVersion"] == 1 for file in files.values())
    (datasource,) = files["datasources/raft.yml"]["datasources"]
    assert (datasource["type"], datasource["url"]) == ("prometheus", "http://localhost:9090")
    assert "uid" not in datasource
    (provider,) = files["dashboards/raft.yml"]["providers"]
    assert (provider["type"], provider["options"]["path"]) == ("file", "/var/lib/grafana/dashboards")


@pytest.mark.parametrize("command", ["rules", "dashboards"])
def test_namespace_and_labels_are_added_also_from_the_environment(command):
    labels = {"grafana_dashboard": "yes", "example.org/on": "true", "empty": ""}
    variables = {
        f"RAFT_EXPORTER_{command.upper()}_FORMAT": "kubernetes",
        f"RAFT_EXPORTER_{command.upper()}_LABEL": "grafana_dashboard=yes example.org/on=true empty=",
    }
    resources = yaml.safe_load_all(printed(command, "--namespace", "monitoring", **variables))
    found = [(each["metadata"]["namespace"], each["metadata"]["labels"]) for each in resources]
    assert found == [("monitoring", labels)] * (1 if command == "rules" else len(DASHBOARDS))


def test_other_labels_do_not_replace_the_label_for_grafana():
    first = next(yaml.safe_load_all(printed("dashboards", *KUBERNETES, "--label", "a=1", "--label", "b=2")))
    assert first["metadata"]["labels"] == {"grafana_dashboard": "1", "a": "1", "b": "2"}


@pytest.mark.parametrize(("command", "kind"), [("rules", "prometheusrule"), ("dashboards", "dashboards")])
def test_the_resources_are_written_to_one_file(tmp_path, command, kind):
    path = tmp_path / f"raft-exporter.{kind}.yml"
    assert printed(command, *KUBERNETES, "--to", tmp_path) == f"wrote {path}\n"
    assert path.read_text() == printed(command, *KUBERNETES)


@pytest.mark.parametrize(
    ("command", "error"),
    [
        ("rules", "raft.alerts.yml: File exists"),
        ("dashboards", "dashboards/raft-fleet.json: Not a directory"),
    ],
)
def test_a_write_error_is_one_line(tmp_path, command, error):
    (tmp_path / "taken").touch()
    assert failure(command, "--to", tmp_path / "taken") == f"raft-exporter: {tmp_path}/taken/{error}"


@pytest.mark.parametrize(
    ("command", "file", "folder"),
    [("rules", "raft.alerts.yml", "rules"), ("dashboards", "raft-fleet.json", "grafana/dashboards")],
)
def test_missing_files_in_the_installation_are_an_error(monkeypatch, tmp_path, command, file, folder):
    monkeypatch.setattr(packaged_files, "files", lambda _: tmp_path)
    monkeypatch.setattr(packaged_files, "__file__", str(tmp_path / "raft_exporter/runtime/packaged_files.py"))
    error = f"raft-exporter: this installation lacks {file}: expected it in the package, or in {folder}/"
    assert failure(command, *KUBERNETES) == error


@pytest.mark.parametrize(
    ("option", "value", "error"),
    [
        ("--cluster-label", "raft-cluster", "expected the name of a Prometheus label"),
        ("--cluster-label", "name", "the rules use the label 'name' themselves"),
        ("--keep-label", "a,b", "expected the name of a Prometheus label"),
        ("--keep-label", "__meta", "expected the name of a Prometheus label"),
        ("--alert-label", "team", "expected a Prometheus label with its value"),
        ("--alert-label", "team=a\nb", "expected a Prometheus label with its value"),
        ("--alert-label", "severity=page", "the alerts have the label 'severity' already"),
        ("--severity", "RaftDiskFull=page", "expected an alert with critical, warning or info"),
        ("--severity", "RaftDiskFull", "expected an alert with critical, warning or info"),
        ("--severity", "RaftDiskFul=info", "unknown alert 'RaftDiskFul' (did you mean 'RaftDiskFull'?)"),
        ("--severity", "=info", "docs/alerting.md lists the alerts"),
        ("--selector", "job=raft", "expected label matchers"),
        ("--selector", 'job="a"} or up{job="b"', "expected label matchers"),
        ("--selector", 'job="a" team="b"', "expected label matchers"),
        ("--selector", 'job=~"("', "expected a regular expression"),
        ("--runbook-url", "wiki.example/raft", "expected an http or https URL"),
        ("--selector", 'job=~"(?!a)"', "lookarounds"),
        ("--selector", r'job=~"a\.b"', "write a backslash twice"),
        ("--selector", '__name__="up"', "expected target labels"),
        ("--keep-label", "raft_text", "the rules use the label 'raft_text' themselves"),
        ("--alert-label", "raft_text=a", "the rules use the label 'raft_text'"),
        ("--grafana-url", "https://eve:secret@grafana.example", "expected an http or https URL"),
    ],
)
def test_an_invalid_option_is_a_usage_error(option, value, error):
    result = run("rules", option, value)
    assert (result.exit_code, result.stdout) == (2, "")
    line = result.stderr.splitlines()[-1]
    assert option in line
    assert error in line
    assert "secret" not in line


SITE = ("--cluster-label", "raft_name", "--keep-label", "region", "--selector", 'job="a", team=~"b|c"')


def check_site(expression):
    """Check that a query has the labels and the selector of SITE."""
    parsed = promql_parser.parse(expression)
    for selector in rulebook.selectors(parsed):
        matchers = {(each.name, each.value) for each in selector.matchers.matchers}
        is_scraped = selector.name not in {"ALERTS", *rulebook.RECORDED}
        assert ({("job", "a"), ("team", "b|c")} <= matchers) is is_scraped
        assert ("rule_set" in dict(matchers)) is (selector.name in rulebook.RECORDED)
    expression = re.sub(r'"[A-Z]\w+ [^"]*\."|# .*', "", expression)  # these are sentences
    assert not re.search(r"(?<![\w$])cluster(?![\w:])", expression)
    assert "(raft_name, namespace" not in expression


def test_the_options_apply_to_every_rule():
    groups = yaml.safe_load(printed("rules", *SITE))["groups"]
    for rule in (rule for group in groups for rule in group["rules"]):
        check_site(rule["expr"])
        assert not re.search(r"labels\.namespace", str(rule.get("annotations")))


def test_the_options_apply_to_every_query_and_link_of_the_dashboards(tmp_path):
    printed("dashboards", "--to", tmp_path, *SITE, "--runbook-url", "https://wiki.example/raft")
    for name in DASHBOARDS:
        text = (tmp_path / "dashboards" / name).read_text()
        for query in queries(json.loads(text)):
            check_site(query.expr)
            assert query.label != "cluster"
        assert "{{cluster}}" not in text
        assert '"cluster":' not in text
        assert "https://wiki.example/raft#${__value.raw}" in text


def test_an_empty_name_keeps_no_label():
    assert "(cluster, namespace" not in re.sub("# .*", "", printed("rules", "--keep-label", ""))
