"""The official Helm charts with the values from ``setup-pods``, and the patches for rqlite.

The environment variable CHARTS names a folder with the charts, as `helm pull --untar` writes them.
"""

import os
import re
import subprocess
from pathlib import Path

import kubernetes_validate
import pytest
import yaml

from lab.programs import find
from lab.servers.variants import EXAMPLES
from raft_exporter import config
from raft_exporter.cli.pod_setup.server_config import ServerConfig
from tests.cli.pod_setup.pods import RAFT, Setup, with_tls
from tests.deploy.example_container import CONTAINER
from tests.deploy.restricted import violations

MANUAL = (EXAMPLES / "README.md").read_text().partition("\n## rqlite in Kubernetes")[2]
(RQLITE_CONFIG,) = re.findall(r"```yaml\n(.*?)```", MANUAL, re.DOTALL)
RELEASES = [
    *(
        (chart, values)
        for chart in ("vault", "openbao")
        for values in (RAFT, with_tls().replace("/vault/", f"/{chart}/"))
    ),
    *(
        ("consul", values)
        for values in ("{}", "global: {tls: {enabled: true}, name: c}\nserver: {resources: null}")
    ),
]


def for_rqlite(name):
    return yaml.safe_load((EXAMPLES / "rqlite" / f"{name}.yaml").read_text())


def pod_of(stateful_set):
    return stateful_set["spec"]["template"]["spec"]


def rendered(system, values):
    """Return the resources of a chart by kind."""
    chart = Path(os.environ.get("CHARTS", "")) / system
    if not (chart / "Chart.yaml").is_file():
        pytest.skip(f"needs the official chart in $CHARTS/{system}")
    command = [find("helm"), "template", system, chart, "--namespace", "secrets", "--values", "-"]
    text = subprocess.check_output(command, input=values, text=True)
    return {each["kind"]: each for each in yaml.load_all(text, yaml.CSafeLoader) if each}


def merged(system, values, home):
    """Return the resources with the sidecar, and what the command has printed."""
    setup = Setup(home)
    setup(values, chart=system)
    return rendered(system, setup.texts()["merged-values.yaml"]), setup.output


def check_pod(system, servers):
    """Check the label, the volumes, and that the sidecar measures the server's disk."""
    assert servers["spec"]["template"]["metadata"]["labels"]["raft-cluster"] == system
    server, sidecar = pod_of(servers)["containers"]
    assert sidecar["name"] == "raft-exporter"
    (data,) = (each["metadata"]["name"] for each in servers["spec"]["volumeClaimTemplates"])
    own, its = ({each["name"]: each for each in one["volumeMounts"]} for one in (sidecar, server))
    assert own.keys() <= {data, *(each["name"] for each in pod_of(servers)["volumes"])}
    assert own[data]["mountPath"] == its[data]["mountPath"]
    assert own[data]["subPath"] != its[data].get("subPath")
    assert "raft-exporter-secret" not in its


def test_the_sidecar_of_rqlite_is_restricted_and_like_that_of_the_example():
    (sidecar,) = pod_of(for_rqlite("sidecar"))["containers"]
    assert list(violations({"containers": [sidecar]})) == []
    same = "command", "env", "ports", "resources"
    assert [sidecar[key] for key in same] == [CONTAINER[key] for key in same]
    assert not [key for key in (*sidecar, *CONTAINER) if key.endswith("Probe") or key == "lifecycle"]


def test_a_missing_secret_does_not_keep_rqlite_from_starting():
    volumes = (each for name in ("sidecar", "sidecar-tls") for each in pod_of(for_rqlite(name))["volumes"])
    assert [each["secret"].get("optional") for each in volumes if "secret" in each] == [True, True]


def test_the_documented_configuration_for_rqlite_uses_the_files_of_the_secret():
    api = config.parse(RQLITE_CONFIG, "README.md").node.api
    (sidecar,) = pod_of(for_rqlite("sidecar-tls"))["containers"]
    folder = sidecar["volumeMounts"][0]["mountPath"]
    files = {f"{folder}/{name}" for name in re.findall(r"--from-file=(\S+)", MANUAL)}
    assert files == {sidecar["args"][-1], api.token_file, api.tls.ca_file}


@pytest.mark.parametrize(("system", "values"), RELEASES)
@pytest.mark.part("charts")
def test_each_server_pod_has_the_label_a_sidecar_its_volumes_and_a_cpu_request(system, values, tmp_path):
    resources, output = merged(system, values, tmp_path)
    servers = resources["StatefulSet"]
    check_pod(system, servers)
    kubernetes_validate.validate(servers, "1.29")
    assert f"kubectl exec {servers['metadata']['name']}-0 " in output
    assert system == "consul" or f"_names={pod_of(servers)['serviceAccountName']} " in output
    has, had = (
        pod_of(each["StatefulSet"])["containers"][0].get("resources") or {}
        for each in (resources, rendered(system, values))
    )
    assert (has.get("limits"), "cpu" in has["requests"]) == (had.get("limits"), True)


@pytest.mark.parametrize("system", ["vault", "openbao"])
@pytest.mark.part("charts")
def test_the_configuration_has_the_settings_of_the_chart_and_the_telemetry(system, tmp_path):
    def settings(resources):
        (text,) = resources["ConfigMap"]["data"].values()
        return {
            (*each.blocks, each.key, each.value.replace("true", "1")) for each in ServerConfig(text).settings
        }

    old, new = settings(rendered(system, RAFT)), settings(merged(system, RAFT, tmp_path)[0])
    assert {each[0] for each in old ^ new} == {"telemetry"}


@pytest.mark.parametrize("system", ["vault", "openbao"])
@pytest.mark.part("charts")
def test_the_policy_gets_one_port_besides_those_of_the_chart(system, tmp_path):
    def ports(resources):
        return {
            each["port"] for rule in resources["NetworkPolicy"]["spec"]["ingress"] for each in rule["ports"]
        }

    values = RAFT.replace("{ha:", "{networkPolicy: {enabled: true}, ha:")
    assert ports(merged(system, values, tmp_path)[0]) == ports(rendered(system, values)) | {19641}


@pytest.mark.part("charts")
def test_the_patches_and_the_policy_fit_the_chart_of_rqlite():
    resources = rendered("rqlite", yaml.safe_dump(for_rqlite("values") | {"replicaCount": 3}))
    servers = resources["StatefulSet"]
    assert servers["metadata"]["name"] == "rqlite", "the documented patch adds the sidecar by this name"
    for name in ("sidecar", "sidecar-tls"):
        command = [find("kubectl"), "patch", "--local", "-f-", "-oyaml", "--patch-file"]
        patch = EXAMPLES / f"rqlite/{name}.yaml"
        servers = yaml.safe_load(
            subprocess.check_output([*command, patch], input=yaml.dump(servers).encode())
        )
        check_pod("rqlite", servers)
    assert "NetworkPolicy" in resources, "as the only policy, that of the example would block the clients"
    selector = for_rqlite("networkpolicy")["spec"]["podSelector"]["matchLabels"]
    assert selector.items() <= servers["spec"]["template"]["metadata"]["labels"].items()
