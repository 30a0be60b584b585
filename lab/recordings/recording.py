"""A recording: what each sidecar observed, and what really happened. All times are Unix times of the lab."""

import lzma

import msgspec
from msgspec import Struct

from lab.judges.history import History
from raft_exporter.storage.evidence_log import Record


class Arrived(Struct, frozen=True, tag="arrived", array_like=True):
    """The report of the sidecar on the host ``sender`` has arrived, as the answer of the member ``peer``.

    Its content is a conclusion, so a replay asks its own sidecar for it. The request took ``age`` seconds.
    """

    at: float
    peer: str
    sender: str
    age: float


class Process(Struct, frozen=True):
    """One process of the sidecar on the host ``server``. The times of its records are observed seconds.

    ``offsets`` converts them to the lab's time, from the record with each index on. A pause changes that.
    """

    server: str
    has_database: bool
    offsets: dict[int, float]
    records: list[Record | Arrived]

    def timed(self):
        """Yield each record with the lab's time."""
        offset = 0.0
        for index, record in enumerate(self.records):
            offset = self.offsets.get(index, offset)
            yield record.at + offset, record


class Recording(Struct, frozen=True):
    """``hosts`` has the IP address of each server by its name, and ``ids`` the server of each member's id.

    ``scrapes`` says for each server when Prometheus scraped its sidecar, and whether that worked.
    """

    hosts: dict[str, str]
    ids: dict[str, str]
    processes: list[Process]
    scrapes: dict[str, list[tuple[float, bool]]]
    truth: History
    ended: float

    @property
    def servers(self):
        """The name of each server, by its IP address."""
        return {host: name for name, host in self.hosts.items()}

    @property
    def began(self):
        """When Prometheus first scraped a sidecar."""
        return min(at for samples in self.scrapes.values() for at, _ in samples)


def load(path):
    """Read a file. JSON has no infinity, so the end of a span that continues is a text."""
    return msgspec.json.decode(lzma.decompress(path.read_bytes()), type=Recording, strict=False)
