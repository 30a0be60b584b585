"""The limits of the checks that a team can set, in the section ``checks`` of the configuration."""

from typing import Final

from msgspec import Struct

_DAY: Final = 86_400.0


class Limits(Struct, frozen=True):
    """From when a disk, a certificate, a token or a write needs a ticket. Times are in seconds."""

    free_disk_mib: int = 256
    certificate_notice: float = 14 * _DAY
    token_notice: float = 3 * _DAY
    slow_write: float = 0.5
    """For a write that is sent to the leader. Between distant regions, that needs 0.3 s."""

    @property
    def slow_forwarded_write(self) -> float:
        """The same for a write through a follower. Between distant regions, that needs 0.7 s."""
        return 2 * self.slow_write

    def is_certificate_due(self, left: float, lifetime: float | None) -> bool:
        """Return whether a certificate with ``left`` seconds of validity should already have been renewed.

        Programs renew short-lived certificates automatically, but only shortly before they expire.
        """
        if lifetime is None:
            return left < self.certificate_notice
        return left < min(self.certificate_notice, lifetime / (2 if lifetime >= 60 * _DAY else 20))

    def is_token_due(self, left: float, lifetime: float) -> bool:
        """Return the same for a token. Another program may replace a short-lived one in time."""
        return left < min(self.token_notice, lifetime / (2 if lifetime >= 30 * _DAY else 10))


DEFAULT_LIMITS: Final = Limits()
