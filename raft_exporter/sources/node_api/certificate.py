"""Reads when the certificate of the node's API expires.

The connections of the polls stay open, so they keep a certificate that the server has replaced. A handshake
without a request shows the present one, and adds nothing to the audit log.
"""

from __future__ import annotations

import asyncio
import ssl
from typing import Final
from urllib.parse import urlsplit

from raft_exporter.sources.tls import validity

INTERVAL: Final = 30.0
"""Seconds between two handshakes."""
_PATIENCE: Final = 5.0


async def read_certificate_end(url: str, context: ssl.SSLContext, server_name: str | None) -> float | None:
    """Return the Unix time at which the certificate at a URL expires. None if that can't be verified."""
    parts = urlsplit(url)
    try:
        async with asyncio.timeout(_PATIENCE):
            _, writer = await asyncio.open_connection(
                parts.hostname, parts.port or 443, ssl=context, server_hostname=server_name
            )
    except OSError:
        return None
    found = validity(writer.get_extra_info("ssl_object"))
    writer.close()
    return None if found is None else found.end
