"""The values of the chart for Consul."""

import subprocess

import pytest

from raft_exporter.cli.pod_setup.container import RESTART_LOOP
from raft_exporter.config.secret_dir import POD_SECRET_DIR
from tests.cli.pod_setup.pods import flags_of, protected_sidecar, released, sidecar_of, variables_of


def test_the_container_starts_with_the_files_that_it_writes_from_its_variables(setup, tmp_path):
    merged, folder = setup("{}", chart="consul"), tmp_path / "secret"
    assert merged["server"].keys() == {"extraLabels", "extraContainers"}, "a volume could not be optional"
    sidecar, secret = sidecar_of(merged), setup.read("secret.yaml")
    sources = {
        name: each["secretKeyRef"] for name, each in variables_of(sidecar).items() if "secretKeyRef" in each
    }
    assert all(each["optional"] for each in sources.values())
    ours = {name: each["key"] for name, each in sources.items() if each["name"] == secret["metadata"]["name"]}
    folder.mkdir()
    script = sidecar["command"][2].removesuffix(RESTART_LOOP).replace(str(POD_SECRET_DIR), str(folder))
    subprocess.run(
        ["sh", "-c", script], env={name: secret["stringData"][key] for name, key in ours.items()}, check=True
    )
    assert {path.stat().st_mode & 0o777 for path in folder.iterdir()} == {0o600}
    with protected_sidecar(folder) as running:
        assert running.url.startswith("https:")


def test_with_tls_the_sidecar_gets_only_the_ca(setup):
    sidecar = sidecar_of(setup("global: {tls: {enabled: true}}", chart="consul"))
    assert flags_of(sidecar)["--node"] == "https://localhost:8501"
    assert {each["name"] for each in sidecar["volumeMounts"]} == {"tmp", "data-secrets", "consul-ca-cert"}


def test_servers_that_use_the_ports_of_their_hosts_are_reached_there(setup):
    (port,) = sidecar_of(setup("server: {exposeGossipAndRPCPorts: true}", chart="consul"))["ports"]
    assert port["hostPort"] == port["containerPort"]


@pytest.mark.parametrize(
    ("values", "pod"), [("{}", "consul-consul-server-0"), ("global: {name: c}", "c-server-0")]
)
def test_the_token_is_created_before_the_chart_replaces_the_pods(setup, values, pod):
    setup(values, chart="consul")
    assert setup.output.index("consul acl token create") < setup.output.index("This replaces the pods")
    assert f"kubectl exec {pod} " in setup.output


@pytest.mark.parametrize(
    ("values", "key"),
    [
        ("global: {enabled: false}", "server.enabled"),
        ("global: {tls: {enabled: true}, secretsBackend: {vault: {enabled: true}}}", "global.secretsBackend"),
        (released("consul").replace("sleep 180", "sleep 60"), "server.extraContainers[0].command"),
    ],
)
def test_a_release_that_the_sidecar_cannot_work_with_is_refused(setup, values, key):
    assert setup.failure(values, chart="consul").startswith(key)
