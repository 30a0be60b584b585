"""The fixed list of phrases that ``doctor`` and ``bundle`` look for in a server log."""

from typing import Final

PHRASES: Final = (
    # hashicorp/raft and BoltDB: the data is replaced or damaged.
    "clearing log suffix",
    "invalid database",
    "checksum error",
    # The operating system refuses a write, or lacks a resource.
    "no space left on device",
    "disk quota exceeded",
    "read-only file system",
    "input/output error",
    "file too large",
    "too many open files",
    "cannot allocate memory",
    "out of memory",
    "operation not permitted",
    "permission denied",
    # The server can't open its port.
    "address already in use",
    "cannot assign requested address",
    # Go's TLS library rejects a certificate.
    "certificate has expired or is not yet valid",
    "certificate signed by unknown authority",
    "bad certificate",
    # The network fails on this host.
    "no such host",
    "network is unreachable",
    # Vault and OpenBao block each request that they can't audit.
    "failed to audit",
)
"""The phrases, the most telling first.

The list leaves out what each server logs when another one fails, such as "connection refused", "no route to
host" and "i/o timeout". Those would point to the wrong host.
"""
