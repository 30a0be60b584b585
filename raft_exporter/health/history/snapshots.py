"""Whether this node could come back after a restart: it keeps its snapshots, and has room for another one.

``trends.py`` feeds :class:`SnapshotWatch`. The tickets in ``checks/snapshots.py`` read it, and the restart
advice gets its results as signs in the reports.
"""

from collections.abc import Iterable

from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.snapshot_files import SnapshotFiles


class SnapshotWatch:
    """The two signs that this node could not come back. Each lasts until a measurement shows its end."""

    def __init__(self) -> None:
        self.are_deleted = False
        """Whether the server deletes its new snapshots, or has done so and has not stored one since."""
        self.database_size: int | None = None
        """The bytes of this server's database without its free pages. None if that is unknown."""
        self.needs = 0
        """The free bytes that a snapshot needs. 0 if that is unknown."""
        self.lacks_room = False

    def update_terms(self, files: SnapshotFiles | None, term: int | None, taken_at: int | None) -> None:
        """Compare the ``files`` with the server's ``term``, and with the index of its last snapshot.

        Removing the old snapshots is only half of the repair. The server has shortened its log up to the
        index ``taken_at``, so it can't start before a snapshot with that index is on its disk.
        """
        if files is None or not term:
            return
        if files.outranks(term):
            self.are_deleted = True
        elif files.index >= (1 if taken_at is None else taken_at):
            self.are_deleted = False

    def update_room(self, sidecar: SidecarStatus, free_pages: int | None, reported: Iterable[int]) -> None:
        """Compare the free space with the size of a snapshot.

        Most servers keep their last snapshot, which shows that size. Others keep only a database, and receive
        a snapshot as a second copy of it. Such a file never shrinks, so the bytes of its ``free_pages`` do
        not count. Often only the leader knows them, so the other sidecars' ``reported`` sizes count too.
        """
        file = sidecar.data_bytes.get("state")
        self.database_size = None if file is None or free_pages is None else max(file - free_pages, 0)
        if sidecar.snapshot is not None and sidecar.snapshot.size:
            self.needs = sidecar.snapshot.needs
        elif self.database_size is not None:
            self.needs = self.database_size
        else:
            self.needs = min(reported, default=self.needs)
        if sidecar.free_disk is not None:
            self.lacks_room = sidecar.free_disk < self.needs
