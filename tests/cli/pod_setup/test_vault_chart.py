"""The values of the charts for Vault and OpenBao."""

import pytest
import yaml

from raft_exporter.cli.pod_setup.vault_chart import READINESS_PATH
from tests.cli.pod_setup.pods import LISTENER, RAFT, flags_of, released, sidecar_of, variables_of, with_tls

WRITE_PROBE = "RAFT_EXPORTER_RUN_WRITE_PROBE"
CLIENT_CERTIFICATES = LISTENER.replace("}", '  tls_require_and_verify_client_cert = "true"\n}')


def ca_volume(values):
    (found,) = (each for each in values["server"]["volumes"] if each["name"] == "raft-exporter-ca")
    return found


def test_the_users_containers_volumes_and_labels_stay(setup):
    own = "{extraContainers: [{name: logs}], volumes: [{name: cache, emptyDir: {}}], extraLabels: {team: a}}"
    server = setup(with_tls(own))["server"]
    assert [each["name"] for each in server["extraContainers"]] == ["logs", "raft-exporter"]
    assert server["volumes"][0] == {"name": "cache", "emptyDir": {}}
    assert server["extraLabels"] == {"team": "a", "raft-cluster": "vault"}
    assert [each["secret"]["optional"] for each in server["volumes"][1:]] == [True, True]


@pytest.mark.parametrize(
    ("server", "source"),
    [
        (
            "",
            {
                "secret": {
                    "secretName": "tls",
                    "items": [{"key": "ca.crt", "path": "ca.crt"}],
                    "optional": True,
                }
            },
        ),
        (
            """{extraVolumes: [], volumeMounts: [{name: v, mountPath: /vault/userconfig}],
            volumes: [{name: v, configMap: {name: roots, items: [{key: bundle, path: tls/ca.crt}]}}]}""",
            {
                "configMap": {
                    "name": "roots",
                    "items": [{"key": "bundle", "path": "ca.crt"}],
                    "optional": True,
                }
            },
        ),
        (
            """{extraVolumes: [], volumes: [{name: v, secret: {secretName: pki}}],
            volumeMounts: [{name: v, subPath: root.pem, mountPath: /vault/userconfig/tls/ca.crt}]}""",
            {
                "secret": {
                    "secretName": "pki",
                    "items": [{"key": "root.pem", "path": "ca.crt"}],
                    "optional": True,
                }
            },
        ),
    ],
    ids=["extraVolumes", "items", "subPath"],
)
def test_only_the_certificate_of_the_ca_is_mounted(setup, server, source):
    assert ca_volume(setup(with_tls(server))) == {"name": "raft-exporter-ca"} | source


def test_the_ca_and_the_name_can_come_from_retry_join(setup):
    join = (
        'leader_ca_cert_file = "/vault/userconfig/tls/root.pem"\nleader_tls_servername = "vault.example.org"'
    )
    merged = setup(
        with_tls("extraEnvironmentVars: {}", f'{LISTENER}storage "raft" {{ retry_join {{\n{join}\n}} }}')
    )
    assert ca_volume(merged)["secret"]["items"][0]["key"] == "root.pem"
    assert variables_of(sidecar_of(merged))["VAULT_TLS_SERVER_NAME"] == "vault.example.org"


@pytest.mark.parametrize("path", ["", "/etc/ssl/ca.pem", "/vault/userconfig/tls/tls.key"])
def test_a_ca_that_is_unknown_or_has_the_servers_key_needs_the_option(setup, path):
    values = with_tls(f"extraEnvironmentVars: {{VAULT_CACERT: '{path}'}}")
    assert setup.failure(values).startswith("server.extraEnvironmentVars.VAULT_CACERT: expected the path")
    merged = setup(values, "--server-ca", "roots/ca.pem", "--server-name", "vault.example.org")
    assert ca_volume(merged)["secret"]["secretName"] == "roots"
    assert variables_of(sidecar_of(merged))["VAULT_TLS_SERVER_NAME"] == "vault.example.org"


def test_a_required_client_certificate_is_not_that_of_the_server(setup):
    merged = setup(with_tls(config=CLIENT_CERTIFICATES))
    assert merged["server"]["volumes"][-1]["secret"]["secretName"] == "vault-raft-exporter-client"
    assert variables_of(sidecar_of(merged))["VAULT_CLIENT_KEY"] == "/etc/raft-exporter/client/tls.key"
    assert "kubectl create secret tls vault-raft-exporter-client" in setup.output


@pytest.mark.parametrize(
    ("values", "key"),
    [
        ("server: {}", "server.ha.enabled"),
        ("server: {ha: {enabled: true}}", "server.ha.raft.enabled"),
        (with_tls("dev: {enabled: true}"), "server.dev.enabled"),
        (with_tls("dataStorage: {enabled: false}"), "server.dataStorage.enabled"),
        (with_tls(config=LISTENER.replace("[::]", "POD_IP")), "server.ha.raft.config"),
        (with_tls().replace("tlsDisable: false", "tlsDisable: true"), "global.tlsDisable"),
        (
            with_tls("shareProcessNamespace: true").replace("global:", "global:\n  openshift: true"),
            "server.share",
        ),
    ],
)
def test_a_server_that_the_sidecar_cannot_work_with_is_refused(setup, values, key):
    assert setup.failure(values).startswith(key)


