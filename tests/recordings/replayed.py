"""Replays each recording once for all tests."""

from functools import cache
from typing import NamedTuple

from lab.delivery.exports import Scrapes
from lab.judges.history import History
from lab.judges.judge import Violation
from lab.recordings import rating
from lab.recordings.recording import load
from lab.recordings.replay import replay
from tests.recordings.catalogue import CATALOGUE


class Rated(NamedTuple):
    scrapes: Scrapes
    history: History
    violations: list[Violation]


def rated(recording):
    result = replay(recording)
    history = rating.history_of(recording, result)
    return Rated(rating.scrapes_of(recording, result), history, rating.violations(history, recording))


@cache
def replayed(name):
    return rated(load(CATALOGUE[name].file))
