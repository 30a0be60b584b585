"""The text form of the statistics of hashicorp/raft."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.cluster.evidence import Configuration, NodeStatus, Role, Server, Suffrage
from raft_exporter.sources.raft_stats import MAX_SERVERS, Id, RaftAddress, RaftStats, parse_go_duration

COUNTS = {
    "term": 3,
    "last_log_index": 10,
    "commit_index": 9,
    "applied_index": 8,
    "fsm_pending": 1,
    "protocol_version": 3,
}


def status(**stats):
    decoded = msgspec.json.decode(msgspec.json.encode({"state": "Follower"} | stats), type=RaftStats)
    return decoded.status("n2", "b:1")


@pytest.mark.parametrize("kind", [str, int])
def test_counts_are_read_as_text_and_as_numbers(kind):
    counts = {name: kind(count) for name, count in COUNTS.items()}
    assert status(last_snapshot_index=kind(5), **counts) == NodeStatus(
        role=Role.FOLLOWER, snapshot_index=5, leader_id="n2", leader_address="b:1", heartbeats=False, **COUNTS
    )


def test_missing_values_and_an_unknown_state_are_unknown():
    found = status(state="Dreaming")
    assert found.role is Role.UNKNOWN
    assert {getattr(found, name) for name in (*COUNTS, "snapshot_index", "last_contact")} == {None}


@pytest.mark.parametrize(
    ("contact", "seconds"),
    [
        ("46.5ms", 0.0465),
        ("1m2.3s", 62.3),
        ("12.5µs", 12.5e-6),
        ("0s", 0.0),
        (0, None),
        ("0", None),
        ("never", None),
    ],
)
def test_the_last_contact_is_a_go_duration_or_missing(contact, seconds):
    assert status(last_contact=contact).last_contact == (None if seconds is None else pytest.approx(seconds))


@pytest.mark.parametrize(
    "stats",
    [
        *({"term": term} for term in ("-1", "1e3", "", "9" * 20, "9" * 21, "٣", "3\n", 1.5, True)),
        {"commit_index": -1},
        {"commit_index": "9" * 20},
        {"applied_index": 2**63},
        {"applied_index": "٣"},
        *({"last_contact": contact} for contact in ("soon", "-1s", "5", "1s2", "x1s", "1s" * 30, 5)),
        {"state": 3},
        {"state": None},
        {"latest_configuration": ["n1"]},
    ],
    ids=str,
)
def test_invalid_stats_are_an_error(stats):
    with pytest.raises(msgspec.ValidationError):
        status(**stats)


def printed(text, index="0"):
    return RaftStats("Follower", latest_configuration=text, latest_configuration_index=index).configuration()


def test_a_printed_configuration_is_read():
    text = (
        "[{Suffrage:Voter ID:n1 Address:127.0.0.1:17000} {Suffrage:Nonvoter ID:n}2 Address:[::1]:7000}"
        " {Suffrage:Staging ID:n3 Address:}]"
    )
    servers = (
        Server("n1", "127.0.0.1:17000"),
        Server("n}2", "[::1]:7000", Suffrage.NONVOTER),
        Server("n3", "", Suffrage.STAGING),
    )
    assert printed(text) == Configuration(servers, index=None)
    assert printed(text, "12") == Configuration(servers, index=12)
    assert printed(text, None) == Configuration(servers)
    assert printed("[]") == Configuration(())


@pytest.mark.parametrize("kind", [Id, RaftAddress], ids=["id", "address"])
@pytest.mark.parametrize("character", ["\n", "\x00", "\x1b", "\x7f", "\x9b", "\u2028"], ids=ascii)
def test_ids_and_addresses_have_no_control_characters(kind, character):
    assert msgspec.convert("my node-ü:1", kind) == "my node-ü:1"
    with pytest.raises(msgspec.ValidationError):
        msgspec.convert(f"n{character}1", kind)


ONE = "{Suffrage:Voter ID:n1 Address:a:1}"


@pytest.mark.parametrize(
    "text",
    [
        "",
        "[",
        "n1",
        ONE,
        f"[{ONE}",
        f"[{ONE} ]",
        f"[ {ONE}]",
        f"[{ONE}{ONE}]",
        f"[{ONE}  {ONE.replace('n1', 'n2')}]",
        f"[{ONE} {ONE}]",
        f"[{ONE} and more]",
        "[{Suffrage:Observer ID:n1 Address:a:1}]",
        "[{Suffrage:Voter ID: Address:a:1}]",
        "[{Suffrage:Voter ID:my node Address:a:1}]",
        "[{Suffrage:Voter ID:n1 Address:a:1 Zone:x}]",
        "[{ID:n1 Address:a:1}]",
        f"[{ONE.replace('n1', 'x' * 257)}]",
        f"[{ONE.replace('n1', 'n' + chr(27) + '[2J')}]",
        f"[{ONE.replace('a:1', 'a' + chr(7) + ':1')}]",
        f"[{' '.join(ONE.replace('n1', f'n{n}') for n in range(MAX_SERVERS + 1))}]",
    ],
    ids=lambda text: text[:50],
)
def test_an_invalid_configuration_is_ignored(text):
    assert printed(text) is None


NAME = st.text(st.characters(exclude_categories=["Z", "C"]), min_size=1, max_size=30)


@given(
    st.lists(
        st.builds(Server, NAME, NAME, st.sampled_from(Suffrage)), max_size=8, unique_by=lambda each: each.id
    )
)
def test_every_printed_configuration_without_spaces_is_read(servers):
    text = " ".join(
        f"{{Suffrage:{each.suffrage.capitalize()} ID:{each.id} Address:{each.address}}}" for each in servers
    )
    assert printed(f"[{text}]") == Configuration(tuple(servers))


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("46.584898ms", 0.046584898),
        ("1m2.3s", 62.3),
        ("1h0m0.5s", 3600.5),
        ("250ns", 250e-9),
        ("12.5µs", 12.5e-6),
        ("0s", 0.0),
        ("0", None),
        ("", None),
        ("-1s", None),
        ("1s 2ms", None),
        ("1d", None),
        ("٣s", None),
        ("1s" * 21, None),
    ],
)
def test_go_durations(text, seconds):
    assert parse_go_duration(text) == (None if seconds is None else pytest.approx(seconds))