@pytest.mark.parametrize(("openshift", "user"), [("false", 65532), ("true", None)])
def test_the_sidecar_has_its_own_user_where_that_is_allowed(setup, openshift, user):
    sidecar = sidecar_of(setup(f"global: {{openshift: {openshift}}}\n{RAFT}"))
    assert sidecar["securityContext"].get("runAsUser") == user


def test_only_vault_gets_the_readiness_probe_and_loses_it_with_a_later_obstacle(setup, tmp_path):
    merged = setup(RAFT)
    assert merged["server"]["readinessProbe"] == {"path": READINESS_PATH}
    merged["server"]["service"] = {"publishNotReadyAddresses": False}
    assert setup(yaml.safe_dump(merged))["server"]["readinessProbe"] == {"path": ""}
    setup.folder = tmp_path / "openbao"
    assert "readinessProbe" not in setup(RAFT, chart="openbao")["server"]


@pytest.mark.parametrize(
    ("values", "reason"),
    [
        (with_tls("readinessProbe: {path: /v1/sys/health}"), "you have your own"),
        (with_tls("readinessProbe: {enabled: false}"), "it is turned off"),
        (with_tls("podManagementPolicy: OrderedReady"), "OrderedReady"),
        (with_tls("service: {publishNotReadyAddresses: false}"), "publishNotReadyAddresses"),
        (with_tls(config=CLIENT_CERTIFICATES), "a client certificate"),
        (with_tls(config=LISTENER.replace("[::]", "127.0.0.1")), "the kubelet"),
    ],
)
def test_the_present_probe_stays_with_a_reason(setup, values, reason):
    probe = yaml.safe_load(values)["server"].get("readinessProbe")
    assert setup(values)["server"].get("readinessProbe") == probe
    (note,) = (line for line in setup.output.splitlines() if line.startswith("The readiness probe stays"))
    assert reason in note


@pytest.mark.parametrize(
    ("own", "requests"),
    [
        ({"requests": {"memory": "1Gi"}}, {"memory": "1Gi", "cpu": "250m"}),
        ({"requests": {"cpu": 2}}, {"cpu": 2}),
        ({"limits": {"cpu": 2}}, None),
    ],
)
def test_only_a_server_without_a_share_of_the_cpu_gets_a_request(setup, own, requests):
    merged = setup(with_tls(yaml.safe_dump({"resources": own})))
    assert merged["server"]["resources"].get("requests") == requests


@pytest.mark.parametrize(
    "values",
    [
        with_tls(config=f'{LISTENER}telemetry {{ statsd_address = "agent:8125" }}'),
        with_tls("extraArgs: -config=/x"),
    ],
)
def test_the_users_statsd_stays(setup, values):
    merged = setup(values)
    assert merged["server"]["ha"] == yaml.safe_load(values)["server"]["ha"]
    assert ("--telemetry" in flags_of(sidecar_of(merged)), "telemetry stays" in setup.output) == (False, True)


def test_the_server_sends_telemetry_to_the_sidecars_address(setup):
    merged = setup(RAFT, chart="openbao")
    address = flags_of(sidecar_of(merged))["--telemetry"].removeprefix("udp:")
    assert f'statsd_address   = "{address}"' in merged["server"]["ha"]["raft"]["config"]


def test_a_network_policy_keeps_its_rules_and_gets_the_port(setup):
    own = (
        "networkPolicy: {enabled: true, ingress: [{ports: [{port: 8200}]}], egress: [{ports: [{port: 53}]}]}"
    )
    policy = setup(with_tls(own))["server"]["networkPolicy"]
    ports = [[rule["ports"][0]["port"] for rule in policy[way]] for way in ("ingress", "egress")]
    assert ports == [[8200, 19641], [53, 19641]]


@pytest.mark.parametrize(
    ("values", "options", "account"),
    [
        (RAFT, ["--release", "prod"], "prod-vault bound_service_account_namespaces=secrets"),
        (
            f"fullnameOverride: kms\nglobal: {{namespace: b}}\n{RAFT}",
            [],
            "kms bound_service_account_namespaces=b",
        ),
        (with_tls("serviceAccount: {create: false}"), [], "default bound_service_account_namespaces=secrets"),
    ],
)
def test_the_role_is_for_the_service_account_of_the_pods(setup, values, options, account):
    setup(values, *options)
    assert f"bound_service_account_names={account}\n" in setup.output


@pytest.mark.parametrize(
    ("values", "options", "variable"),
    [
        (RAFT, [], "true"),
        (RAFT, ["--no-write-probe"], "false"),
        (released("vault"), [], None),
        (released("vault"), ["--write-probe"], "true"),
    ],
)
def test_only_a_new_sidecar_gets_the_write_probe_unasked(setup, values, options, variable):
    assert variables_of(sidecar_of(setup(values, *options))).get(WRITE_PROBE) == variable
    assert ("cubbyhole" in setup.texts()["policy.hcl"]) is (variable == "true")


def test_a_converted_sidecar_keeps_its_settings(setup):
    values = released("vault").replace("value: 5m", "value: 15m")
    old, new = sidecar_of(yaml.safe_load(values)), sidecar_of(setup(values))
    assert (new["env"], new["args"][: len(old["args"])]) == (old["env"], old["args"])


def test_flags_do_not_override_the_users_own_configuration_file(setup):
    flags = flags_of(sidecar_of(setup(released("vault").replace("[run,", "[run, --config, /own.yml,"))))
    assert (flags["--config"], "--store" in flags, "--secret-dir" in flags) == ("/own.yml", False, True)
