"""What a run of the lab leaves in its folder, so that it can become a recording."""

import pickle
from typing import NamedTuple

from lab.judges.history import History

EVIDENCE = "evidence"
"""The folder with the copies of the sidecars' evidence logs."""
_FILE = "traces.pickle"
LINGER = 20.0
"""Seconds for which a recorded fault outlasts its notification, so that a later one is in time too."""
AFTER_LAST_ALERT = 45.0
"""Seconds for which a recording goes on after the last alert has ended."""


class Traces(NamedTuple):
    """``hosts`` has the IP address of each server by its name. ``up`` has the scrapes of each address."""

    history: History
    hosts: dict[str, str]
    up: dict[str, list[tuple[float, bool]]]


def save_traces(home, history, hosts, prometheus):
    """Save the history, and each scrape of a Prometheus."""
    up = {
        labels["instance"].rpartition(":")[0]: [(at, bool(value)) for at, value in samples]
        for labels, samples in prometheus.samples("up[3h]")
    }
    (home / _FILE).write_bytes(pickle.dumps(Traces(history, hosts, up)))


def has_traces(home):
    return (home / _FILE).exists()


def load_traces(home):
    return pickle.loads((home / _FILE).read_bytes())
