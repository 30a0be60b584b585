"""A patch job restarts the voters in turn, but the first one never returns. The autopilot removes it."""

import pytest

from raft_exporter.cluster.evidence import Configuration, Server, ServerOpinion
from tests.health.sidecars import Sidecars


class UpToSeven(Sidecars):
    servers = tuple(Server(f"n{number}", f"10.0.0.{number}:7000") for number in range(1, 8))


def configure(sidecars, size):
    for story in sidecars.stories.values():
        story.take(Configuration(sidecars.servers[:size]))


def without_last_voter(size):
    sidecars = UpToSeven(size, writes=True).run(16)
    assert sidecars.advice("n1", "n2").safe
    sidecars.dead, sidecars.stopped = {f"n{size}"}, {f"n{size}"}
    configure(sidecars.run(8), size - 1)
    return sidecars.run(4)


@pytest.mark.parametrize("size", [3, 4, 5, pytest.param(7, marks=pytest.mark.slow)])
def test_no_other_voter_gets_a_yes_after_the_removal(size):
    sidecars = without_last_voter(size)
    remaining = [f"n{number}" for number in range(1, size)]
    assert not any(sidecars.advice(node, peer).safe for node in remaining for peer in remaining)
    first, *_, last = sidecars.advice("n1", "n2").reasons
    assert first == f"The cluster has {size - 1} of {size} voters, without n{size}."
    assert last.startswith("Bring back or replace each missing voter first. To accept a smaller cluster")


def test_a_repair_still_gets_a_yes():
    sidecars = without_last_voter(5)
    sidecars.frozen = {"n2"}
    assert sidecars.run(15).advice("n1", "n2").safe


def test_the_job_goes_on_after_a_person_has_accepted_the_smaller_cluster():
    sidecars = without_last_voter(5)
    for story in sidecars.stories.values():
        story.table.roster.configured = 4
    assert sidecars.run(2).advice("n1", "n2").safe


def test_a_failing_seal_is_the_only_reason_and_says_how_new_credentials_get_in():
    sidecars = Sidecars()
    sidecars.evidence["n1"] = [ServerOpinion(seal_fails=True)]
    (reason,) = sidecars.run(35).advice("n2", "n3").reasons
    assert "New credentials need a restart" in reason
