"""The files that ``setup-pods`` reads and writes, and the steps that it prints."""

import re

import jsonschema
import kubernetes_validate
import pytest
import yaml
from click.testing import CliRunner

from raft_exporter.cli import main
from raft_exporter.cli.flags import with_flags
from raft_exporter.config import Config
from tests.cli.commands import failure, printed, run
from tests.cli.pod_setup.pods import IMAGE, RAFT, released, sidecar_of, with_tls
from tests.deploy.example_container import CONTAINER
from tests.deploy.published import operator_schema
from tests.deploy.restricted import violations

RELEASES = {
    "Vault": ("vault", with_tls("networkPolicy: {enabled: true, egress: [{ports: [{port: 53}]}]}")),
    "OpenBao": ("openbao", RAFT),
    "Consul": ("consul", "global: {tls: {enabled: true}}\nserver: {resources: null}"),
    "Vault with 0.11.0": ("vault", released("vault")),
    "Consul with 0.11.0": ("consul", released("consul")),
}
each_release = pytest.mark.parametrize(("chart", "values"), RELEASES.values(), ids=RELEASES)


@each_release
def test_a_second_run_changes_nothing_with_the_old_or_the_merged_values(setup, chart, values):
    setup(values, chart=chart)
    first = setup.texts()
    for given in (values, first["merged-values.yaml"]):
        setup(given, chart=chart)
        assert (setup.texts(), setup.output.splitlines()[0]) == (first, "No file has changed.")


@each_release
def test_the_sidecar_is_restricted_has_valid_flags_and_cannot_make_the_pod_unready(setup, chart, values):
    sidecar = sidecar_of(setup(values, chart=chart))
    kubernetes_validate.validate(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": {"containers": [sidecar]}},
        "1.29",
        strict=True,
    )
    assert list(violations({"containers": [sidecar]})) == []
    with main.commands["run"].make_context("run", sidecar["args"][1:]) as context:
        assert with_flags(Config(), context.params).store.path.endswith("/data/raft-exporter.db")
        assert context.params["secret_dir"] == context.params["config"].parent
    assert sidecar["command"][2].endswith(CONTAINER["command"][2])
    assert (sidecar["image"], sidecar["resources"]) == (IMAGE, CONTAINER["resources"])
    assert sidecar["ports"] == CONTAINER["ports"]
    assert not [key for key in sidecar if key.endswith("Probe")]


@each_release
def test_the_sidecar_gets_only_its_own_folder_of_the_servers_volumes(setup, chart, values):
    mounts = sidecar_of(setup(values, chart=chart))["volumeMounts"]
    shared = [each for each in mounts if each["name"] in {"data", "data-secrets", "home", "tmp"}]
    assert len(shared) > 1
    assert all(each["subPath"].startswith("raft-exporter") and not each.get("readOnly") for each in shared)


def test_the_pod_monitor_uses_the_keys_of_the_secret_which_lacks_the_key_of_the_ca(setup):
    merged = setup(RAFT, "--release", "prod", "--label", "release=stack", "--cluster-label", "raft_cluster")
    secret, monitor = setup.read("secret.yaml"), setup.read("podmonitor.yaml")
    kubernetes_validate.validate(secret, "1.29", strict=True)
    jsonschema.Draft7Validator(operator_schema("PodMonitor")).validate(monitor)
    assert monitor["metadata"] == secret["metadata"] | {"labels": {"release": "stack"}}
    assert monitor["spec"]["selector"]["matchLabels"] == merged["server"]["extraLabels"]
    (endpoint,) = monitor["spec"]["podMetricsEndpoints"]
    assert endpoint["port"] == sidecar_of(merged)["ports"][0]["name"]
    assert endpoint["relabelings"] == [{"targetLabel": "raft_cluster", "replacement": "prod-vault"}]
    for each in (endpoint["tlsConfig"]["ca"]["secret"], *endpoint["basicAuth"].values()):
        assert (each["name"], each["key"] in secret["stringData"]) == ("prod-vault-raft-exporter", True)
    assert [name for name, text in secret["stringData"].items() if "PRIVATE KEY" in text] == ["tls.key"]
    assert {path.stat().st_mode & 0o777 for path in setup.folder.iterdir()} == {0o600}
    assert secret["stringData"]["web.password"] not in setup.output


def test_values_that_already_use_the_secret_get_no_new_one_by_accident(setup):
    setup(RAFT)
    merged, secret = setup.texts()["merged-values.yaml"], setup.folder / "secret.yaml"
    secret.unlink()
    setup(merged)
    assert (secret.exists(), "secret.yaml" in setup.output, "--new-secret" in setup.output) == (
        False,
        False,
        True,
    )
    setup(merged, "--new-secret")
    assert secret.exists()


