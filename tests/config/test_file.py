"""The configuration file: its values, its errors, and its limits."""

import os
from collections.abc import Callable, Sequence
from operator import attrgetter
from pathlib import Path
from typing import get_args
from unittest import mock

import msgspec
import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter import config
from raft_exporter.cluster.thresholds import Policy
from raft_exporter.config import strict_yaml
from raft_exporter.config.schema import (
    Config,
    LogConfig,
    NodeConfig,
    ObserverConfig,
    PeerConfig,
    ProbeConfig,
    ProbePort,
    ReportsConfig,
    SidecarConfig,
    StoreConfig,
    WebConfig,
)
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import one_line

IN_T = "(a multiple of T, not a duration: for restarts, set cluster.restart_time)"
WHOLE = """
node: {id: n1, raft: "10.0.0.1:7000", heartbeat_timeout: 500ms}
web:
  listen: [":19641", "[::1]:0"]
  token_file: /etc/raft-exporter/token
observer:
  listen: ["unix:/tmp/o.sock", "tcp:localhost:19642", "tcp:[::1]:19642"]
probe: {enabled: false, interval: 250ms, timeout: 1s}
peers:
  - {id: n2, address: "10.0.0.2:7000"}
  - {id: no, address: "[fd00::3]:7000", suffrage: nonvoter}
reports:
  {enabled: false, url: "https://{host}:19641/", interval: 1s, timeout: 2s,
   sidecars: [{id: n2, url: "http://10.0.0.9:19641/"}]}
policy: {suspect_after: 3, rise_span: 5, stall_after: 1e2}
store: {path: /var/lib/raft.db, journal_rows: 500, journal_age: 7d}
log: {level: debug, format: json}
"""


def faults(text: str) -> list[str]:
    with pytest.raises(ConfigError) as caught:
        config.parse(text, "f.yaml")
    assert all(fault.startswith("f.yaml: ") and fault.isprintable() for fault in caught.value.faults)
    return [fault.removeprefix("f.yaml: ") for fault in caught.value.faults]


@pytest.fixture(params=["libyaml", "python"])
def any_loader(request, monkeypatch):
    if request.param == "python":
        monkeypatch.setattr(strict_yaml, "LOADER", yaml.SafeLoader)
    return str(request.param)


@pytest.mark.parametrize(
    "text", ["", "\n", "# nothing\n", "---\n", "{}", "node:\npeers:\nweb: {listen: }\n", "~"]
)
def test_an_empty_file_gives_the_defaults(text):
    assert config.parse(text, "f.yaml") == Config()


def test_every_key_is_read(any_loader):
    assert config.parse(WHOLE, "f.yaml") == Config(
        node=NodeConfig(id="n1", raft="10.0.0.1:7000", heartbeat_timeout=0.5),
        web=WebConfig(listen=(":19641", "[::1]:0"), token_file="/etc/raft-exporter/token"),
        observer=ObserverConfig(listen=("unix:/tmp/o.sock", "tcp:localhost:19642", "tcp:[::1]:19642")),
        probe=ProbeConfig(enabled=False, interval=0.25, timeout=1.0),
        peers=(PeerConfig("n2", "10.0.0.2:7000"), PeerConfig("no", "[fd00::3]:7000", suffrage="nonvoter")),
        reports=ReportsConfig(
            enabled=False,
            url="https://{host}:19641",
            interval=1,
            timeout=2,
            sidecars=(SidecarConfig("n2", "http://10.0.0.9:19641"),),
        ),
        policy=Policy(suspect_after=3.0, rise_span=5.0, stall_after=100.0),
        store=StoreConfig(path="/var/lib/raft.db", journal_rows=500, journal_age=7 * 86400.0),
        log=LogConfig(level="debug", format="json"),
    )


@pytest.mark.parametrize(
    ("text", "key", "value"),
    [
        # An empty value is not the default.
        ("observer: {listen: []}", "observer.listen", ()),
        ("web: {socket: ''}", "web.socket", ""),
        # Numbers and flags may be in quotes.
        ("probe: {enabled: 'false'}", "probe.enabled", False),
        ("cluster: {expected_voters: '5'}", "cluster.expected_voters", 5),
        ('policy: {rise_span: "1.5"}', "policy.rise_span", 1.5),
        # One value is a list of one.
        ("web: {listen: 0.0.0.0:19641}", "web.listen", ("0.0.0.0:19641",)),
        ("node: {api: {kind: openbao}}", "node.api.kind", "vault"),
        ("probe: {port: openbao}", "probe.port", "vault"),
    ],
)
def test_a_value_is_read_as_it_is_meant(text, key, value):
    assert attrgetter(key)(config.parse(text, "f.yaml")) == value


