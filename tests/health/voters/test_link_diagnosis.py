"""Which links count as failed, and which hosts explain them."""

import pytest

from raft_exporter.health.voters.link_diagnosis import DirectedLink, diagnosis_of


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
