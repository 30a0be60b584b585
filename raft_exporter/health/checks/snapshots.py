"""The findings about a node that works, but could not come back after a restart.

They are causes of the tickets ``log_growing`` and ``disk_full_soon`` in ``node.py``. ``safe-to-restart``
refuses the restart of such a node.
"""

from typing import Final

from raft_exporter.health.checks.check import Cause, CheckInput, Finding

_CONFIRMED: Final = 30.0
"""Seconds until the ticket about deleted snapshots. The folder and the term are read at different times."""

SNAPSHOTS_DELETED: Final = Cause(
    "snapshots_deleted",
    "Do not restart {member}. An old snapshot has a higher term than the server, as after the loss of "
    "raft.db. Follow the runbook of RaftLogGrowing.",
    "{member} deletes its new snapshots, so it may not start again.",
)
NO_ROOM: Final = Cause(
    "no_room_for_snapshot",
    "Free up disk space on {member}, or enlarge the disk. Do not restart it before: it may not catch up.",
    "{member} has no room for a snapshot.",
)


def deleted(inputs: CheckInput) -> Finding | None:
    """Return a finding if this node deletes its new snapshots."""
    is_found = inputs.trends.snapshots.are_deleted
    return Finding(cause=SNAPSHOTS_DELETED, raise_after=_CONFIRMED) if is_found else None


def no_room(inputs: CheckInput) -> Finding | None:
    """Return a finding if a snapshot does not fit on this node's disk."""
    snapshots, free = inputs.trends.snapshots, inputs.sidecar.free_disk
    if not snapshots.lacks_room or free is None:
        return None
    return Finding(cause=NO_ROOM, detail=shortage(snapshots.needs, free))


def shortage(needs: int, free: int) -> str:
    """Return a sentence about the bytes that a snapshot ``needs``, and those that are ``free``."""
    return f"A snapshot needs about {needs // 2**20} MiB, and {free // 2**20} MiB are left."