DURATION = "a duration such as '500ms', '1m30s' or '30d'"
ADDRESS = "an address 'host:port', with IPv6 in brackets as in '[::1]:7000'"
LISTEN = "an address to listen on: 'host:port', '[v6]:port', or ':port' for all addresses"
SOCKET = "the path of a Unix socket such as '/run/x.sock', or an empty string"
OBSERVER = "'unix:/path/of/socket' or 'tcp:host:port' on a loopback host"
URL = "a sidecar's base URL such as 'http://10.0.0.2:19641', without a path"
TEMPLATE = "a sidecar's base URL with {host} for the member's host, such as 'http://{host}:19641'"
SERVER_ID = "a server id of 1 to 256 characters without control characters"
NODE_URL = "an http or https URL such as 'http://127.0.0.1:8500', without a user"
TELEMETRY = "'udp:host:port' or 'unixgram:/path/of/socket'"
FIELD = "keys and list positions separated by dots, such as 'raft.peers.0'"
WRAPPED = "a server id without spaces, invisible characters or quotes around it"
SPACE = "expected an ordinary space instead of the invisible character"


@pytest.mark.parametrize(
    ("key", "value", "expected"),
    [
        ("node", "1", "a mapping of keys, got a string of 1 characters"),
        ("node", "&a {}", "the value itself, got an anchor 'a'"),
        ("node", "!x {}", "a value without a tag, got the tag '!x'"),
        ("node.api.url", "'http://user@a:1'", f"{NODE_URL}, got 'http:***@a:1'"),
        ("node.api.fields.term", "raft..term", f"{FIELD}, got 'raft..term'"),
        ("node.heartbeat_timeout", "1", f"{DURATION}, got '1'"),
        ("node.heartbeat_timeout", "1e3", f"{DURATION}, got '1e3'"),
        ("node.heartbeat_timeout", "-1s", f"{DURATION}, got '-1s'"),
        ("node.heartbeat_timeout", "1 s", f"{DURATION}, got '1 s'"),
        ("node.heartbeat_timeout", "9ms", "a duration from 10ms to 10m, got 9ms"),
        ("node.id", "[a]", f"{SERVER_ID}, got a list"),
        ("node.id", "''", f"{SERVER_ID}, got ''"),
        ("node.id", r'"a\nb"', rf"{SERVER_ID}, got 'a\nb'"),
        ("node.id", "x" * 257, f"{SERVER_ID}, got '{'x' * 60}'... (257 characters)"),
        ("node.id", "' n1'", f"{WRAPPED}, got ' n1'"),
        ("node.id", "'\u201cn1\u201d'", f"{WRAPPED}, got '\u201cn1\u201d'"),
        ("node.raft", "'h'", f"{ADDRESS}, got 'h'"),
        ("node.raft", "':7000'", f"{ADDRESS}, got ':7000'"),
        ("node.raft", "7000", f"{ADDRESS}, got '7000'"),
        ("probe.interval", "0s", "a duration from 10ms to 10m, got 0s"),
        ("probe.timeout", "1h", "a duration from 10ms to 10m, got 1h"),
        ("probe.enabled", "yes", "true or false, got 'yes'"),
        ("probe.enabled", "1", "true or false, got '1'"),
        ("probe.port", "etcd", f"one of {str((*get_args(ProbePort), 'openbao')).strip('()')}, got 'etcd'"),
        ("probe.tls.server_name", "'a b'", "the name of a host, got 'a b'"),
        ("telemetry.listen[0]", "['tcp::8125']", f"{TELEMETRY}, got 'tcp::8125'"),
        ("web.listen", "':1, :2'", "a list, got ':1, :2'"),
        ("web.listen", "[]", "at least 1 in the list, got 0"),
        ("web.listen[0]", "[19641]", f"{LISTEN}, got '19641'"),
        ("web.listen[0]", "[null]", f"{LISTEN}, got nothing"),
        ("web.listen[0]", "[':65536']", f"{LISTEN}, got ':65536'"),
        ("web.listen[1]", "[':1', ':1']", "each address once, got ':1' again"),
        ("web.socket", "s.sock", f"{SOCKET}, got 's.sock'"),
        ("observer.listen[0]", "['tcp:10.0.0.1:1']", f"{OBSERVER}, got 'tcp:10.0.0.1:1'"),
        ("reports.url", "'http://n1:19641'", f"{TEMPLATE}, got 'http://n1:19641'"),
        ("reports.sidecars[0].url", "[{id: a, url: 'http://u@a:1'}]", f"{URL}, got 'http:***@a:1'"),
        ("cluster.expected_voters", "1.5", "a whole number, got '1.5'"),
        ("cluster.expected_voters", "true", "a whole number, got 'true'"),
        ("cluster.expected_voters", "0", "a number from 1 to 99, got 0"),
        ("policy.rise_span", ".nan", f"a number {IN_T}, got '.nan'"),
        ("policy.join_grace", "5m", f"a number {IN_T}, got '5m'"),
        ("cluster.restart_time", "300", "a duration such as '500ms', '1m30s' or '30d', got '300'"),
        ("cluster.restart_time", "2d", "a duration from 0s to 1d, got 2d"),
        ("policy.rise_span", "1e999", "a number from 0 to 1000, got inf"),
        ("policy.stall_after", "0", "a number above 0, up to 1000, got 0"),
        ("policy.gone_after", "2", "more than suspect_after (2), got 2"),
        ("policy.alone_after", "5", "at least gone_after (5.5), got 5"),
        ("node.data_dir", "''", "the path of a directory, got a string of 0 characters"),
        ("store.path", "''", "the path of a file, got a string of 0 characters"),
        ("store.journal_rows", "9", "a number from 100 to 100000000, got 9"),
        ("store.journal_age", "1s", "a duration from 1m to 366d, got 1s"),
        ("log.level", "loud", "one of debug, info, warning, error, got 'loud'"),
        ("log.format", "3", "one of logfmt, json, got '3'"),
        ("peers", "{}", "a list, got a mapping"),
        ("peers[0]", "[7]", "a mapping of keys, got a string of 1 characters"),
        ("peers[0].address", "[{id: a}]", f"{ADDRESS}, got nothing"),
        ("peers[0].id", "[{address: 'a:1'}]", f"{SERVER_ID}, got nothing"),
    ],
)
def test_an_invalid_value_is_one_error_with_its_key(key, value, expected, any_loader):
    for name in reversed(key.partition("[")[0].split(".")):
        value = f"{{{name}: {value}}}"
    assert faults(value) == [f"{key}: expected {expected}"]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("[]", "expected a mapping of keys, got a list"),
        ("hello", "expected a mapping of keys, got a string of 5 characters"),
        ("prob: {}", "prob: expected a known key, got 'prob' (did you mean 'probe'?)"),
        ("'log ': {}", "'log ': expected a known key, got 'log ' (did you mean 'log'?)"),
        (
            "zz: {}",
            "zz: expected a known key, got 'zz' (known here: node, web, observer, telemetry, probe, peers, "
            "cluster, checks, alertmanager, reports, policy, store, log)",
        ),
        (
            "node: {heartbeat-timeout: 1s}",
            "node.heartbeat-timeout: expected a known key, got 'heartbeat-timeout' "
            "(did you mean 'heartbeat_timeout'?)",
        ),
        ("node:\n  id:\u00a0n1", f"node: {SPACE} U+00A0 in line 2"),
        ("node: {id: n1\u200b}", f"node.id: {SPACE} U+200B in line 1"),
        ("node:\n\u00a0 id: n1", f"{SPACE} U+00A0 in line 2"),
        (
            "telemetry: {listen: ['udp::8125'], prometheus: {url: 'http://a/metrics'}}",
            "telemetry.prometheus.url: expected either this key or telemetry.listen, got both",
        ),
        (
            "reports: {sidecars: [{id: a, url: 'http://a:1'}, {id: a, url: 'http://b:1'}]}",
            "reports.sidecars[1].id: expected another id than reports.sidecars[0].id, got 'a' again",
        ),
        (
            "peers: [{id: a, address: 'a:1'}, {id: b, address: 'b:1'}, {id: a, address: 'c:1'}]",
            "peers[2].id: expected another id than peers[0].id, got 'a' again",
        ),
        (
            "peers: [{id: a, address: '[0:0::1]:1'}, {id: b, address: '[::1]:1'}]",
            "peers[1].address: expected another address than peers[0].address, got '[::1]:1' again",
        ),
        (
            "node: {id: a, raft: 'b:1'}\npeers: [{id: a, address: 'a:1'}]",
            "peers[0].id: expected another id than node.id, got 'a' again",
        ),
        (
            "node: {raft: 'a:1'}\npeers: [{id: a, address: 'a:1'}, {id: a, address: 'c:1'}]",
            "peers[1].id: expected another id than node.id, got 'a' again",
        ),
        (
            "node: {id: b, raft: 'a:1'}\npeers: [{id: a, address: 'A:1'}]",
            "peers[0].address: expected another address than node.raft, got 'A:1' again",
        ),
        ("node: {id: a}\nnode: {id: b}", "node: expected each key once, got it again in line 2"),
        ("node:\n  id: a\n  id: b", "node.id: expected each key once, got it again in line 3"),
        ("? [a]\n: 1", "expected a string as key, got a list"),
        ("--- {}\n--- {}", "expected one YAML document, got 2"),
    ],
)
def test_an_error_is_one_line(text, expected, any_loader):
    assert faults(text) == [expected]


