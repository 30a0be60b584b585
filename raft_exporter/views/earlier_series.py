"""Series that exist only because earlier releases had them."""

from __future__ import annotations

from typing import Final

_UNUSED_REASONS: Final = {
    "http": "address failed_logins handshake header malformed not_local shed unread",
    "report": "url",
    "telemetry": "dropped_by_kernel not_text",
}
NEVER_REJECTED: Final = {
    (source, reason): 0 for source, text in _UNUSED_REASONS.items() for reason in text.split()
}
"""The series of ``raft_exporter_rejected_total`` for reasons that only earlier releases count.

They are still exported, always with the value 0.
"""
