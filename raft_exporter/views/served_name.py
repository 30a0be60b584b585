"""Finds out whether the sidecar's own certificate has the name to which the other sidecars connect.

``setup`` checks that once. A later renewal can bring another host's certificate, and open connections then
hide the fault until the sidecar restarts.
"""

from collections.abc import Sequence

from raft_exporter.cluster.addresses import host_of
from raft_exporter.config.schema import ReportsConfig


def expected_name(reports: ReportsConfig, raft_address: str) -> str:
    """Return the name that the other sidecars expect, if they have the same settings. Empty if unknown."""
    is_verified = reports.enabled and reports.tls.verify and reports.url.startswith("https://{host}")
    return reports.tls.server_name or host_of(raft_address) if is_verified and not reports.sidecars else ""


def lacks_name(names: Sequence[str], expected: str) -> bool:
    """Return whether a certificate with these ``names`` is not valid for ``expected``, if that is known."""
    name = expected.lower().rstrip(".")
    return bool(name) and {name, f"*.{name.partition('.')[2]}"}.isdisjoint(names)