@pytest.mark.parametrize("text", ["1", "007", "1e3", "0x10", "true", "no", "2024-12-24", "12:30"])
def test_an_id_is_the_text_as_written(text, any_loader):
    found = config.parse(f"node: {{id: {text}}}\ncluster: {{name: {text}}}", "f.yaml")
    assert (found.node.id, found.cluster.name) == (text, text)


def test_all_errors_are_reported_at_once():
    text = """
node: {id: n1, raft: "x:9", heartbeat_timeout: soon}
nod: {}
peers:
  - {id: n1, address: "a:1"}
  - {id: n2, address: "a:1", sufrage: voter}
  - {id: " 3"}
log: {level: loud}
log: {}
"""
    assert [fault.split(": ")[0] for fault in faults(text)] == [
        "log",
        "nod",
        "node.heartbeat_timeout",
        "peers[1].sufrage",
        "peers[2].id",
        "peers[2].address",
        "log.level",
        "peers[0].id",
        "peers[1].address",
    ]


@pytest.mark.parametrize(
    ("text", "where"),
    [
        ("a: b: c", "line 1, column 5: "),
        ("node:\n  id: 'x", "line 2, column "),
        ("node: {id: a", "line "),
        ('web: {listen: ["[::1]:7000", @]}', "line 1, column "),
        ("a: [*]", "line 1, column "),
        ("a: \x01", ""),
        ('"\\U00110000"', ""),
        ("%YAML 1." + "9" * 5000 + "\n--- a", ""),
    ],
)
def test_a_syntax_error_has_its_line_and_column(text, where, any_loader):
    (fault,) = faults(text)
    assert fault.startswith(where)
    assert "expected well-formed YAML, got an error: " in fault
    assert len(fault) < 300


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("node:\n\tid: n1", "a tab (indent with spaces)"),
        ("node:\n  raft: [::1]:7000 # the loopback address", "a string with brackets (put it in quotes"),
        ("web:\n  listen:\n    - [::]:19641", "a string with brackets (put it in quotes"),
        ("reports: {url: http://{host}:1}", "a string with brackets (put it in quotes"),
        ("```yaml\nnode: {}\n```", "a line of a Markdown document"),
    ],
)
def test_a_syntax_error_names_its_usual_cause(text, cause, any_loader):
    (fault,) = faults(text)
    assert f": expected well-formed YAML, got {cause}" in fault


