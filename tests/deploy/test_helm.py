"""deploy/helm: lint and render the chart with Helm, and compare it with the other examples."""

import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any

import jsonschema
import kubernetes_validate
import pytest
import yaml

from lab.programs import find
from raft_exporter import __version__, config
from tests.cli.commands import printed
from tests.deploy.published import operator_schema
from tests.deploy.restricted import violations

ROOT = Path(__file__).parents[2]
CHART = ROOT / "deploy" / "helm" / "raft-exporter"
DASHBOARDS = ROOT / "grafana" / "dashboards"
OLDEST = "1.29"
PARTS = {"podMonitor": "PodMonitor", "prometheusRule": "PrometheusRule", "dashboards": "ConfigMap"}

Resource = dict[str, Any]
Values = dict[str, Any]

SERVICE = """
{{- $sidecar := .Values.sidecar }}
apiVersion: v1
kind: Pod
metadata:
  name: orders
  labels:
    raft-cluster: orders
spec:
  securityContext:
    runAsNonRoot: true
  {{- if .Values.native }}
  initContainers:
    {{- include "raft-exporter.sidecar" $sidecar | nindent 4 }}
  {{- end }}
  containers:
    - name: orders
      image: registry.example.org/orders:1
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
      volumeMounts:
        - {name: raft-exporter-observer, mountPath: /run/raft-exporter}
    {{- if not .Values.native }}
    {{- include "raft-exporter.container" $sidecar | nindent 4 }}
    {{- end }}
  volumes:
    {{- include "raft-exporter.sidecarVolumes" $sidecar | nindent 4 }}
    - name: data
      emptyDir: {}
"""
"""The parts of a service's own chart that its README describes."""


@pytest.fixture(scope="module")
def helm():
    return find("helm")


class HelmError(Exception):
    """Helm has refused a chart or its values."""


def rendered(helm: str, values: Values | None = None, chart: Path = CHART) -> list[Resource]:
    command = [helm, "template", "raft", str(chart), "--namespace=monitoring", "--values=-"]
    given = json.dumps(values or {})  # in YAML, Helm reads y as true
    result = subprocess.run(command, input=given, capture_output=True, text=True, check=False, timeout=60)
    if result.returncode:
        raise HelmError(result.stderr)
    return [each for each in yaml.load_all(result.stdout, yaml.CSafeLoader) if each is not None]


def of_kind(resources: list[Resource], kind: str) -> Resource:
    (found,) = [each for each in resources if each["kind"] == kind]
    return found


@pytest.fixture(scope="module")
def resources(helm):
    return rendered(helm)


@pytest.fixture
def service(tmp_path):
    """Create the chart of a service that includes the sidecar."""
    chart = tmp_path / "orders"
    (chart / "templates").mkdir(parents=True)
    (chart / "charts").mkdir()
    (chart / "charts" / "raft-exporter").symlink_to(CHART)
    dependency = {"name": "raft-exporter", "version": __version__}
    about = {"apiVersion": "v2", "name": "orders", "version": "1.0.0", "dependencies": [dependency]}
    (chart / "Chart.yaml").write_text(yaml.safe_dump(about))
    (chart / "templates" / "pod.yaml").write_text(SERVICE)
    return chart


def sidecar_pod(helm: str, service: Path, *, native: bool = False, **values: object) -> Resource:
    off = {part: {"enabled": False} for part in PARTS}
    sidecar = {"image": f"registry.example.org/raft-exporter:{__version__}", "openPort": True} | values
    given: Values = {"native": native, "sidecar": sidecar}
    return of_kind(rendered(helm, given | {"raft-exporter": off}, service), "Pod")


def test_the_chart_has_the_version_of_the_package():
    about = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert (about["version"], about["appVersion"]) == (__version__, __version__)


@pytest.mark.lab
def test_helm_lint_finds_no_errors(helm):
    report = subprocess.check_output(
        [helm, "lint", "--strict", f"--kube-version={OLDEST}.0", CHART], text=True
    )
    assert re.findall(r"^\[.*", report, re.MULTILINE) == ["[INFO] Chart.yaml: icon is recommended"]


