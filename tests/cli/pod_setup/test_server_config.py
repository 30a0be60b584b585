"""The configuration of Vault or OpenBao, as it stands in the values."""

import json

import hcl2
import pytest

from raft_exporter.cli.pod_setup.server_config import ServerConfig

CONFIG = """\
ui = true # telemetry {
/* listener "tcp" { address = "old" } */
listener "tcp" {
  address = "[::]:8200" // or "{"
  custom_response_headers { "default" = { "X" = ["a}", "b"] } }
  telemetry { unauthenticated_metrics_access = "true" }
}
storage "raft" {
  {{- range $i := until (int .Values.server.ha.replicas) }}
  retry_join {
    leader_api_addr = "https://{{ template "vault.fullname" $ }}-{{ $i }}:8200"
    leader_tls_servername = "vault"
  }
  {{- end }}
}
seal "transit" { address = "https://transit:8200" }
"""


def test_comments_templates_and_other_blocks_do_not_confuse_it():
    config = ServerConfig(CONFIG)
    assert config.values("listener", "address") == ["[::]:8200"]
    assert config.values("storage", "leader_tls_servername") == ["vault"]
    assert config.is_on("listener", "unauthenticated_metrics_access")
    assert config.with_statsd("a:1").startswith(f"{CONFIG}\ntelemetry {{\n")


@pytest.mark.parametrize(
    "text",
    ["telemetry {\n  usage_gauge_period = 5\n}\n", "ui = true\ntelemetry { usage_gauge_period = 5\n}\n"],
)
def test_a_telemetry_block_gets_only_the_address(text):
    (block,) = hcl2.loads(ServerConfig(text).with_statsd("a:1"))["telemetry"]
    assert {key for key in block if not key.startswith("__")} == {"usage_gauge_period", "statsd_address"}


@pytest.mark.parametrize("telemetry", [None, {}, {"disable_hostname": True}])
@pytest.mark.parametrize("indent", [None, 2])
def test_json_stays_json(telemetry, indent):
    document = {"ui": True, "listener": [{"tcp": {"tls_disable": 1, "address": ":8200", "telemetry": {}}}]}
    config = ServerConfig(
        json.dumps(document | ({} if telemetry is None else {"telemetry": telemetry}), indent=indent)
    )
    assert (config.values("listener", "address"), config.is_on("listener", "tls_disable")) == (
        [":8200"],
        True,
    )
    added = {"telemetry": (telemetry or {}) | {"statsd_address": "a:1"}}
    assert json.loads(config.with_statsd("a:1")) == document | added
