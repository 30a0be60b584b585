"""The maximum delays of the sidecars' reports, in seconds.

They apply to a machine that is not busy: ``python -m tests.systems`` checks them. The tests wait up to
``PATIENCE`` for each report.
"""

from typing import Final

AGREED_WITHIN: Final = 10.0
"""From the start of the sidecars until all report the same leader, roles, members and failure tolerance."""

SLACK: Final = 0.5
"""Added to the times of ``expected_states.py``: a large server needs a moment to end."""

LEADER_WITHIN: Final = 1.5
"""From the election of a leader."""

ONLINE_WITHIN: Final = 5.0
"""From the moment when a restarted server works."""

MEMBERS_WITHIN: Final = 5.0
"""From a change of the cluster's members."""

REFUSED_WITHIN: Final = 75.0
"""From the expiry of the sidecars' token. The health check is active after 60 s."""

LEADER_HANGS_WITHIN: Final = 7.0
"""From the moment when the disk of the leader hangs."""

LEADER_HANGS_WITHIN_BY_TOKEN: Final = 25.0
"""The same if the sidecars can only ask the API: it has the counters of complete intervals of 10 s."""

FOLLOWER_HANGS_WITHIN: Final = 20.0
"""From the moment when the disk of a follower hangs."""

DISK_FULL_WITHIN: Final = 20.0
"""From the moment when the disk of a server is full."""

SOLVED_WITHIN: Final = 25.0
"""From the end of a disk fault until no sidecar reports it.

The leader waits for up to 10 s until it sends entries to a follower again. Vault reports them every 5 s.
"""

AUDIT_BLOCKED_WITHIN: Final = 20.0
"""From the moment when the leader can't write its audit log. It gets an audited request every 5 s."""

PATIENCE: Final = 90.0
"""Seconds to wait for the servers, or for a report."""

BUSY: Final = 2.0
"""The tests wait this many times as long for the name of a broken disk, because their machine may be busy."""