@pytest.mark.lab
@pytest.mark.parametrize(
    "values",
    [
        {"podMonitors": {}},
        {"site": None},
        {"site": {"clusterLabel": "a-b"}},
        {"site": {"keepLabels": ["peer"]}},
        {"site": {"alertLabels": {"severity": "page"}}},
        {"site": {"severities": {"RaftDiskFull": "page"}}},
        {"site": {"selector": 'job="a"} or up{job="b"'}},
        {"site": {"runbookUrl": "https://wiki.example/{{ .x }}"}},
        {"podMonitor": {"interval": "5"}},
        {"podMonitor": {"clusterLabel": "a b"}},
        {"prometheusRule": {"labels": {"a": 1}}},
        {"dashboards": {"enabled": "yes"}},
        {"config": {"content": "text"}},
    ],
)
def test_invalid_values_are_rejected(helm, values):
    with pytest.raises(HelmError, match="schema"):
        rendered(helm, values)


@pytest.mark.lab
def test_the_resources_match_the_schemas(resources):
    for resource in resources:
        if resource["apiVersion"].startswith("monitoring.coreos.com/"):
            jsonschema.Draft7Validator(operator_schema(resource["kind"])).validate(resource)
        else:
            kubernetes_validate.validate(resource, OLDEST, strict=True)
        assert resource["metadata"]["namespace"] == "monitoring"
    assert sorted(each["kind"] for each in resources) == [*["ConfigMap"] * 4, "PodMonitor", "PrometheusRule"]


@pytest.mark.lab
def test_the_resources_are_those_of_kustomize(resources):
    folder = ROOT / "deploy" / "kubernetes" / "monitoring"
    for kind, file in (("PodMonitor", "podmonitor.yaml"), ("PrometheusRule", "prometheusrule.yaml")):
        assert of_kind(resources, kind)["spec"] == yaml.safe_load((folder / file).read_text())["spec"]
    found = {name: text for each in resources if "data" in each for name, text in each["data"].items()}
    assert found == {path.name: path.read_text() for path in DASHBOARDS.glob("*.json")}


@pytest.mark.lab
@pytest.mark.parametrize("kept", [[], ["cluster", "namespace"]])
def test_the_values_of_a_site_have_the_effect_of_the_options(helm, kept):
    selector = r'job=~"a|b\\.c", note!="$1 # <&> \" (cluster, namespace, up"'
    site = {
        "clusterLabel": "raft_cluster",
        "keepLabels": kept,
        "selector": selector,
        "runbookUrl": "https://wiki.example/raft/",
        "grafanaUrl": "https://grafana.example/",
        "alertLabels": {"team": "{{ a }}", "namespace": 'a-b.c "$1"', "cluster": "west", "job": "raft"},
        "severities": {"RaftDiskFull": "critical", "RaftQuorumUnknown": "warning"},
    }
    options = ["--format=kubernetes", "--cluster-label=raft_cluster", f"--selector={selector}"]
    options += [f"--runbook-url={site['runbookUrl']}", *(f"--keep-label={each}" for each in kept or [""])]
    labels = [f"--alert-label={name}={value}" for name, value in site["alertLabels"].items()]
    labels += [f"--severity={name}={value}" for name, value in site["severities"].items()]
    rules = printed("rules", *options, f"--grafana-url={site['grafanaUrl']}", *labels)
    found = rendered(helm, {"site": site})
    assert of_kind(found, "PrometheusRule")["spec"] == yaml.safe_load(rules)["spec"]
    maps = yaml.load_all(printed("dashboards", *options), yaml.CSafeLoader)
    in_chart = {name: text for each in found for name, text in each.get("data", {}).items()}
    assert in_chart == {name: text for each in maps for name, text in each["data"].items()}
    (endpoint,) = of_kind(found, "PodMonitor")["spec"]["podMetricsEndpoints"]
    assert endpoint["relabelings"][0]["targetLabel"] == "raft_cluster"


@pytest.mark.lab
def test_the_severity_of_an_unknown_alert_is_rejected(helm):
    with pytest.raises(HelmError, match='unknown alert "RaftDisk"'):
        rendered(helm, {"site": {"severities": {"RaftDisk": "critical"}}})


@pytest.mark.lab
def test_the_rules_begin_with_the_version_and_the_comment_of_the_rule_file(helm):
    command = [helm, "template", "raft", CHART, "--show-only=templates/prometheusrule.yaml"]
    comment = (CHART / "files/raft.alerts.yml").read_text().partition("groups:")[0].strip()
    head = subprocess.check_output(command, text=True).partition("apiVersion")[0]
    assert head.endswith(f"# Written by the chart raft-exporter {__version__}.\n#\n{comment}\n")


