"""What the folder of a server's snapshots shows. ``sources/disk.py`` reads it."""

from msgspec import Struct


class SnapshotFiles(Struct, frozen=True):
    """The snapshot from which a server would start. All numbers are 0 if the folder has no snapshot.

    hashicorp/raft takes the snapshot with the highest term, and among those the one with the highest index.
    """

    term: int = 0
    index: int = 0
    size: int = 0
    """The bytes of that snapshot."""
    unfinished: int = 0
    """The bytes that the server has written so far of its next snapshot."""

    def outranks(self, term: int) -> bool:
        """Return whether the snapshot has a higher term than its server. ``term`` is 0 while that starts.

        A term never falls, unless the server has lost its log store and kept its snapshots. It then takes
        its new snapshots for the oldest ones, and deletes them. A restored backup gets the present term, a
        recovery raises the term, and a rebuilt cluster has no old snapshots.
        """
        return 0 < term < self.term

    @property
    def needs(self) -> int:
        """The free bytes that the next snapshot still needs, if it is as large as this one."""
        return max(self.size - self.unfinished, 0)
