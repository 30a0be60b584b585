"""Turns the traces of a run into a recording, without conclusions, certificates or paths of this machine."""

import lzma
import socket
from dataclasses import replace as with_fields
from itertools import accumulate
from math import inf

import msgspec
from msgspec.structs import replace

from lab.judges.history import History
from lab.recordings.recording import Arrived, Process, Recording
from lab.recordings.traces import EVIDENCE, load_traces
from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.evidence import NodeIdentity, OtherReport, Outcome, ProbeKind, ProbeResult, Report
from raft_exporter.runtime.errors import DemoError
from raft_exporter.storage.evidence_log import Detection, Record, Restored, Took

_TRUTH = (
    *("idle", "without_clients", "steps", "leaders", "absences", "crashes", "broken_links", "unreachable"),
    *("blockades", "lost_stores", "stopped_sidecars", "lone_sidecars", "unnoticed_repairs", "revoked_tokens"),
    *("maintenances", "faults", "rests", "replication", "uninitialized", "beside_tickets"),
    *("restart_time", "scrape_interval"),
)
"""The fields of a history that a recording keeps as its truth, besides the writes."""
_HOME = "/srv/lab"
_PAUSE = 0.05
"""A process gets a new offset if its clock has fallen behind by more than this many seconds."""

_decode = msgspec.json.Decoder(tuple[float, Record]).decode


def pack(home, path):
    """Write the recording of the run in the folder ``home``."""
    history, hosts, up = load_traces(home)
    files = sorted((home / EVIDENCE).iterdir(), key=lambda file: file.suffix)
    logs = [(file.stem, [*map(_decode, file.read_bytes().splitlines())]) for file in files]
    ids = {
        record.evidence.id: server
        for server, log in logs
        for _, record in log
        if isinstance(record, Took) and isinstance(record.evidence, NodeIdentity) and record.evidence.id
    }
    servers = {host: name for name, host in hosts.items()}

    def sender_of(report):
        if sender := servers.get(host_of(report.address)) or ids.get(report.reporter):
            return sender
        raise DemoError(f"the step has started a sidecar for {report.reporter} that was not recorded")

    processes = [_process(server, log, sender_of) for server, log in logs if log]
    writes = [with_fields(each, key="", value=0) for each in history.writes]
    truth = History(writes=writes, **{name: getattr(history, name) for name in _TRUTH})
    scrapes = {servers[host]: samples for host, samples in up.items()}
    ended = max(samples[-1][0] for samples in scrapes.values())
    document = _rounded(msgspec.to_builtins(Recording(hosts, ids, processes, scrapes, truth, ended)))
    text = msgspec.json.encode(document).decode().replace(str(home), _HOME)
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(lzma.compress(text.encode()))


def _process(server, log, sender_of):
    kept = [(time, each) for time, record in log if (each := _observed(record, sender_of))]
    # A record is copied a moment after its time, so the least later difference is the true one.
    differences = [*accumulate((time - record.at for time, record in reversed(kept)), min)][::-1]
    offsets, last = {}, -inf
    for index, offset in enumerate(differences):
        if offset - last > _PAUSE:
            offsets[index] = last = offset
    has_database = any(isinstance(record, Restored) for _, record in log)
    return Process(server, has_database, offsets, [record for _, record in kept])


def _observed(record, sender_of):
    """Return a record without what a sidecar has concluded. None if nothing is left."""
    match record:
        case Restored() | Took(evidence=ProbeResult(kind=ProbeKind.SIDECAR, outcome=Outcome.OK)):
            return None
        case Took(at, Report() as report):
            return Arrived(at, report.reporter, sender_of(report), report.age)
        case Took(at, OtherReport(peer, report)) if report.assessment is not None:
            return Arrived(at, peer, sender_of(report), 0.0)
        case Took(at, ProbeResult(has_ticket=True) as result):
            return Took(at, replace(result, has_ticket=False))
        case Detection(changes=changes) if changes.get("host") == socket.gethostname():
            return replace(record, changes=changes | {"host": "lab"})
    return record


def _rounded(value):
    """Drop the digits that are noise, and the certificates of a chain. Both can't be compressed."""
    if isinstance(value, dict):
        return {key: _rounded(each) for key, each in value.items() if key != "chain"}
    if isinstance(value, list | tuple):
        return [*map(_rounded, value)]
    if isinstance(value, float):
        return str(value) if abs(value) == inf else round(value, 3 if abs(value) < 0.1 else 2)
    return value