@pytest.mark.lab
@pytest.mark.parametrize(("part", "kind"), PARTS.items())
def test_resources_can_be_disabled(helm, part, kind):
    assert kind not in {each["kind"] for each in rendered(helm, {part: {"enabled": False}})}


@pytest.mark.lab
def test_labels_namespaces_and_configuration_can_be_set(helm):
    content = {"log": {"format": "json"}, "reports": {"url": "http://{host}:19641"}}
    values = {
        "podMonitor": {
            "labels": {"release": "a"},
            "namespaces": ["x", "y"],
            "clusterLabel": "example.org/Raft-x",
        },
        "prometheusRule": {"labels": {"release": "b"}},
        "dashboards": {"enabled": False},
        "config": {"enabled": True, "content": content},
    }
    found = rendered(helm, values)
    monitor = of_kind(found, "PodMonitor")
    assert monitor["metadata"]["labels"]["release"] == "a"
    assert monitor["spec"]["namespaceSelector"] == {"matchNames": ["x", "y"]}
    (endpoint,) = monitor["spec"]["podMetricsEndpoints"]
    assert endpoint["relabelings"][0]["sourceLabels"] == ["__meta_kubernetes_pod_label_example_org_Raft_x"]
    assert of_kind(found, "PrometheusRule")["metadata"]["labels"]["release"] == "b"
    assert yaml.safe_load(of_kind(found, "ConfigMap")["data"]["raft-exporter.yml"]) == content


@pytest.mark.lab
def test_the_default_configuration_needs_no_files(helm):
    found = rendered(helm, {"config": {"enabled": True}, "dashboards": {"enabled": False}})
    text = of_kind(found, "ConfigMap")["data"]["raft-exporter.yml"]
    assert config.parse(text, "the chart") == config.Config()


def test_the_suggested_configuration_is_valid():
    lines = re.findall(r"^  #   (.*)$", (CHART / "values.yaml").read_text(), re.MULTILINE)
    assert config.parse("\n".join(lines), "values.yaml").node.api.write_probe


@pytest.mark.lab
@pytest.mark.parametrize("choice", [{}, {"openPort": "false"}, {"openPort": True, "portSecret": "orders"}])
def test_the_template_needs_either_the_secret_or_the_wish_for_an_open_port(helm, service, choice):
    with pytest.raises(HelmError, match="expected either portSecret"):
        sidecar_pod(helm, service, config="orders", secret="orders", **{"openPort": False} | choice)


@pytest.mark.lab
def test_an_open_port_keeps_its_name_and_the_secret_with_the_tokens(helm, service):
    _, sidecar = sidecar_pod(helm, service, config="orders", secret="orders")["spec"]["containers"]
    assert sidecar["ports"] == [{"name": "raft-exporter", "containerPort": 19641}]
    assert "/etc/raft-exporter/secrets" in [mount["mountPath"] for mount in sidecar["volumeMounts"]]


@pytest.mark.lab
def test_the_template_creates_the_sidecar_of_the_example(helm, service):
    pod = sidecar_pod(
        helm, service, config="orders", portSecret="orders", openPort=False, store="data", restartTime="5m"
    )
    kubernetes_validate.validate(pod, OLDEST, strict=True)
    assert list(violations(pod["spec"])) == []
    _, in_chart = pod["spec"]["containers"]
    example = yaml.safe_load((ROOT / "deploy/kubernetes/example/statefulset.yaml").read_text())
    _, in_example = example["spec"]["template"]["spec"]["containers"]
    same = ("name", "command", "args", "env", "ports", "resources")
    assert {key: in_chart[key] for key in same} == {key: in_example[key] for key in same}
    assert [mount["mountPath"] for mount in in_chart["volumeMounts"]] == [
        "/run/raft-exporter",
        "/etc/raft-exporter/config",
        "/etc/raft-exporter-secret",
        "/var/lib/raft-exporter",
    ]
    assert in_chart.keys() - set(same) == in_example.keys() - set(same)
    volumes = {volume["name"] for volume in pod["spec"]["volumes"]}
    assert {mount["name"] for mount in in_chart["volumeMounts"]} <= volumes


