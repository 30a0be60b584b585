"""Each member has one short name."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, Server
from raft_exporter.cluster.names import listed, short_names
from raft_exporter.sources.sidecars.report import decode, encode
from tests.cluster.story import Story, examples

A, B, C = (Server(f"0b5a7c1e-0000-4000-8000-00000000000{n}", f"10.0.0.{n}:8201") for n in (1, 2, 3))


def at(*addresses):
    return [replace(server, address=address) for server, address in zip((A, B), addresses, strict=True)]


@examples(
    "servers, hosts, names",
    {
        "of the system": ([replace(A, name="a"), replace(B, id="b")], ["h1", "h2"], ["a", "b"]),
        "of the host": ([A, replace(B, id=B.address)], ["h1", "h2"], ["h1", "h2"]),
        "one host is unknown": ([A, B], ["h1", ""], ["h1", "10.0.0.2"]),
        "cloned hosts": ([A, B], ["debian", "debian"], ["10.0.0.1", "10.0.0.2"]),
        "pods": (at("vault-0.internal:8201", "vault-1.internal:8201"), ["", ""], ["vault-0", "vault-1"]),
        "two domains": (at("v.east:8201", "v.west:8201"), ["v", "v"], ["v.east", "v.west"]),
        "IPv6": (at("[fd00::1]:8201", "[fd00::2]:8201"), ["", ""], ["fd00::1", "fd00::2"]),
        "one host": (at("10.0.0.1:1", "10.0.0.1:2"), ["h1", ""], ["10.0.0.1:1", "10.0.0.1:2"]),
        "the id of another member": ([replace(A, id="b"), B], ["", "b"], ["b", "10.0.0.2"]),
        "no address": (at("", ""), ["", ""], [A.id, B.id]),
    },
)
def test_a_name_is_the_shortest_one_that_is_unique(servers, hosts, names):
    by_id = {server.id: host for server, host in zip(servers, hosts, strict=True)}
    assert list(short_names(servers, (), by_id).values()) == names


def test_a_removed_member_keeps_its_name_until_a_replacement_has_it():
    hosts = {A.id: "h1", B.id: "h2", C.id: "h2"}
    assert short_names([A], [B], hosts)[B.id] == "h2"
    assert list(short_names([A, replace(C, address=B.address)], [B], hosts).values()) == [
        "h1",
        "h2",
        "h2-old",
    ]


def test_cloned_hosts_have_the_same_names_on_both_sides_of_a_recovery():
    hosts = {each.id: "debian" for each in (A, B, C)}
    assert short_names([A], [B, C], hosts) == short_names([A, B, C], [], hosts)


def sidecar(node, host):
    story = Story(A, B, C, node=node)
    story.table.set_host_name(host)
    return story


def send(sender, receiver, **changes):
    receiver.take(decode(encode(replace(sender.table.report(0.0), **changes)), 0.0).report)


def test_a_new_sidecar_learns_the_name_of_a_dead_host_from_a_report_or_from_its_store():
    first, second, restarted = sidecar(A, "h1"), sidecar(B, "h2"), sidecar(B, "h2")
    send(sidecar(C, "h3"), first)
    send(first, second)
    restarted.table.restore(second.table.remember(0.0), 1.0, 0.0)
    restarted.take(Configuration((A, B, C), 2))
    assert second.table.names() == restarted.table.names() == {A.id: "h1", B.id: "h2", C.id: "h3"}


def test_only_its_own_sidecar_renames_a_member_and_only_with_a_host_name():
    first = sidecar(A, "h1")
    send(sidecar(B, "h2"), first, host_names=((A.id, "x"), (B.id, "h2"), (C.id, "$(reboot)"), ("other", "y")))
    send(sidecar(B, "new"), first)
    assert list(first.table.names().values()) == ["h1", "new", "10.0.0.3"]


def test_the_event_of_a_member_that_left_has_its_name():
    first = sidecar(A, "h1")
    send(sidecar(C, "h3"), first)
    first.take(Configuration((A, B), 2))
    assert [change.name for change in first.table.detect(0.0) if change.after is None] == ["h3"]


def test_names_are_listed_as_in_a_sentence():
    assert [listed(names) for names in ("", "a", "abc")] == ["", "a", "a, b and c"]
