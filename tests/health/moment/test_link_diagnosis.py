"""Which links count as failed, and which hosts explain them."""

import pytest

from raft_exporter.cluster.observation import SeenMember
from raft_exporter.health.moment.link_diagnosis import DirectedLink, diagnosis_of
from tests.health.hosts import DOWN, moment_of, seen


@pytest.mark.parametrize(
    ("running", "failed", "outgoing", "incoming", "unexplained"),
    [
        ("123", "12 13", "1", "", ""),
        ("123", "21 31", "", "1", ""),
        ("123", "12 13 21 31", "1", "1", ""),
        ("123", "12", "", "", "12"),
        ("12", "12", "", "", "12"),
        ("123", "21 31 12 32", "", "12", ""),
        ("123", "12 13 21 23", "12", "", ""),
        ("123", "12 13 21 23 31 32", "", "", "12 13 21 23 31 32"),
        ("12345", "12 13", "", "", "12 13"),
        ("12345", "12 13 14 15 34", "1", "", "34"),
    ],
)
def test_the_diagnosis_has_the_fewest_faulty_hosts(running, failed, outgoing, incoming, unexplained):
    found = diagnosis_of(set(running), {DirectedLink(*each) for each in failed.split()})
    assert (found.outgoing, found.incoming) == (set(outgoing), set(incoming))
    assert found.unexplained == {DirectedLink(*each) for each in unexplained.split()}


def links(text):
    return {DirectedLink(*each) for each in text.split()}


@pytest.mark.parametrize(("witnessed", "incoming"), [("", ""), ("1", ""), ("2", "2")])
def test_a_witness_makes_one_link_enough_for_its_target(witnessed, incoming):
    assert diagnosis_of(set("12"), links("12"), set(witnessed)).hosts == set(incoming)


@pytest.mark.parametrize(("of_witness", "hosts"), [(["n2"], {"n2"}), (["n1", "n2"], set()), ([], set())])
def test_the_sidecar_of_a_stopped_member_is_a_witness_if_it_can_connect_to_any_member(of_witness, hosts):
    def failing_to(*targets):
        return seen(views={"n3": DOWN} | dict.fromkeys(targets, SeenMember(refuses_probes=True)))

    found = moment_of(n1=failing_to("n2"), n2=failing_to(), n3=failing_to(*of_witness)).links
    assert (found.running, found.failed, found.hosts) == ({"n1", "n2"}, {("n1", "n2")}, hosts)