def test_an_alias_bomb_is_rejected_quickly():
    bomb = "a0: &a0 [x, x]\n" + "".join(f"a{i}: &a{i} [*a{i - 1}, *a{i - 1}]\n" for i in range(1, 60))
    found = faults(bomb)
    assert "a0: expected the value itself, got an anchor 'a0'" in found
    assert "a1[0]: expected the value itself, got an alias 'a0'" in found


@pytest.mark.parametrize("opener", ["[", "{", "- ", "? ", "{a: "])
def test_deep_nesting_is_rejected_quickly(opener, any_loader):
    assert faults(opener * 500)[-1] == "expected at most 16 levels of nesting, got more"
    assert "nesting" in faults(opener * 100_000)[-1]  # libyaml looks ahead, and has a limit of its own


def test_too_many_values_are_rejected_quickly(any_loader):
    assert faults("peers: [" + "{}," * 100_000 + "]") == ["expected at most 20000 values, got more"]


def test_only_a_hundred_errors_are_listed():
    found = faults("".join(f"key{index}: 1\n" for index in range(130)))
    assert len(found) == 101
    assert found[-1] == "30 more errors, not listed"


def test_a_text_over_one_mebibyte_is_rejected():
    assert faults("#" * (1024 * 1024 + 1)) == ["expected at most 1 MiB of YAML, got more"]
    assert faults("#" + "\u00e4" * 600_000) == ["expected at most 1 MiB of YAML, got more"]
    assert config.parse("#" * 1024 * 1024, "f.yaml") == Config()


