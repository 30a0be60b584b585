"""Reports as an earlier release sends them."""

from msgspec.structs import replace

from raft_exporter.sources.sidecars.earlier_reports import converted


def as_released(report):
    """Return a report as version 0.2.0 writes it."""
    members = tuple(replace(each, unconnected=None, never_connected=False) for each in report.members)
    return converted(replace(report, assessment=None, members=members))
