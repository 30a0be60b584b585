"""Finds the CA certificates that this system trusts."""

import os
import ssl
from collections.abc import MutableMapping, Sequence
from pathlib import Path
from typing import Final

_BUNDLES: Final = (
    "/etc/ssl/certs/ca-certificates.crt",  # Debian, Ubuntu, Arch
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  # RHEL, Fedora, Amazon Linux
    "/etc/ssl/ca-bundle.pem",  # SUSE
    "/etc/ssl/cert.pem",
)
_DIRECTORY: Final = "/etc/ssl/certs"


def system_cas() -> str | None:
    """Return the file of CAs that OpenSSL uses, or None.

    Pass it to the library requests, which otherwise uses its own list of CAs.
    """
    return ssl.get_default_verify_paths().cafile


def trust_system_cas(
    environment: MutableMapping[str, str] = os.environ, bundles: Sequence[str] = _BUNDLES
) -> None:
    """Point OpenSSL to the CAs of this system, unless its variables name others.

    The release archive has its own OpenSSL, which would otherwise look for CAs in a directory of the build
    machine. Call this before the first TLS context is created: aiohttp creates one when it is imported.
    """
    bundle = next((each for each in bundles if Path(each).is_file()), bundles[0])
    for name, default in (("SSL_CERT_FILE", bundle), ("SSL_CERT_DIR", _DIRECTORY)):
        environment[name] = environment.get(name) or default