def test_load_reads_a_file(tmp_path):
    path = tmp_path / "f.yaml"
    path.write_bytes(b"\xef\xbb\xbf" + WHOLE.encode())
    assert config.load(path) == config.parse(WHOLE, "f.yaml")


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (b"node: \xff", "expected UTF-8, got another encoding in line 1: save it as UTF-8"),
        (b"#" * (2 * 1024 * 1024), "expected at most 1 MiB, got more"),
        (b"#" * (1024 * 1024) + "\u00e4".encode(), "expected at most 1 MiB, got more"),
        (b"nod: 1", "nod: expected a known key, got 'nod' (did you mean 'node'?)"),
    ],
)
def test_load_names_the_file(tmp_path, content, expected):
    path = tmp_path / "f.yaml"
    path.write_bytes(content)
    with pytest.raises(ConfigError) as caught:
        config.load(path)
    assert caught.value.faults == (f"{path}: {expected}",)


def test_load_reports_a_missing_file_and_a_directory(tmp_path):
    for path, expected in [
        (tmp_path, "expected a readable file: Is a directory"),
        (tmp_path / "none\n.yaml", "expected a readable file: No such file or directory"),
        (Path("a\0b"), "embedded null byte"),
    ]:
        with pytest.raises(ConfigError) as caught:
            config.load(path)
        assert caught.value.faults == (f"{one_line(os.fspath(path))}: {expected}",)


def test_relative_paths_are_relative_to_the_file(tmp_path, monkeypatch):
    folder, elsewhere = tmp_path / "etc", tmp_path / "elsewhere"
    for name in ("etc/token", "elsewhere/token", "elsewhere/ca.pem", "elsewhere/node.token"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    (folder / "f.yaml").write_text(
        "web: {token_file: token, config_file: /web.yml}\n"
        "reports: {token_file: hunter2, tls: {ca_file: ca.pem, cert_file: ~/n1.pem}}\n"
        "store: {path: raft.db}\n"
        "node: {data_dir: data, api: {token_file: node.token}}"
    )
    monkeypatch.chdir(elsewhere)
    monkeypatch.setenv("HOME", "/home/ann")
    found = config.load(Path("../etc/f.yaml"))
    assert Path(found.web.token_file).samefile(folder / "token")
    assert found.web.config_file == "/web.yml"
    assert found.reports.tls.ca_file == f"{elsewhere}/../etc/ca.pem"
    assert found.node.api.token_file == f"{elsewhere}/../etc/node.token"
    assert found.reports.tls.cert_file == "/home/ann/n1.pem"
    assert found.store.path == f"{elsewhere}/../etc/raft.db"
    assert found.node.data_dir == f"{elsewhere}/../etc/data"
    assert found.reports.token_file == "hunter2"  # messages hide it only as a relative path


@pytest.mark.parametrize("node", ["{id: a}", "{raft: 'A:1'}", "{id: a, raft: 'a:1'}"])
def test_all_hosts_can_have_the_same_list_of_members(node):
    peers = "peers: [{id: b, address: 'b:1'}, {id: a, address: 'a:1'}]"
    found = config.parse(f"node: {node}\n{peers}", "f.yaml")
    assert found.node.id == "a"
    assert found.node.raft.lower() == "a:1"
    assert [peer.id for peer in found.peers] == ["b"]


def test_check_accepts_a_configuration_with_flags():
    config.check(Config(), "flags")
    flags = Config(
        node=NodeConfig(id="n1", raft="b:1", heartbeat_timeout=float("nan")),
        web=WebConfig(listen=(":0", ":0")),
        peers=(PeerConfig("n1", "a:1"),),
    )
    with pytest.raises(ConfigError) as caught:
        config.check(flags, "flags")
    assert caught.value.faults == (
        "flags: node.heartbeat_timeout: expected a duration from 10ms to 10m, got nans",
        "flags: peers[0].id: expected another id than node.id, got 'n1' again",
    )


def test_every_key_of_a_section_has_a_description():
    sections = [strict_yaml.unwrap(field.type)[0] for field in msgspec.structs.fields(Config)]
    todo = [each for each in sections if isinstance(each, type)] + [PeerConfig, SidecarConfig]
    while todo:
        for field in msgspec.structs.fields(todo.pop()):
            base, extras = strict_yaml.unwrap(field.type)
            assert any(isinstance(extra, msgspec.Meta) and extra.description for extra in extras), field.name
            if isinstance(base, type) and issubclass(base, msgspec.Struct):
                todo.append(base)


_SCALARS = st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=20)
_KEYS = st.sampled_from(list(Config.__struct_fields__)) | st.sampled_from(
    ["id", "raft", "heartbeat_timeout", "listen", "enabled", "interval", "address", "suffrage", "level"]
)
_TREES = st.recursive(
    _SCALARS | st.sampled_from(["1s", "n1", "a:1", "unix:/a"]),
    lambda inner: (
        st.lists(inner, max_size=4) | st.dictionaries(_KEYS | st.text(max_size=8), inner, max_size=4)
    ),
    max_leaves=20,
)
_YAML = (
    st.text()
    | st.text(alphabet="abn:-[]{},&*!|>'\"%@#?\\ \n\t\u2028~01.")
    | _TREES.map(lambda tree: yaml.safe_dump(tree, allow_unicode=True))
    | _TREES.map(yaml.safe_dump)
)


