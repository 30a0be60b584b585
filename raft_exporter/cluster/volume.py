"""Remembers on which volume the node's data directory was, and finds out whether it still is.

A host can boot without that volume. The server then finds an empty directory, gets the data from the others,
and looks healthy. But the next boot with the volume brings back the old data. If that happens to most voters,
committed writes are lost.

``sources/volume.py`` measures the :class:`DataPlace`, the database stores it, and the health checks get the
:class:`MissingVolume`.
"""

from msgspec import Struct


class DataPlace(Struct, frozen=True):
    """The file system that has the Raft data of the data ``directory``.

    A file system is known by the first mount ``point`` on the way to the data at which it appears. So neither
    the name of its device matters, nor a bind mount of it further down.
    """

    directory: str
    point: str
    beneath: tuple[str, ...] = ()
    """The mount points above ``point``. Without the volume, the data is written to one of them.

    For a volume at /var/lib/consul, that can be ``/`` and ``/var``. It is empty for the root file system.
    """


class MissingVolume(Struct, frozen=True):
    """The server does not use the volume that had its data at the place ``expected``."""

    expected: DataPlace
    is_mounted_late: bool = False
    """Whether the volume is back, but was mounted while the server ran, which keeps its open files."""


class DataVolume:
    """Compares each measured place of the data with the known one."""

    def __init__(self) -> None:
        self.known: DataPlace | None = None
        """Where the data belongs. The database stores it, and it never expires."""
        self._present: DataPlace | None = None
        self._process_without: frozenset[str] = frozenset()
        """The listening sockets of the server's present process, if it has run without the volume."""

    @property
    def missing(self) -> MissingVolume | None:
        """The volume that the server should use, and does not. None if no such volume is known."""
        if self.known is None or not (self._is_unmounted or self._process_without):
            return None
        return MissingVolume(self.known, is_mounted_late=not self._is_unmounted)

    def restore(self, stored: DataPlace) -> None:
        """Use the place from the database. It replaces one that was measured before the database opened."""
        self.known = stored

    def take(self, place: DataPlace, process: frozenset[str]) -> None:
        """Add a measurement. ``process`` has the sockets on which the server listened just before it.

        A new process has new sockets, so even a restart between two measurements shows.
        """
        self._present = place
        if self._is_unmounted:
            self._process_without = process
            return
        self.known = place
        if not self._process_without <= process:
            self._process_without = frozenset()

    def accept(self) -> None:
        """Take the present place as the one where the data belongs."""
        self.known, self._process_without = self._present, frozenset()

    @property
    def _is_unmounted(self) -> bool:
        return bool(self.known and self._present and self._present.point in self.known.beneath)