@pytest.mark.lab
@pytest.mark.parametrize(("parameters", "value"), [({}, "5m"), ({"restartTime": "20m"}, "20m")])
def test_the_sidecar_has_a_restart_time_and_no_hook(helm, service, parameters, value):
    _, sidecar = sidecar_pod(helm, service, config="orders", **parameters)["spec"]["containers"]
    assert sidecar["env"] == [{"name": "RAFT_EXPORTER_RUN_RESTART_TIME", "value": value}]
    assert "lifecycle" not in sidecar


@pytest.mark.lab
@pytest.mark.parametrize("given", [{"config": "orders"}, {"args": ["--node", "http://127.0.0.1:8500"]}])
@pytest.mark.parametrize(("switch", "values"), [(True, ["true"]), (False, []), ("false", ["false"])])
def test_the_write_probe_has_a_switch(helm, service, given, switch, values):
    pod = sidecar_pod(helm, service, writeProbe=switch, **given)
    kubernetes_validate.validate(pod, OLDEST, strict=True)
    variables = pod["spec"]["containers"][1]["env"]
    assert [each["value"] for each in variables if each["name"] == "RAFT_EXPORTER_RUN_WRITE_PROBE"] == values


def with_fake_exporter(command, folder, script, variables=()):
    """Run a command of the container with a shell script as raft-exporter, and return its output."""
    program = folder / "raft-exporter"
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)
    environment = {"PATH": f"{folder}:{os.defpath}"} | {each["name"]: each["value"] for each in variables}
    return subprocess.check_output(command, env=environment, text=True, timeout=60)


@pytest.mark.lab
@pytest.mark.parametrize(
    ("parameters", "text", "variable"),
    [
        ({}, "cluster:\n  restart_time: 20m\n", ""),
        ({}, "cluster: {name: orders, restart_time: 20m}\n", ""),
        ({}, '{"cluster": {"restart_time": "20m"}}', ""),
        ({}, "cluster:\n  name: orders # restart_time: 20m\n", "5m"),
        ({}, None, "5m"),
        ({"restartTime": "7m"}, "cluster:\n  restart_time: 20m\n", "7m"),
    ],
    ids=["block", "flow", "JSON", "a comment", "no ConfigMap", "the parameter"],
)
def test_the_default_restart_time_does_not_override_the_config_map(helm, service, parameters, text, variable):
    _, sidecar = sidecar_pod(helm, service, config="orders", **parameters)["spec"]["containers"]
    file = service.parent / "raft-exporter.yml"
    if text is not None:
        file.write_text(text)
    command = [word.replace(sidecar["args"][-1], str(file)) for word in sidecar["command"]]
    script = 'echo "$RAFT_EXPORTER_RUN_RESTART_TIME"; kill $PPID; exec sleep 60'  # the loop ends both
    assert with_fake_exporter(command, file.parent, script, sidecar["env"]) == f"{variable}\n"


@pytest.mark.lab
def test_a_sidecar_with_args_needs_no_configuration(helm, service):
    pod = sidecar_pod(
        helm, service, args=["--node", "http://127.0.0.1:8500"], resources={"limits": {"memory": "1Gi"}}
    )
    kubernetes_validate.validate(pod, OLDEST, strict=True)
    _, sidecar = pod["spec"]["containers"]
    assert sidecar["args"] == ["run", "--node", "http://127.0.0.1:8500"]
    assert sidecar["resources"] == {"limits": {"memory": "1Gi"}}
    assert [mount["mountPath"] for mount in sidecar["volumeMounts"]] == ["/run/raft-exporter"]


@pytest.mark.lab
def test_the_sidecar_can_be_an_init_container(helm, service):
    native = sidecar_pod(helm, service, native=True, config="orders")
    kubernetes_validate.validate(native, OLDEST, strict=True)
    _, sidecar = sidecar_pod(helm, service, config="orders")["spec"]["containers"]
    assert native["spec"]["initContainers"] == [sidecar | {"restartPolicy": "Always"}]


@pytest.mark.lab
def test_a_sidecar_without_a_configuration_is_an_error(helm, service):
    with pytest.raises(HelmError, match="config or args is required"):
        sidecar_pod(helm, service)