def read(load: Callable[[], Config]) -> Sequence[str]:
    try:
        load()
    except ConfigError as error:
        return error.faults or ("a ConfigError without a fault",)
    return ()


@pytest.mark.parametrize("loader", [yaml.SafeLoader, strict_yaml.LOADER])
@given(text=_YAML)
def test_any_text_gives_a_configuration_or_errors_of_one_line(loader, text):
    with mock.patch.object(strict_yaml, "LOADER", loader):
        found = read(lambda: config.parse(text, "f.yaml"))
    for fault in found:
        assert fault.startswith("f.yaml: ")
        assert fault.isprintable()
        assert len(fault) < 1000


@given(content=st.binary(max_size=200))
def test_any_bytes_give_a_configuration_or_errors(tmp_path_factory, content):
    path = tmp_path_factory.getbasetemp() / "any.yaml"
    path.write_bytes(content)
    assert all(fault.isprintable() for fault in read(lambda: config.load(path)))


def test_checks_are_turned_off_by_their_names_or_those_of_their_alerts():
    assert config.parse("checks: {disabled: [clock_differs, RaftDiskFullSoon]}", "f").checks.disabled == (
        "clock_differs",
        "disk_full_soon",
    )
    with pytest.raises(ConfigError, match=r"checks.disabled\[0\]: .* \(did you mean 'clock_differs'\?\)"):
        config.parse("checks: {disabled: clock_difers}", "f")


@pytest.mark.parametrize(
    "node",
    [
        "{system: rqlite, api: {write_probe: true}}",
        "{system: dkron, api: {write_probe: true}}",
        "{api: {kind: rqlite, write_probe: true}}",
        "{api: {url: 'http://127.0.0.1:1/status', fields: {id: id}, write_probe: true}}",
    ],
)
def test_the_write_probe_is_refused_for_a_program_without_one(node):
    with pytest.raises(ConfigError, match=r"node\.api\.write_probe: .* only with Vault, OpenBao, Consul and"):
        config.parse(f"node: {node}", "raft-exporter.yml")


@pytest.mark.parametrize("system", ["null", "vault", "openbao", "consul", "nomad"])
def test_the_write_probe_is_off_unless_the_file_turns_it_on(system):
    assert not config.parse(f"node: {{system: {system}}}", "raft-exporter.yml").node.api.write_probe
    text = f"node: {{system: {system}, api: {{write_probe: true}}}}"
    assert config.parse(text, "raft-exporter.yml").node.api.write_probe