def test_a_new_secret_keeps_the_configuration(setup):
    setup(RAFT)
    path = setup.folder / "secret.yaml"
    path.write_text(path.read_text().replace("    cluster:\n", "    cluster:\n      expected_voters: 3\n"))
    old = setup.read("secret.yaml")["stringData"]
    setup(RAFT, "--new-secret")
    new = setup.read("secret.yaml")["stringData"]
    assert {name for name in old if old[name] == new[name]} == {"raft-exporter.yml", "web.user"}


def test_the_secret_of_another_cluster_is_not_reused(setup):
    setup(RAFT)
    words = "setup-pods", "other", "--release", "orders", "--namespace", "secrets", "--to", setup.folder
    assert "is not the Secret secrets/orders-raft-exporter" in failure(*words)


def test_another_chart_gets_only_the_secret_and_the_pod_monitor(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert "needs --release" in run("setup-pods", "other", "--namespace", "shop").stderr
    printed("setup-pods", "other", "--namespace", "shop", "--release", "orders")
    written = {path.name for path in (tmp_path / "orders-raft-exporter").iterdir()}
    assert written == {"secret.yaml", "podmonitor.yaml"}


@pytest.mark.parametrize(
    ("values", "order"),
    [
        (RAFT, ["secret", "merged-values", "podmonitor"]),
        (released("vault"), ["secret", "podmonitor", "merged-values"]),
    ],
    ids=["new", "conversion"],
)
def test_prometheus_scrapes_new_sidecars_last_and_converted_ones_at_once(setup, values, order):
    setup(values)
    assert re.findall(r"--(?:filename|values) \S+/(\S+)\.yaml", setup.output) == order


@pytest.mark.parametrize("heading", ["USER-SUPPLIED VALUES:\n", "COMPUTED VALUES:\n"])
def test_the_output_of_helm_get_values_is_read_from_a_pipe(tmp_path, heading):
    words = ["setup-pods", "consul", "--namespace", "a", "--image", IMAGE, "--to", str(tmp_path)]
    assert CliRunner().invoke(main, words, input=f"{heading}null\n").exit_code == 0
    assert yaml.safe_load((tmp_path / "merged-values.yaml").read_text()).keys() == {"server"}


def test_a_file_from_windows_gives_the_same_values(setup):
    assert setup(with_tls().replace("\n", "\r\n").encode("utf-8-sig")) == setup(with_tls())


def test_each_value_keeps_its_type_for_helm(setup):
    lines = [
        "mode: 0440",
        'text: "0440"',
        'letter: "y"',
        "switch: y",
        'number: "1e3"',
        "time: 12:30",
        "gone: null",
    ]
    setup("\n".join([*lines, RAFT]))
    assert setup.texts()["merged-values.yaml"].splitlines()[: len(lines)] == lines


@pytest.mark.parametrize(
    ("values", "error"),
    [
        ("", "expected the values of a release, got nothing"),
        ("- a", "expected the values of a release, which are a mapping"),
        ("a: &x 1", "a: expected the value itself, got an anchor"),
        ("server: []", "server: expected a mapping, got a list"),
        (with_tls("extraContainers: '- name: x'"), "server.extraContainers: expected a list, got a text"),
        (with_tls("volumes: [x]"), "server.volumes[0]: expected a mapping, got a text"),
        (
            with_tls("extraLabels: {raft-cluster: A_B}"),
            "server.extraLabels.raft-cluster: expected at most 63",
        ),
        (
            released("vault").replace("[run,", "[run, --web-config=x,"),
            "server.extraContainers[0].args: the Secret",
        ),
    ],
)
def test_values_that_it_cannot_handle_get_the_key_and_no_file(setup, values, error):
    assert setup.failure(values).startswith(error)


def test_an_old_sidecar_needs_a_new_image(tmp_path):
    (tmp_path / "my.yaml").write_text(released("vault"))
    words = "setup-pods", "vault", "--namespace", "a", "--values", tmp_path / "my.yaml", "--to", tmp_path
    assert "add --image" in failure(*words, code=2)


@pytest.mark.parametrize("option", ["--image=a b", "--release=A", "--server-ca=tls", "--server-name=a b"])
def test_a_wrong_option_is_named(option):
    result = run("setup-pods", "vault", "--namespace", "a", option)
    assert (result.exit_code, option.partition("=")[0] in result.stderr) == (2, True)


def test_only_a_run_that_adds_the_secret_asks_for_new_pods(setup):
    setup(RAFT)
    assert "Replace the pods" in setup.output
    setup(setup.texts()["merged-values.yaml"], "--new-secret")
    assert "Replace the pods" not in setup.output
    assert "needs no new pod" in setup.output


@pytest.mark.parametrize("values", ['server: {ha: "\\e[31m"}', '{"\\e[31m": {"\\e[31m": 1, "\\e[31m": 2}}'])
def test_a_control_character_of_the_values_does_not_reach_the_terminal(setup, values):
    assert "\x1b" not in setup.failure(values)
