"""The causes for a server that does not use its data volume (``cluster/volume.py``).

They are causes of the ticket ``address_changed`` in ``node.py``. A server that has joined the cluster without
its volume has newer data than the volume. So each step first saves the present data.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.health.checks.check import Cause, CheckInput, Finding
from raft_exporter.health.inputs.templates import IF_SAFE, for_system

MOUNT_VOLUME: Final = (
    "Then mount the volume. A server that has joined the cluster without it must start with that copy, not "
    "with the old data."
)
"""What to do after the server is stopped, and its data directory is copied."""
ACCEPT_VOLUME: Final = "To do without the volume, run raft-exporter accept-loss --volume there."

VOLUME_MISSING: Final = Cause(
    Sign.VOLUME_MISSING.value,
    f"Stop {{member}} {IF_SAFE}, and copy its data directory to a safe place. {MOUNT_VOLUME}",
    "{member} {is} missing {its} data volume.",
    blames_member=False,
)
MOUNTED_LATE: Final = Cause(
    "volume_mounted_late",
    f"Confirm with fuser -vm that {{member}} does not use the volume. Stop it {IF_SAFE}, unmount the volume, "
    f"and copy the data directory. {MOUNT_VOLUME}",
    "{member} was started before {its} data volume was mounted.",
    blames_member=False,
)
CAUSES: Final = VOLUME_MISSING, MOUNTED_LATE
"""Such a server still counts for the quorum, so that several of them can be repaired in turn."""


def missing_volume(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if this node does not use the volume that had its data."""
    if missing := inputs.sidecar.missing_volume:
        accept = for_system(ACCEPT_VOLUME, inputs.sidecar.instance)
        yield Finding(
            cause=MOUNTED_LATE if missing.is_mounted_late else VOLUME_MISSING,
            detail=f"Its data was on the volume at {missing.expected.point}. {accept}",
        )


def without_volume(reports: Iterable[ReceivedReport]) -> dict[str, ReceivedReport]:
    """Return the reports that say that their own node does not use its volume, by that node's id."""
    return {
        received.report.reporter: received
        for received in reports
        if (received.report.reporter, Sign.VOLUME_MISSING) in received.assessment.signs
    }
