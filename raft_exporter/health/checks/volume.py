"""The causes for a server that does not use its data volume (``cluster/volume.py``).

They are causes of the ticket ``address_changed`` in ``node.py``. A server that has joined the cluster without
its volume has newer data than the volume. So each step first saves the present data.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.health.checks.check import Cause, CheckInput, Finding
from raft_exporter.health.inputs.templates import IF_SAFE

MOUNT_VOLUME: Final = (
    "Then mount the volume. If the server has joined the cluster without it, move the volume's old data "
    "aside, and put the copy there."
)
"""What to do after the server is stopped, and its data directory is copied."""

VOLUME_MISSING: Final = Cause(
    Sign.VOLUME_MISSING.value,
    f"Stop {{member}} {IF_SAFE}, and copy its data directory to a safe place. {MOUNT_VOLUME} "
    "{start_if_down} To do without the volume, run raft-exporter accept-loss --volume there.",
    "{member} {is} missing {its} data volume.",
    blames_member=False,
)
MOUNTED_LATE: Final = Cause(
    "volume_mounted_late",
    "Check with fuser -vm that the server on {member} does not use the volume. If so, stop it "
    f"{IF_SAFE}, unmount the volume, and copy the data directory to a safe place. {MOUNT_VOLUME} "
    "{start_if_down}",
    "{member} was started before {its} data volume was mounted.",
    blames_member=False,
)
CAUSES: Final = VOLUME_MISSING, MOUNTED_LATE
"""Such a server still counts for the quorum, so that several of them can be repaired in turn."""


def missing_volume(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if this node does not use the volume that had its data."""
    if missing := inputs.sidecar.missing_volume:
        yield Finding(
            cause=MOUNTED_LATE if missing.is_mounted_late else VOLUME_MISSING,
            detail=f"Its data was on the volume at {missing.expected.point}.",
        )


def without_volume(reports: Iterable[ReceivedReport]) -> dict[str, ReceivedReport]:
    """Return the reports that say that their own node does not use its volume, by that node's id."""
    return {
        received.report.reporter: received
        for received in reports
        if (received.report.reporter, Sign.VOLUME_MISSING) in received.assessment.signs
    }
