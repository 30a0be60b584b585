"""The official Helm charts with the values in deploy/examples.

The environment variable CHARTS names a folder with the charts, as `helm pull --untar` writes them.
"""

import os
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from lab.programs import find
from lab.servers.variants import EXAMPLES
from raft_exporter import config
from raft_exporter.cli.flags import TOKEN
from raft_exporter.config.schema import ApiConfig
from raft_exporter.sources.node_api.registry import tls_of
from tests.deploy.example_container import CONTAINER
from tests.deploy.restricted import violations

MANUAL = (EXAMPLES.parents[1] / "docs/kubernetes.md").read_text()
CA_VOLUME, POLICY, RQLITE_CONFIG = re.findall(r"```yaml\n(.*?)```", MANUAL, re.DOTALL)[:3]
READ_ONLY = [(system, name) for system in ("vault", "openbao", "consul") for name in ("values", "values-tls")]
VALUES = [*READ_ONLY, *((system, f"{name}-write-probe") for system, name in READ_ONLY)]


def example(system, name):
    return yaml.safe_load((EXAMPLES / system / f"{name}.yaml").read_text())


def sidecar_of(system, name):
    found = example(system, name)
    (sidecar,) = found["server"]["extraContainers"] if "server" in found else pod_of(found)["containers"]
    return sidecar


def pod_of(stateful_set):
    return stateful_set["spec"]["template"]["spec"]


def rendered(system, values, own):
    """Return the resources of a chart by kind, with the example ``values`` after the user's ``own``."""
    chart = Path(os.environ.get("CHARTS", "")) / system
    if not (chart / "Chart.yaml").is_file():
        pytest.skip(f"needs the official chart in $CHARTS/{system}")
    command = [
        find("helm"),
        "template",
        system,
        chart,
        "--namespace",
        system,
        "-f",
        "-",
        "-f",
        values,
    ]
    text = subprocess.check_output(command, input=yaml.safe_dump(own), text=True)
    return {each["kind"]: each for each in yaml.safe_load_all(text) if each}


def check_pod(system, servers):
    """Check the label, the volumes, and that the sidecar measures the server's disk."""
    assert servers["spec"]["template"]["metadata"]["labels"]["raft-cluster"] == system
    server, sidecar = pod_of(servers)["containers"]
    assert sidecar["name"] == "raft-exporter"
    (data,) = (each["metadata"]["name"] for each in servers["spec"]["volumeClaimTemplates"])
    own, its = ({each["name"]: each for each in one["volumeMounts"]} for one in (sidecar, server))
    assert own.keys() <= {data, *(each["name"] for each in pod_of(servers)["volumes"])}
    assert (own[data]["mountPath"], own[data]["readOnly"]) == (its[data]["mountPath"], True)
    assert own[data]["subPath"] != its[data].get("subPath")


@pytest.mark.parametrize("system", ["vault", "openbao", "consul"])
def test_the_sidecar_mounts_only_its_own_folder_of_each_volume(system):
    assert {each.get("subPath") for each in sidecar_of(system, "values")["volumeMounts"]} == {"raft-exporter"}


@pytest.mark.parametrize(("system", "name"), [*VALUES, ("rqlite", "sidecar")])
def test_the_sidecar_is_restricted_and_can_create_its_socket(system, name):
    sidecar = sidecar_of(system, name)
    assert list(violations({"containers": [sidecar]})) == []
    assert sidecar["resources"]["limits"].keys() == {"memory"}
    writable = [each["mountPath"] for each in sidecar["volumeMounts"] if not each.get("readOnly")]
    assert writable == ["/run/raft-exporter"]


@pytest.mark.parametrize("system", ["vault", "openbao", "consul"])
def test_the_values_for_tls_only_change_the_address_and_add_the_ca(system, monkeypatch):
    values = example(system, "values-tls")
    (sidecar,) = values["server"]["extraContainers"]
    variable = sidecar["env"].pop()
    monkeypatch.setenv(variable["name"], variable["value"])
    at = sidecar["args"].index("--node") + 1
    url, sidecar["args"][at] = sidecar["args"][at], sidecar_of(system, "values")["args"][at]
    assert url.startswith("https://")
    assert tls_of(ApiConfig(url=url)).ca_file == variable["value"]
    assert sidecar["volumeMounts"].pop()["mountPath"] == str(Path(variable["value"]).parent)
    assert values == example(system, "values")


@pytest.mark.parametrize(("system", "name"), [*VALUES, ("rqlite", "sidecar")])
def test_the_sidecar_has_the_restart_loop_and_the_restart_time_but_no_hook_and_no_probe(system, name):
    sidecar = sidecar_of(system, name)
    assert sidecar["command"] == CONTAINER["command"]
    assert {"name": "RAFT_EXPORTER_RUN_RESTART_TIME", "value": "5m"} in sidecar["env"]
    assert not [key for key in (*sidecar, *CONTAINER) if key.endswith("Probe") or key == "lifecycle"]


