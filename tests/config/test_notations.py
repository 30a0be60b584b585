"""The texts of keys and flags: durations, addresses, URLs and members."""

from contextlib import suppress
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.config import DEFAULT_OBSERVER_SOCKET, PeerConfig, parse_peer
from raft_exporter.config.addresses import parse_address, parse_listen_address, parse_observer_listen
from raft_exporter.config.durations import format_duration, parse_duration
from raft_exporter.config.urls import host_of_url, parse_sidecar_template, parse_sidecar_url
from raft_exporter.runtime.errors import ConfigError

DURATIONS = {
    "0s": 0,
    "500ms": 0.5,
    "1s": 1,
    "1.5s": 1.5,
    "1m30s": 90,
    "2h": 7200,
    "30d": 2592e3,
    "4w": 2419200,
}
ADDRESSES = {
    "10.0.0.2:7000": ("10.0.0.2", 7000),
    "node-1.example_a.org.:1": ("node-1.example_a.org.", 1),
    "[::1]:65535": ("::1", 65535),
    "[fe80::1%eth0]:7000": ("fe80::1%eth0", 7000),
}
VALID = {
    parse_duration: DURATIONS,
    parse_address: ADDRESSES,
    parse_listen_address: ADDRESSES | {":0": ("", 0)},
    parse_observer_listen: {
        DEFAULT_OBSERVER_SOCKET: Path("/run/raft-exporter/observer.sock"),
        "tcp:127.0.0.1:19642": ("127.0.0.1", 19642),
        "tcp:127.9.9.9:0": ("127.9.9.9", 0),
        "tcp:[::1]:1": ("::1", 1),
        "tcp:LocalHost:1": ("LocalHost", 1),
    },
    parse_sidecar_url: {
        "http://10.0.0.2:19641": "http://10.0.0.2:19641",
        "https://n2.example/": "https://n2.example",
        "http://[::1]:1": "http://[::1]:1",
    },
    host_of_url: {
        "https://n2.example": "n2.example",
        "http://10.0.0.2:1": "10.0.0.2",
        "http://[::1]:1": "::1",
    },
    parse_sidecar_template: {
        text + end: text for text in ("http://{host}:19641", "https://{host}") for end in ("", "/")
    },
    parse_peer: {
        "n2=10.0.0.2:7000": PeerConfig("n2", "10.0.0.2:7000", "voter"),
        "n2=10.0.0.2:7000,voter": PeerConfig("n2", "10.0.0.2:7000", "voter"),
        "n2=[::1]:7000,nonvoter": PeerConfig("n2", "[::1]:7000", "nonvoter"),
        "a=b=h:1": PeerConfig("a=b", "h:1", "voter"),
    },
    format_duration: {0.0005: "0.0005s", 1e12: "1e+12s", -1.0: "-1s", 90.5: "1m30s500ms"},
}
"""For each function: what it returns for an argument."""

BAD_PORTS = ["", "h", "h:", "h:a", "h:07", "h:65536", "h:-1", "h:1\n", "h:\u0661", "[::1]7000"]
BAD_HOSTS = [
    "::1:7000",
    "[]:1",
    "[h]:1",
    "[1.2.3.4]:1",
    "1.2.3:1",
    "1.2.3.256:1",
    "h h:1",
    "-h:1",
    "http://h:1",
]
URL = "expected a sidecar's base URL such as"
INVALID = [
    (parse_duration, "expected a duration such as", ["", "1", "s", "-1s", "inf", "1e3s", "9999999999s"]),
    (parse_duration, "expected a duration such as", ["1s1m", "1s1s", "1 s", "1s\n", "\u0661s"]),
    (parse_address, "expected an address", [*BAD_PORTS, *BAD_HOSTS, ":7000", "h:0"]),
    (parse_listen_address, "expected an address", [*BAD_PORTS, *BAD_HOSTS]),
    (parse_observer_listen, "expected 'unix:", ["", "/run/o.sock", "udp:127.0.0.1:1"]),
    (parse_observer_listen, "expected 'unix:", ["unix:", "unix:o.sock", "unix:/a\nb", "unix:/" + "a" * 107]),
    (parse_observer_listen, "expected 'unix:", ["tcp::1", "tcp:0.0.0.0:1", "tcp:[::]:1", "tcp:h:1"]),
    (parse_sidecar_url, URL, ["", "n2:19641", "ftp://n2", "http://u:p@n2", "http://n2:0", "http://n2:65536"]),
    (parse_sidecar_url, URL, [f"http://n2{end}" for end in ("/x", "//", "?x", "#x", " ", "\n", "a" * 600)]),
    (
        parse_sidecar_url,
        URL,
        [f"http://{host}:1" for host in ("", "::1", "[fe80::1%eth0]", "[n2]", "{host}")],
    ),
    (parse_sidecar_url, URL, ["http://"]),
    (parse_sidecar_template, "for the member's host", ["http://n2:1", "{host}", "http://{host}/{host}"]),
    (parse_sidecar_template, "for the member's host", ["http://a{host}:1", "http://{host}a:1"]),
    (parse_peer, "expected ", ["", "n2", "n2=", "=h:1", "n\t=h:1", "n2=h", "n2=h:0"]),
    (parse_peer, "expected ", ["n2=h:1,", "n2=h:1,learner", "n2=h:1,n3=i:1"]),
]
"""A function, a part of its message, and texts that it rejects."""


@pytest.mark.parametrize(
    ("convert", "argument", "result"), [(each, *case) for each in VALID for case in VALID[each].items()]
)
def test_a_valid_value_is_converted(convert, argument, result):
    assert convert(argument) == result


@pytest.mark.parametrize(
    ("parse", "message", "text"),
    [(parse, message, text) for parse, message, texts in INVALID for text in texts],
)
def test_an_invalid_text_is_one_error(parse, message, text):
    with pytest.raises(ConfigError, match=message) as caught:
        parse(text)
    assert len(caught.value.faults) == 1


@given(st.integers(0, 10**12 - 1).map(lambda ms: ms / 1000) | st.sampled_from([*DURATIONS.values()]))
def test_durations_in_whole_milliseconds_are_exact(seconds):
    assert parse_duration(format_duration(seconds)) == seconds


@given(st.text(alphabet="htps:/[]{}.@1a?#%") | st.text())
def test_any_text_is_a_sidecar_url_or_an_error(text):
    for parse in (parse_sidecar_url, parse_sidecar_template):
        with suppress(ConfigError):
            parse(f"http://{text}")
