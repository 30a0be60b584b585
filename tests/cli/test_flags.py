"""The flags of ``run`` override the configuration file."""

import pytest
from msgspec.structs import replace

from raft_exporter.cli import sidecar_options
from raft_exporter.cli.flags import variables_without_effect, with_flags
from raft_exporter.config import Config, PeerConfig, ReportsConfig, SidecarConfig, StoreConfig
from raft_exporter.runtime.errors import ConfigError
from tests.cli.commands import failure

CONFIG = Config(
    reports=ReportsConfig(url="http://{host}:1", sidecars=(SidecarConfig("n2", "http://b:1"),), interval=2.0),
    store=StoreConfig(path="/a.db", journal_rows=500),
)


def test_no_flag_changes_nothing():
    assert with_flags(CONFIG, {"node": None, "telemetry": (), "sidecars": ()}) == CONFIG


def test_flags_override_the_file():
    found = with_flags(CONFIG, {"sidecars": ("n3=http://c:1", "https://{host}/"), "store": "b.db"})
    sidecars = (SidecarConfig("n3", "http://c:1"),)
    assert found.reports == replace(CONFIG.reports, url="https://{host}", sidecars=sidecars)
    assert found.store == replace(CONFIG.store, path="b.db")
    assert with_flags(CONFIG, {"node": "http://a:8500/"}).node.api.url == "http://a:8500"
    assert with_flags(CONFIG, {"telemetry": ("udp::8125",)}).telemetry.listen == ("udp::8125",)
    assert with_flags(CONFIG, {"heartbeat_timeout": "2s"}).node.heartbeat_timeout == 2.0


def test_each_invalid_flag_is_reported():
    with pytest.raises(ConfigError) as caught:
        with_flags(CONFIG, {"sidecars": ("http://n1:1", "n2=n2:1", "=http://a:1"), "store": ""})
    assert [fault.split(": expected ")[0] for fault in caught.value.faults] == [
        *["--sidecars"] * 3,
        "--store",
    ]


@pytest.mark.parametrize(
    ("flags", "error"),
    [
        ("--raft=nowhere", "--raft: expected "),
        ("--peer=n2", "--peer: expected "),
        ("--peer=n2=b:1,king", "--peer: expected "),
        ("--listen=x", "--listen: expected "),
        ("--observer=tcp:10.0.0.1:9", "--observer: expected "),
        ("--heartbeat-timeout=soon", "--heartbeat-timeout: expected "),
        ("--id=", "--id: expected "),
        ("--expected-voters=many", "--expected-voters: expected "),
        ("--expected-voters=0", "--expected-voters: expected "),
        ("--id=n1 --raft=a:1 --peer=n1=b:1", "command line: peers[0].id: expected another id"),
        ("--sidecars=http://{host}:1,http://{host}:2", "--sidecars: expected one URL with {host}, got 2"),
        (
            "--sidecars=n2=http://b:1 --sidecars=n2=http://b:2",
            "command line: reports.sidecars[1].id: expected another id than reports.sidecars[0].id, "
            "got 'n2' again",
        ),
    ],
)
def test_an_invalid_flag_or_a_contradiction_is_a_one_line_error(flags, error):
    assert failure("run", *flags.split(), code=2).startswith(error)


@pytest.mark.parametrize(
    "texts",
    [
        ("n2=b:1", "n3=c:1,nonvoter", "n4=d:1"),
        ("n2=b:1,n3=c:1,nonvoter,n4=d:1",),
        ("n2=b:1, n3=c:1,nonvoter, n4=d:1,",),
        ("n2=b:1 n3=c:1,nonvoter\nn4=d:1",),
        ("n2=b:1,", "n3=c:1,nonvoter,", "n4=d:1"),  # a variable with ", " arrives like this
    ],
)
def test_one_text_can_contain_several_members(texts):
    members = (PeerConfig("n2", "b:1"), PeerConfig("n3", "c:1", "nonvoter"), PeerConfig("n4", "d:1"))
    assert with_flags(Config(), {"peer": texts}).peers == members


@pytest.mark.parametrize(
    "text", ["n2=b:1;n3=c:1", "n2=b:1|n3=c:1", "n2=b:1,n3", "n2=b:1 nonvoter", "n2 n3=c:1"]
)
def test_other_notations_of_several_members_are_errors(text):
    with pytest.raises(ConfigError, match=r"^--peer: expected "):
        with_flags(Config(), {"peer": (text,)})


def test_every_repeatable_flag_accepts_several_values_in_one_text():
    found = with_flags(
        Config(),
        {
            "listen": (":1,[::1]:2",),
            "observer": ("unix:/a,unix:/b c,tcp:127.0.0.1:1",),
            "telemetry": ("unixgram:/a, udp:127.0.0.1:1",),
            "sidecars": ("http://{host}:1,n2=http://b:1,n3=http://c:1",),
        },
    )
    assert found.web.listen == (":1", "[::1]:2")
    assert found.observer.listen == ("unix:/a", "unix:/b c", "tcp:127.0.0.1:1")
    assert found.telemetry.listen == ("unixgram:/a", "udp:127.0.0.1:1")
    assert found.reports.url == "http://{host}:1"
    assert found.reports.sidecars == (SidecarConfig("n2", "http://b:1"), SidecarConfig("n3", "http://c:1"))


def test_a_variable_without_effect_is_reported_with_the_right_name():
    assert list(variables_without_effect(["RAFT_EXPORTER_NODE", "RAFT_EXPORTER_RUN_PEERS"])) == [
        "RAFT_EXPORTER_NODE has no effect: did you mean RAFT_EXPORTER_RUN_NODE?",
        "RAFT_EXPORTER_RUN_PEERS has no effect: did you mean RAFT_EXPORTER_RUN_PEER?",
    ]
    assert list(variables_without_effect(["VAULT_CAPATH", "VAULT_CACERT", "CONSUL_HTTP_TOKEN_FILE"])) == [
        "VAULT_CAPATH has no effect: set VAULT_CACERT to a file",
        "CONSUL_HTTP_TOKEN_FILE has no effect: use --node-token-file",
    ]
    (line,) = variables_without_effect(["RAFT_EXPORTER_XYZ"])
    assert line == "RAFT_EXPORTER_XYZ has no effect: 'run --help' lists the flags"


def test_variables_of_other_commands_and_of_kubernetes_are_not_reported():
    names = [
        "PATH",
        "RAFT_EXPORTER_RUN_CONFIG",
        "RAFT_EXPORTER_RUN_NODE_TOKEN_FILE",
        "RAFT_EXPORTER_HEALTHCHECK_URL",
        "RAFT_EXPORTER_SAFE_TO_RESTART_URL",
        "RAFT_EXPORTER_TOKEN",
        sidecar_options.USER,
        sidecar_options.PASSWORD,
        "RAFT_EXPORTER_SERVICE_HOST",
        "RAFT_EXPORTER_SERVICE_PORT_HTTP",
        "RAFT_EXPORTER_PORT",
        "RAFT_EXPORTER_PORT_19641_TCP_ADDR",
        "RAFT_EXPORTER_ORDERS_SERVICE_HOST",
    ]
    assert list(variables_without_effect(names)) == []
