"""deploy/kubernetes: build the resources with Kustomize, and validate them."""

import copy
import subprocess
from pathlib import Path
from typing import Any

import jsonschema
import kubernetes_validate
import pytest
import yaml
from click.testing import CliRunner

from lab.programs import find
from raft_exporter import __version__, config
from raft_exporter.cli import main
from raft_exporter.config.secret_dir import POD_SECRET_DIR
from tests.deploy.published import operator_schema
from tests.deploy.restricted import violations

ROOT = Path(__file__).parents[2]
FOLDER = ROOT / "deploy" / "kubernetes"
OLDEST = "1.29"
POD = "statefulset.kubernetes.io/pod-name"
"""The label that Kubernetes adds to each pod of a StatefulSet."""

Resource = dict[str, Any]


def built(folder: Path) -> list[Resource]:
    kubectl = find("kubectl")
    result = subprocess.run(
        [kubectl, "kustomize", str(folder)], capture_output=True, text=True, check=False, timeout=60
    )
    assert result.returncode == 0, result.stderr
    assert not result.stderr
    return list(yaml.load_all(result.stdout, yaml.CSafeLoader))


@pytest.fixture(scope="module")
def resources():
    return built(FOLDER / "example")


@pytest.fixture(scope="module")
def one(resources):
    """Return the only resource of a kind, or of a kind and name."""

    def find(kind: str, name: str = "") -> Resource:
        (found,) = [
            each for each in resources if each["kind"] == kind and name in {"", each["metadata"]["name"]}
        ]
        return found

    return find


@pytest.fixture(scope="module")
def pod(one):
    return dict(one("StatefulSet")["spec"]["template"])


@pytest.fixture(scope="module")
def sidecar(pod):
    _, sidecar = pod["spec"]["containers"]
    return dict(sidecar)


def printed(*command: str) -> str:
    result = CliRunner().invoke(main, command)
    assert result.exit_code == 0, result.output
    return result.stdout


@pytest.mark.lab
@pytest.mark.parametrize("version", [OLDEST, kubernetes_validate.latest_version()])
def test_kubernetes_resources_match_the_schemas(resources, version):
    kinds = []
    for resource in resources:
        if not resource["apiVersion"].startswith("monitoring.coreos.com/"):
            kubernetes_validate.validate(resource, version, strict=True)
            kinds.append(resource["kind"])
    assert set(kinds) == {"ConfigMap", "NetworkPolicy", "PodDisruptionBudget", "Service", "StatefulSet"}


@pytest.mark.lab
@pytest.mark.parametrize("kind", ["PodMonitor", "PrometheusRule"])
def test_operator_resources_match_the_schemas(one, kind):
    validator = jsonschema.Draft7Validator(operator_schema(kind))
    validator.validate(one(kind))
    broken = copy.deepcopy(one(kind))
    broken["spec"]["selectors"] = {}
    assert not validator.is_valid(broken)


@pytest.mark.lab
def test_the_images_have_the_current_version(pod):
    for container in pod["spec"]["containers"]:
        assert container["image"].endswith(f"/{container['name']}:{__version__}")


@pytest.mark.lab
def test_the_pods_meet_the_restricted_standard(pod):
    assert list(violations(pod["spec"])) == []


def test_each_violation_of_the_restricted_standard_is_detected():
    context = {
        "privileged": True,
        "capabilities": {"add": ["SYS_PTRACE"]},
        "runAsUser": 0,
        "procMount": "Unmasked",
    }
    container = {"name": "c", "securityContext": context, "ports": [{"hostPort": 7000}]}
    spec = {"hostNetwork": True, "volumes": [{"name": "v", "hostPath": {}}], "containers": [container]}
    assert ", ".join(violations(spec)) == (
        "pod: hostNetwork, volume v: hostPath, c: privileged, c: allowPrivilegeEscalation, "
        "c: capabilities.drop, c: capabilities.add, c: runAsNonRoot, c: runAsUser, c: seccompProfile, "
        "c: procMount, c: hostPort"
    )


