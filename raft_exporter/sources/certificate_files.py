"""Reads from certificate files when they expire, and which names they are valid for.

The health checks use this to warn before the sidecar's own certificates and CAs expire.
"""

from __future__ import annotations

import asyncio
import base64
import ipaddress
import math
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.server_tls import ServedChain
from raft_exporter.health.inputs.certificates import SERVED_KEY, Certificate, CertificateFile, Purpose
from raft_exporter.runtime.text import one_line
from raft_exporter.runtime.watched_files import state_of

_INTERVAL: Final = 5.0
"""Seconds between two checks whether the files have changed."""
_MAX_BYTES: Final = 4 << 20
_PEM: Final = re.compile(rb"-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE-----")
_VERSION, _EXTENSIONS, _UTC_TIME, _DNS_NAME, _IP_ADDRESS = 0xA0, 0xA3, 0x17, 0x82, 0x87
"""The tags that identify these parts of a certificate in its DER encoding."""
_ALTERNATIVE_NAMES: Final = bytes((0x55, 0x1D, 0x11))
"""The DER encoding of the id of the extension subjectAltName (2.5.29.17)."""
_COMMON_NAME: Final = bytes((0x55, 0x04, 0x03))
"""The DER encoding of the id of the attribute commonName (2.5.4.3)."""
_BMP_STRING: Final = 0x1E
_MAX_NAME: Final = 64


class CertificateFiles:
    """Keeps ``files`` up to date with the certificates that the sidecar's TLS settings name.

    ``settings`` returns those settings by their configuration key, such as ``probe.tls``. ``served`` returns
    the certificate of the sidecar's own port. That one is not read from its file, because the sidecar keeps
    serving the old certificate if a new one can't be used.
    """

    def __init__(
        self,
        settings: Callable[[], Mapping[str, TlsConfig | None]],
        served: Callable[[], ServedChain | None] = lambda: None,
    ) -> None:
        self.files: tuple[CertificateFile, ...] = ()
        self._settings = settings
        self._served = served
        self._state: object = None

    async def run(self) -> None:
        """Read the files whenever they change."""
        while True:
            paths, served = dict(_paths(self._settings())), self._served()
            if paths or served:
                await asyncio.to_thread(self._read, paths, served)
            else:
                self.files, self._state = (), None
            await asyncio.sleep(_INTERVAL)

    def _read(self, paths: Mapping[str, str], served: ServedChain | None) -> None:
        state = paths, state_of(paths.values()), served
        if state != self._state:
            self._state = state
            own = _limiting(SERVED_KEY, served.path, served.pem) if served else None
            self.files = tuple(filter(None, [own, *(read(key, path) for key, path in paths.items())]))


def _paths(settings: Mapping[str, TlsConfig | None]) -> Iterator[tuple[str, str]]:
    for key, tls in settings.items():
        if tls and tls.cert_file:
            yield f"{key}.cert_file", tls.cert_file
        if tls and tls.ca_file and tls.verify:
            yield f"{key}.ca_file", tls.ca_file


def read(key: str, path: str) -> CertificateFile | None:
    """Read a file of certificates, and return the one whose expiry makes the file unusable.

    In a client's chain, that is the first one to expire, because each must be valid. In a file of CAs, it is
    the last one, because one is enough, as during a rotation. Return None if the file has no readable
    certificate: the connection that uses the file then reports the error.
    """
    with suppress(OSError, ValueError), Path(path).open("rb") as file:
        return _limiting(key, path, file.read(_MAX_BYTES))
    return None


def _limiting(key: str, path: str, pem: bytes) -> CertificateFile | None:
    with suppress(ValueError, IndexError):
        choose = max if Purpose.of(key) is Purpose.CA else min
        limiting = choose(certificates_in(pem), key=lambda each: each.unix_end)
        names = names_in(first_certificate(pem)) if Purpose.of(key) is Purpose.SERVED else ()
        return CertificateFile(key, path, limiting, tuple(names))
    return None


def first_certificate(pem: bytes) -> bytes:
    """Return the first certificate in PEM data as DER. In a chain, that is the one whose names count.

    ValueError if there is none, or if its encoding is damaged.
    """
    text, *_ = _PEM.findall(pem)
    return base64.b64decode(text)


def chain_end(pem: str) -> float:
    """Return the earliest Unix time at which a certificate of a chain expires.

    Return infinity if the chain is damaged.
    """
    with suppress(ValueError, IndexError):
        return min(certificate.unix_end for certificate in certificates_in(pem.encode()))
    return math.inf


def certificates_in(pem: bytes) -> list[Certificate]:
    """Return the certificates in PEM data. ValueError or IndexError if one is damaged."""
    return [_validity(base64.b64decode(text)) for text in _PEM.findall(pem)]


def names_in(der: bytes) -> list[str]:
    """Return the DNS names and IP addresses of a certificate (RFC 5280, 4.2.1.6). Empty if it is damaged."""
    with suppress(ValueError, LookupError):
        for _, extension in _content(dict(_signed_part(der))[_EXTENSIONS]):
            (_, kind), *_, (_, value) = _elements(extension)
            if kind == _ALTERNATIVE_NAMES:
                return [
                    name.decode().lower() if tag == _DNS_NAME else str(ipaddress.ip_address(name))
                    for tag, name in _content(value)
                    if tag in {_DNS_NAME, _IP_ADDRESS}
                ]
    return []


def _content(der: bytes) -> list[tuple[int, bytes]]:
    """Return the elements inside a DER sequence."""
    return _elements(_elements(der)[0][1])


def _signed_part(der: bytes) -> list[tuple[int, bytes]]:
    return _elements(_content(der)[0][1])


def _validity(der: bytes) -> Certificate:
    """Return the validity of a certificate (RFC 5280, 4.1). The module ``ssl`` can't read it from a file."""
    _serial, _algorithm, _issuer, validity, subject, *_ = (
        value for tag, value in _signed_part(der) if tag != _VERSION
    )
    start, end = (_unix_time(*element) for element in _elements(validity))
    return Certificate(start, end, name=_common_name(subject))


def _common_name(subject: bytes) -> str:
    for _, attributes in _elements(subject):
        (_, kind), (tag, value) = _content(attributes)
        if kind == _COMMON_NAME:
            text = value.decode("utf-16-be" if tag == _BMP_STRING else "utf-8", errors="replace")
            return one_line(text)[:_MAX_NAME]
    return ""


def _elements(der: bytes) -> list[tuple[int, bytes]]:
    """Split DER data into its elements, and return the tag and the content of each."""
    found, at = [], 0
    while at < len(der):
        tag, length, start = der[at], der[at + 1], at + 2
        if length & 0x80:  # the other bits are the number of bytes in the length
            start += length & 0x7F
            length = int.from_bytes(der[at + 2 : start])
        found.append((tag, der[start : start + length]))
        at = start + length
    return found


def _unix_time(tag: int, value: bytes) -> float:
    text = value.decode()
    century = ("19" if text >= "50" else "20") if tag == _UTC_TIME else ""
    return datetime.strptime(century + text, "%Y%m%d%H%M%SZ").replace(tzinfo=UTC).timestamp()
