"""Adds restarts of sidecars to a recording, or hides its write probes. The servers' faults stay the same."""

from dataclasses import replace as with_fields

from msgspec.structs import replace

from lab.recordings.recording import Process
from lab.timeline import Span
from raft_exporter.cluster.evidence import Configuration, NodeIdentity, NodeStatus
from raft_exporter.storage.evidence_log import Detection, Took

_DOWN_FOR = 3.0
"""Seconds from the end of a sidecar's process to the first record of the next one."""


def without_write_probe(recording):
    """Hide the results of the write probes. The entries that they have added to the log stay."""

    def hidden(record):
        if isinstance(record, Detection) and "write_probe" in record.changes:
            return replace(record, changes=record.changes | {"write_probe": None})
        return record

    processes = [replace(each, records=[*map(hidden, each.records)]) for each in recording.processes]
    return replace(recording, processes=processes)


def with_restart(recording, server, at, *, keeps_database=True):
    """Restart the sidecar of a server at a time. Nothing changes if it does not run then."""
    processes = [
        part
        for each in recording.processes
        for part in (_split(each, at, keeps_database) if each.server == server else [each])
    ]
    if len(processes) == len(recording.processes):
        return recording
    span, truth = Span(server, at, at + _DOWN_FOR), recording.truth
    samples = [(time, is_up and not span.overlaps(time, time)) for time, is_up in recording.scrapes[server]]
    truth = truth if keeps_database else with_fields(truth, lost_stores=[*truth.lost_stores, span])
    return replace(recording, processes=processes, scrapes=recording.scrapes | {server: samples}, truth=truth)


def _split(process, at, keeps_database):
    timed = list(process.timed())
    before = [record for time, record in timed if time < at]
    after = [(time, record) for time, record in timed if time >= at + _DOWN_FOR]
    if not before or not after:
        return [process]
    skipped = process.records[: len(timed) - len(after)]
    time, first = after[0]
    last = next(each for each in reversed(skipped) if isinstance(each, Detection))
    records = [replace(before[0], at=first.at, wall=last.wall - last.at + first.at)]
    offsets = {0: time - first.at}
    for time, record in _as_new(skipped, after):
        if abs(time - record.at - offsets[max(offsets)]) > 0.01:
            offsets[len(records)] = time - record.at
        records.append(record)
    return [replace(process, records=before), Process(process.server, keeps_database, offsets, records)]


def _as_new(skipped, after):
    """Yield the records of the new process. It also gets what is sent only once, or when it changes."""
    fields, once = {}, {}
    for record in skipped:
        if isinstance(record, Detection):
            fields |= record.changes
        elif isinstance(record, Took) and isinstance(record.evidence, NodeIdentity | Configuration):
            once[type(record.evidence)] = record.evidence
    is_observed = fields["sources"].get("observer") is not None
    for time, record in after:
        if is_observed and isinstance(record, Took) and isinstance(record.evidence, NodeStatus):
            yield from ((time, Took(record.at, each)) for each in once.values())
            once = {}
        if fields and isinstance(record, Detection):
            yield time, replace(record, changes=fields | record.changes)
            fields = {}
        else:
            yield time, record
