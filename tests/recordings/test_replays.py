"""Today's code on each recording, and on what else could have happened in some of them."""

import pytest
from msgspec.structs import replace

from lab.judges.belief import first_messages
from lab.judges.history import Rule
from lab.recordings.recording import load
from lab.recordings.replayed_sidecar import ReplayedSidecar
from lab.recordings.variations import with_restart, without_write_probe
from tests.recordings.catalogue import CATALOGUE
from tests.recordings.replayed import rated, replayed


@pytest.mark.parametrize("name", CATALOGUE)
def test_the_judges_find_only_the_known_wrong_answers(name):
    assert {each.text for each in replayed(name).violations} == CATALOGUE[name].wrong.keys()


def pages_of(result):
    return [each.name for each in first_messages(result.history.heard)]


@pytest.fixture(scope="module")
def outage():
    """Two of three Vaults are down, from the 122nd second to the 215th."""
    return load(CATALOGUE["vault-majority-killed"].file)


@pytest.mark.slow
def test_without_the_write_probe_the_length_of_an_outage_is_an_estimate(outage):
    result = rated(without_write_probe(outage))
    assert (pages_of(result), result.violations) == (["RaftQuorumLost"], [])
    assert "after about " in result.history.heard[-1].resolution
    assert "after about " not in replayed("vault-majority-killed").history.heard[-1].resolution


@pytest.mark.slow
@pytest.mark.parametrize("keeps_database", [True, False])
def test_the_restart_of_a_sidecar_during_an_outage_sends_nothing(outage, keeps_database):
    varied = with_restart(outage, "n3", outage.began + 170, keeps_database=keeps_database)
    assert [each.has_database for each in varied.processes if each.server == "n3"][-1] is keeps_database
    assert len(varied.processes) == len(outage.processes) + 1
    result = rated(varied)
    assert (pages_of(result), result.violations) == (["RaftQuorumLost"], [])


@pytest.mark.slow
def test_the_judges_notice_sidecars_that_never_page_and_always_say_yes(outage, monkeypatch):
    scrape, advice = ReplayedSidecar.scrape, ReplayedSidecar.restart_advice
    monkeypatch.setattr(ReplayedSidecar, "scrape", lambda self: scrape(self)._replace(weights={}))
    monkeypatch.setattr(
        ReplayedSidecar, "restart_advice", lambda self: [replace(each, reasons=()) for each in advice(self)]
    )
    assert {each.rule for each in rated(outage).violations} >= {Rule.PAGE_FOLLOWS, Rule.SAFE_IS_SAFE}
