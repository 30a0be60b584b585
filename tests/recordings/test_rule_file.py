"""The judges rate what a model of the rules delivers. With the same scrapes, the real file must agree."""

import pytest

from bench.simulation import command
from bench.simulation.random_faults import end_of
from bench.simulation.scenarios import FAMILIES, scenario
from lab.delivery.exports import SCRAPE_INTERVAL
from lab.delivery.setups import FASTEST, scraped
from tests.recordings.catalogue import CATALOGUE
from tests.recordings.replayed import replayed
from tests.rules.conftest import find_promtool
from tests.rules.model import as_the_model_expects, on_one_grid

pytestmark = pytest.mark.lab


def compare(scrapes, home):
    """The model leaves out a sample at the very start of a range, as Prometheus 3 does."""
    as_the_model_expects(*on_one_grid(scrapes, SCRAPE_INTERVAL)).run(find_promtool("Prometheus 3"), home)


@pytest.mark.parametrize("name", CATALOGUE)
def test_the_model_agrees_with_promtool_on_a_recording(name, tmp_path):
    compare(replayed(name).scrapes, tmp_path)


@pytest.mark.parametrize("family", ["", *FAMILIES])
def test_the_model_agrees_with_promtool_on_a_simulation(family, tmp_path):
    faults = scenario(1, family)
    _, answers = command.run(1, faults, end_of(faults))
    compare(scraped(answers.exports, FASTEST, 1)[0], tmp_path)