@pytest.mark.parametrize(("system", "name"), READ_ONLY)
def test_the_values_for_the_write_probe_add_only_its_variable(system, name):
    values = example(system, f"{name}-write-probe")
    (sidecar,) = values["server"]["extraContainers"]
    sidecar["env"].remove({"name": "RAFT_EXPORTER_RUN_WRITE_PROBE", "value": "true"})
    assert values == example(system, name)
    assert "probe" not in yaml.safe_dump(values).lower()


def test_a_missing_secret_does_not_keep_the_server_from_starting():
    volumes = yaml.safe_load(CA_VOLUME) + pod_of(example("rqlite", "sidecar-tls"))["volumes"]
    assert [each["secret"].get("optional") for each in volumes] == [True, True]


@pytest.mark.parametrize(("system", "name"), [*VALUES, ("rqlite", "sidecar")])
def test_the_token_is_optional_and_in_the_documented_secret(system, name):
    ((secret, key),) = re.findall(r"create secret generic (\S+) --from-literal=(\w+)=", MANUAL)
    source = {"secretKeyRef": {"name": secret, "key": key, "optional": True}}
    assert {"name": TOKEN, "valueFrom": source} in sidecar_of(system, name)["env"]


@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_the_sidecar_listens_for_the_documented_telemetry(system):
    (address,) = re.findall(r'statsd_address += "(.*)"', MANUAL)
    arguments = sidecar_of(system, "values")["args"]
    assert arguments[arguments.index("--telemetry") + 1] == f"udp:{address}"


def test_the_documented_configuration_for_rqlite_uses_the_files_of_the_secret():
    api = config.parse(RQLITE_CONFIG, "kubernetes.md").node.api
    sidecar = sidecar_of("rqlite", "sidecar-tls")
    folder = sidecar["volumeMounts"][0]["mountPath"]
    files = {f"{folder}/{name}" for name in re.findall(r"--from-file=(\S+)", MANUAL)}
    assert files == {sidecar["args"][-1], api.token_file, api.tls.ca_file}


@pytest.mark.parametrize(("system", "name"), VALUES)
@pytest.mark.part("charts")
def test_each_server_pod_has_the_label_a_sidecar_and_its_volumes(system, name, tmp_path):
    is_secure = name.startswith("values-tls")
    own = {"global": {"tls": {"enabled": is_secure}}}
    if system != "consul":
        volumes = yaml.safe_load(CA_VOLUME) if is_secure else None
        own = {"server": {"ha": {"enabled": True, "raft": {"enabled": True}}, "volumes": volumes}}
    values = tmp_path / "values.yaml"
    values.write_text(
        (EXAMPLES / system / f"{name}.yaml").read_text().replace("# - {name: data", "- {name: data")
    )
    check_pod(system, rendered(system, values, own)["StatefulSet"])


@pytest.mark.parametrize("system", ["vault", "openbao"])
@pytest.mark.part("charts")
def test_the_documented_policy_adds_one_port_to_those_of_the_chart(system):
    def ports(own):
        own["server"]["networkPolicy"]["enabled"] = True
        policy = rendered(system, EXAMPLES / system / "values.yaml", own)["NetworkPolicy"]
        return {each["port"] for rule in policy["spec"]["ingress"] for each in rule["ports"]}

    assert ports(yaml.safe_load(POLICY)) == ports({"server": {"networkPolicy": {}}}) | {19641}


@pytest.mark.part("charts")
def test_the_policy_for_consul_allows_each_port_of_the_pods():
    resources = rendered("consul", EXAMPLES / "consul/values.yaml", {})
    policy, pod = example("consul", "networkpolicy")["spec"], resources["StatefulSet"]["spec"]["template"]
    assert "NetworkPolicy" not in resources
    assert policy["podSelector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
    allowed = {(each["protocol"], each["port"]) for rule in policy["ingress"] for each in rule["ports"]}
    ports = [each for container in pod["spec"]["containers"] for each in container["ports"]]
    assert {(each.get("protocol", "TCP"), each["containerPort"]) for each in ports} <= allowed


@pytest.mark.part("charts")
def test_the_patches_and_the_policy_fit_the_chart_of_rqlite():
    resources = rendered("rqlite", EXAMPLES / "rqlite/values.yaml", {"replicaCount": 3})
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
    selector = example("rqlite", "networkpolicy")["spec"]["podSelector"]["matchLabels"]
    assert selector.items() <= servers["spec"]["template"]["metadata"]["labels"].items()
