"""A light write load, so that the log stores of the nodes are in use."""

import threading
import time
from collections import deque
from collections.abc import Iterable
from types import TracebackType
from typing import Final, NamedTuple, Self

from raft_exporter.demo.cluster import RaftNode

_TIMEOUT: Final = 1.0
_KEYS: Final = 16
_REMEMBERED: Final = 2000


class Write(NamedTuple):
    """One write, with its Unix times."""

    began: float
    ended: float
    committed: bool


class DemoWriter:
    """Writes some keys per second to the leader while the context is open.

    ``committed`` and ``failed`` count the writes that began after :meth:`reset`.
    """

    def __init__(self, nodes: Iterable[RaftNode], per_second: float = 5.0) -> None:
        self.committed = 0
        self.failed = 0
        self.accepted: bool | None = None
        """Whether the latest write was committed. None before the first one."""
        self._recent: deque[Write] = deque(maxlen=_REMEMBERED)
        self._nodes = list(nodes)
        self._interval = 1 / per_second
        self._reset_at = 0.0
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._write, name="writer")

    def reset(self) -> None:
        """Set the counts of committed and failed writes to 0."""
        self._reset_at = time.monotonic()
        self.committed = self.failed = 0

    def recent(self) -> list[Write]:
        """Return the latest writes, the oldest first."""
        return list(self._recent.copy())

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._stop.set()
        self._thread.join()

    def _write(self) -> None:
        leader = self._leader(self._nodes[0])
        number = 0
        while not self._stop.wait(self._interval):
            number += 1
            began, wall = time.monotonic(), time.time()
            committed = leader.put(f"demo-{number % _KEYS}", str(number), _TIMEOUT)
            self.accepted = committed
            self._recent.append(Write(wall, time.time(), committed))
            if began >= self._reset_at:
                self.committed += committed
                self.failed += not committed
            if not committed:
                leader = self._leader(leader)

    def _leader(self, default: RaftNode) -> RaftNode:
        return next((node for node in self._nodes if node.leads(_TIMEOUT)), default)
