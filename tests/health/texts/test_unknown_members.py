"""The other sidecars name a member that n1's sidecar does not know. Its id could be any text."""

import pytest

from raft_exporter.cluster.evidence import Configuration, Server
from raft_exporter.config.profiles import profile_of
from tests.cluster.story import N1, N2, N3, probe, refused, unanswered, unreachable
from tests.health.sidecars import Sidecars

NEW = "unknown-to-n1"


def with_new_voter(*results, others=(N1, N2, N3), **settings):
    """n2 leads. Its sidecar and n3's know one more voter, and get these results from it."""
    sidecars = Sidecars().configure(**settings)
    sidecars.leader, members = "n2", Configuration((*others, Server(NEW, "new.internal:7000")), 2)
    for node in ("n2", "n3"):
        sidecars.evidence[node], sidecars.status[node] = [members, probe(NEW)], {"term": 4}
    sidecars.run(5)
    for node, result in zip(("n2", "n3"), results, strict=True):
        sidecars.evidence[node] = [members, result(NEW)]
    return sidecars


def told(sidecars):
    """Return all texts and labels of n1's sidecar."""
    story = sidecars["n1"]
    assert not story.health.errors
    verdict, series = story.verdict(), story.series.values()
    problems = *verdict.active, *verdict.pending, *(each.problem for each in series)
    texts = (
        text for each in problems for text in (each.name, each.title, each.summary, each.text, each.step)
    )
    return " ".join([*texts, *(text for each in series for text in (each.resolution, *each.missing))])


@pytest.mark.parametrize("result", [refused, unreachable, unanswered])
@pytest.mark.parametrize("namespace", ["", "secrets"])
def test_a_page_calls_it_a_voter(result, namespace):
    profile = profile_of("vault", in_pod=bool(namespace))
    sidecars = with_new_voter(result, result, profile=profile, namespace=namespace, host="vault-0").run(20)
    assert "One more failure stops writes. A voter is " in told(sidecars)
    assert NEW not in told(sidecars)


def test_an_outage_and_its_last_message_do_not_name_it():
    sidecars = with_new_voter(refused, refused)
    sidecars.dead, sidecars.leader = {"n3"}, ""
    assert NEW not in told(sidecars.run(10))
    assert "n3 is down." in sidecars["n1"].series["quorum_lost", ""].problem.title
    sidecars.dead, sidecars.leader = set(), "n2"
    assert sidecars.run(12)["n1"].series["quorum_lost", ""].resolution.endswith("A voter is still down.")
    assert NEW not in told(sidecars)


def test_a_failed_link_to_it_is_described_without_its_ends():
    sidecars = with_new_voter(probe, refused)
    sidecars.leader = ""
    text = told(sidecars.run(20))
    assert "Some servers can't connect to the Raft port of others. The cluster has no leader." in text
    assert NEW not in text
