"""Chooses the key that the write probe deletes on Vault and OpenBao.

These servers run the writes to one key one after the other. If five sidecars share a token and a key, and a
write takes 1.6 s, a probe can take 8 s, although each client gets its answer after 1.6 s. So each sidecar has
its own key. The policy of release 0.8.0 allows only the shared key, which the probe then uses instead.
"""

from __future__ import annotations

import secrets
from typing import Final

from raft_exporter.cluster.states import NEVER

_FIRST_PAUSE: Final = 5.0
_LONGEST_PAUSE: Final = 300.0


class ProbeKey:
    """This sidecar's own key, and when to try it again after the server has refused it.

    The pauses between two attempts are 5, 10 and 20 s, and keep doubling up to 300 s. The first ones are
    short, because a new leader can refuse a valid token briefly. The later ones are long, because each
    attempt adds to the audit log.
    """

    def __init__(self) -> None:
        self.name = secrets.token_hex(8)
        """The last part of the key's path. It is random, because containers can have the same host name."""
        self._due = NEVER
        self._pause = _FIRST_PAUSE

    def is_due(self, now: float) -> bool:
        """Return whether the next probe should try the sidecar's own key."""
        return now >= self._due

    def postpone(self, now: float) -> None:
        """Record that the server has refused the sidecar's own key."""
        self._due, self._pause = now + self._pause, min(2 * self._pause, _LONGEST_PAUSE)

    def reset(self) -> None:
        """Forget the refusals, so that the next probe tries the sidecar's own key."""
        self._due, self._pause = NEVER, _FIRST_PAUSE