@pytest.mark.lab
def test_the_configuration_is_valid_and_its_files_exist(one, pod, sidecar):
    mounts = {mount["mountPath"]: mount["name"] for mount in sidecar["volumeMounts"]}
    volumes = {volume["name"]: volume for volume in pod["spec"]["volumes"]}
    *flags, path = sidecar["args"]
    assert flags == ["run", "--secret-dir", str(POD_SECRET_DIR), "--config"]
    folder, name = path.rsplit("/", 1)
    content = one("ConfigMap", volumes[mounts[folder]]["configMap"]["name"])["data"]
    settings = config.parse(content[name], name)
    secret = f"{pod['metadata']['labels']['raft-cluster']}-raft-exporter"
    assert volumes[mounts[str(POD_SECRET_DIR)]]["secret"] == {"secretName": secret, "optional": True}
    assert "emptyDir" in volumes[mounts[str(settings.store.path).rsplit("/", 1)[0]]]


@pytest.mark.lab
def test_node_and_sidecar_share_the_volume_of_the_observer_socket(pod, sidecar):
    node, _ = pod["spec"]["containers"]
    assert f"-observer={config.DEFAULT_OBSERVER_SOCKET}" in node["args"]
    mount = {"mountPath": "/run/raft-exporter", "name": "observer"}
    assert mount in node["volumeMounts"]
    assert mount in sidecar["volumeMounts"]


@pytest.mark.lab
def test_each_pod_is_a_peer_with_an_address_that_stays_the_same(one, pod):
    spec = one("StatefulSet")["spec"]
    node, _ = pod["spec"]["containers"]
    names = [f"{one('StatefulSet')['metadata']['name']}-{n}" for n in range(spec["replicas"])]
    assert [each for each in node["args"] if each.startswith("-peer=")] == [
        f"-peer={name}={name}:7000" for name in names
    ]
    for name in names:
        service = one("Service", name)["spec"]
        assert service["selector"] == {POD: name}
        assert "clusterIP" not in service
        assert service["publishNotReadyAddresses"] is True
        assert [port["port"] for port in service["ports"]] == [7000, 19641]
    assert one("Service", spec["serviceName"])["spec"]["clusterIP"] == "None"


@pytest.mark.lab
def test_selectors_match_the_pods_and_their_ports(resources, pod):
    labels = pod["metadata"]["labels"]
    spec = pod["spec"]
    ports = {port["name"] for each in spec["containers"] for port in each["ports"]}
    named: set[str] = set()
    for resource in resources:
        inside = resource.get("spec", {})
        match resource["kind"]:
            case "Service":
                assert inside["selector"].keys() == {POD} or inside["selector"].items() <= labels.items()
                named |= {port["targetPort"] for port in inside["ports"]}
            case "NetworkPolicy":
                assert inside["podSelector"]["matchLabels"].items() <= labels.items()
                named |= {port["port"] for rule in inside["ingress"] for port in rule["ports"]}
            case "PodDisruptionBudget" | "StatefulSet":
                assert inside["selector"]["matchLabels"].items() <= labels.items()
            case "PodMonitor":
                (wanted,) = inside["selector"]["matchExpressions"]
                assert wanted["key"] in labels
                assert ports.isdisjoint(each["port"] for each in inside["podMetricsEndpoints"]), "has no TLS"
    assert named == ports


def test_the_rules_are_up_to_date():
    found = (FOLDER / "monitoring" / "prometheusrule.yaml").read_text()
    assert found == printed("rules", "--format", "kubernetes"), "run make generate"


@pytest.mark.lab
def test_the_dashboards_are_up_to_date():
    def by_name(resources: list[Resource]) -> dict[str, Resource]:
        return {each["metadata"]["name"]: each for each in resources if each["kind"] == "ConfigMap"}

    written = list(yaml.load_all(printed("dashboards", "--format", "kubernetes"), yaml.CSafeLoader))
    assert by_name(built(FOLDER / "monitoring")) == by_name(written)


@pytest.mark.lab
@pytest.mark.parametrize(
    ("folder", "job"), [("monitoring", ("5s", None)), ("monitoring-small", ("15s", {"series": ["small"]}))]
)
def test_only_the_monitoring_for_new_users_is_small(folder, job):
    specs = {each["kind"]: each.get("spec") for each in built(FOLDER / folder)}
    (endpoint,) = specs["PodMonitor"]["podMetricsEndpoints"]
    assert (endpoint["interval"], endpoint.get("params")) == job
    assert specs["PrometheusRule"] == yaml.safe_load(printed("rules", "--format=kubernetes"))["spec"]
