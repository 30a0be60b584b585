"""``node.system`` and ``--system`` set the defaults of a program."""

import pytest
from msgspec import Struct
from msgspec.structs import asdict

from raft_exporter.cli.flags import with_flags
from raft_exporter.config import Config, parse
from raft_exporter.config.programs import PROGRAMS
from raft_exporter.runtime.errors import ConfigError


def node(text="", **flags):
    return with_flags(parse(text, "file"), flags).node


@pytest.mark.parametrize(
    ("given", "url"),
    [
        (None, "http://127.0.0.1:7947/nodes/statistics"),
        ("http://10.0.0.1:7101/", "http://10.0.0.1:7101/nodes/statistics"),
        ("https://proxy/weaviate/statistics", "https://proxy/weaviate/statistics"),
    ],
)
def test_a_url_without_a_path_gets_that_of_the_program(given, url):
    assert node(system="weaviate", node=given).api.url == url


def test_the_configuration_overrides_single_keys_of_a_description():
    found = node("node: {system: weaviate, heartbeat_timeout: 1s, api: {fields: {id: host}}}")
    assert (found.heartbeat_timeout, found.api.fields.id, found.api.fields.role) == (1, "host", "raft.state")


@pytest.mark.parametrize(("text", "expected"), [("", True), ("basic_auth: false", False)])
def test_a_key_with_the_usual_default_overrides_the_description_too(text, expected):
    assert node(f"node: {{system: weaviate, api: {{{text}}}}}").api.basic_auth is expected


def test_a_description_sets_only_keys_whose_default_means_unset():
    """Otherwise, the configuration could not set such a key back to its default."""

    def defaults(given):
        for name, default in asdict(type(given)()).items():
            value = getattr(given, name)
            yield from defaults(value) if isinstance(value, Struct) else [default] * (value != default)

    assert {default for each in PROGRAMS.values() for default in defaults(each.node)} == {None}


def test_the_flag_replaces_the_whole_description_of_the_file():
    assert node("node: {system: weaviate}", system="seaweedfs") == node(system="seaweedfs")


def test_a_system_with_an_adapter_is_the_kind_of_the_api():
    assert node(system="openbao").api.kind == "vault"


@pytest.mark.parametrize("flags", [{}, {"peer": ("n2=b:1", "n3=c:1")}, {"raft": "a:1"}])
def test_a_program_that_does_not_report_its_members_needs_all_of_them(flags):
    with pytest.raises(ConfigError, match="Dkron does not report its members: add --raft"):
        with_flags(Config(), {"system": "dkron"} | flags)
    assert node(system="dkron", id="n1", peer=("n1=a:1,n2=b:1",)).raft == "a:1"


@pytest.mark.parametrize(
    ("text", "fault"),
    [
        ("node: {system: etcd}", "node.system: expected one of consul, dapr, dkron"),
        ("node: {api: {kind: prometheus}}", "node.api.leader_gauge: expected this key"),
        ("node: {api: {leader_gauge: 'a{b=c}'}}", "node.api.leader_gauge: expected the name of a gauge"),
    ],
)
def test_a_wrong_description_names_its_key(text, fault):
    with pytest.raises(ConfigError, match=fault):
        parse(text, "file")


def test_a_wrong_gauge_is_one_error():
    with pytest.raises(ConfigError) as error:
        parse("node: {api: {kind: prometheus, leader_gauge: 'a{b=c}'}}", "file")
    assert len(error.value.faults) == 1


@pytest.mark.parametrize(
    ("keys", "kind"),
    [
        ("fields: {role: state}", "json"),
        ("leader_gauge: leads", "prometheus"),
        ("leader_gauge: leads, kind: consul", "consul"),
        ("interval: 1s", None),
    ],
)
def test_a_description_implies_its_kind(keys, kind):
    config = parse(f"node: {{api: {{url: 'http://a/status', {keys}}}}}", "file")
    assert with_flags(config, {}).node.api.kind == kind
