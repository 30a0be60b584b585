"""Reads from certificate files when they expire, and which names they are valid for.

The health checks use this to warn before the sidecar's own certificates and CAs expire. That includes
each CA in the chains of the sidecar and of its node.
"""

import asyncio
import math
import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

lazy from cryptography import x509  # it needs 9 MB, which a sidecar without TLS saves
lazy from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm

from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.server_tls import ServedChain
from raft_exporter.health.inputs.certificates import SERVED_KEY, Certificate, CertificateFile, Purpose
from raft_exporter.runtime.text import one_line
from raft_exporter.runtime.watched_files import state_of

_INTERVAL: Final = 5.0
"""Seconds between two checks whether the files have changed."""
_MAX_BYTES: Final = 4 << 20
_MAX_NAME: Final = 64
_RSA_PSS: Final = "1.2.840.113549.1.1.10"


class CertificateFiles:
    """Keeps ``files`` up to date with the certificates that the sidecar's TLS settings name.

    ``settings`` returns those settings by their configuration key, such as ``probe.tls``. ``served`` returns
    the certificate of the sidecar's own port. That one is not read from its file, because the sidecar keeps
    serving the old certificate if a new one can't be used. ``verified`` returns the chains that the node has
    shown as PEM, by the key of the settings that have verified them.
    """

    def __init__(
        self,
        settings: Callable[[], Mapping[str, TlsConfig | None]],
        served: Callable[[], ServedChain | None] = lambda: None,
        verified: Callable[[], Mapping[str, bytes]] = dict,
    ) -> None:
        self.files: tuple[CertificateFile, ...] = ()
        self._settings = settings
        self._served = served
        self._verified = verified
        self._state: object = None

    async def run(self) -> None:
        """Read the files whenever they change."""
        while True:
            paths, served = dict(_paths(self._settings())), self._served()
            chains = [(key, pem) for key, pem in self._verified().items() if pem]
            if paths or served or chains:
                await asyncio.to_thread(self._read, paths, served, chains)
            else:
                self.files, self._state = (), None
            await asyncio.sleep(_INTERVAL)

    def _read(
        self, paths: Mapping[str, str], served: ServedChain | None, chains: Sequence[tuple[str, bytes]]
    ) -> None:
        state = paths, state_of(paths.values()), served, chains
        if state == self._state:
            return
        self._state = state
        own = _limiting(SERVED_KEY, served.path, served.pem) if served else None
        files = list(filter(None, [own, *(read(key, path) for key, path in paths.items())]))
        for section, chain in (*chains, *_own_chains(paths, served)):
            key = f"{section}.ca_file"
            for found in authorities_of(chain, key, paths.get(key, "")):
                if not any((each.key, each.certificate) == (key, found.certificate) for each in files):
                    files.append(found)
        self.files = tuple(files)


def _own_chains(paths: Mapping[str, str], served: ServedChain | None) -> Iterator[tuple[str, bytes]]:
    """Yield each chain that the sidecar shows, with the key of the settings whose CAs can complete it."""
    if served:
        yield "reports.tls", served.pem
    for key, path in paths.items():
        if Purpose.of(key) is Purpose.CLIENT:
            yield key.removesuffix(".cert_file"), _content(path)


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
    return _limiting(key, path, _content(path))


def authorities_of(chain: bytes, key: str, path: str) -> list[CertificateFile]:
    """Return the CAs on which the first certificate of ``chain`` relies, up to one in the CA file ``path``.

    The file alone does not show them: it can lack an intermediate CA, or have one that is no longer used. As
    in TLS, an issuer in the file comes first. If it has several versions, the one that expires last counts.
    """
    trusted: list[x509.Certificate] = []
    with suppress(ValueError), _parsed(_content(path)) as certificates:
        trusted = certificates
    found = []
    with suppress(ValueError), _parsed(chain) as certificates:
        certificate, *shown = certificates
        while certificate not in trusted:
            issuers = _issuers(certificate, trusted) or _issuers(certificate, shown)
            if not issuers:
                break
            certificate = max(issuers, key=lambda each: each.not_valid_after_utc)
            shown = [each for each in shown if each not in issuers]
            place = path if certificate in trusted else ""
            found.append(CertificateFile(key, place, _validity(certificate), in_chain=True))
    return found


def _issuers(certificate: x509.Certificate, candidates: Sequence[x509.Certificate]) -> list[x509.Certificate]:
    found = []
    for each in candidates:
        with suppress(ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm):
            certificate.verify_directly_issued_by(each)
            found.append(each)
    return found


def _content(path: str) -> bytes:
    with suppress(OSError, ValueError), Path(path).open("rb") as file:
        return file.read(_MAX_BYTES)
    return b""


def _limiting(key: str, path: str, pem: bytes) -> CertificateFile | None:
    with suppress(ValueError):
        choose = max if Purpose.of(key) is Purpose.CA else min
        limiting = choose(certificates_in(pem), key=lambda each: each.unix_end)
        if Purpose.of(key) is Purpose.SERVED:
            with suppress(ValueError):  # a certificate with unreadable names still expires
                return CertificateFile(key, path, limiting, tuple(names_in(pem)))
        return CertificateFile(key, path, limiting)
    return None


def chain_end(pem: str) -> float:
    """Return the earliest Unix time at which a certificate of a chain expires.

    Return infinity if the chain is damaged.
    """
    with suppress(ValueError):
        return min(certificate.unix_end for certificate in certificates_in(pem.encode()))
    return math.inf


def certificates_in(pem: bytes) -> list[Certificate]:
    """Return the certificates in PEM data. ValueError if it has none, or if one is damaged."""
    with _parsed(pem) as certificates:
        return [_validity(each) for each in certificates]


def _validity(certificate: x509.Certificate) -> Certificate:
    return Certificate(
        certificate.not_valid_before_utc.timestamp(),
        certificate.not_valid_after_utc.timestamp(),
        name=_common_name(certificate.subject),
    )


def names_in(pem: bytes) -> list[str]:
    """Return the DNS names and IP addresses of the first certificate in PEM data.

    In a chain, only those names count. ValueError if a certificate is damaged.
    """
    with _parsed(pem) as (first, *_):
        return [
            str(name.value).lower()
            for extension in first.extensions
            if isinstance(extension.value, x509.SubjectAlternativeName)
            for name in extension.value
            if isinstance(name, x509.DNSName | x509.IPAddress)
        ]


def has_negative_serial(pem: bytes) -> bool:
    """Return whether a certificate in PEM data has a negative serial number. False if one is damaged."""
    with suppress(ValueError), _parsed(pem) as certificates:
        return any(each.serial_number < 0 for each in certificates)
    return False


def has_rsa_pss_key(pem: bytes) -> bool:
    """Return whether a certificate in PEM data has a key of the type RSA-PSS. False if one is damaged."""
    with suppress(ValueError), _parsed(pem) as certificates:
        return any(each.public_key_algorithm_oid.dotted_string == _RSA_PSS for each in certificates)
    return False


def is_same_certificate(pem: bytes, other: bytes) -> bool:
    """Return whether two chains begin with the same certificate. False if one is damaged."""
    with suppress(ValueError), _parsed(pem) as one, _parsed(other) as two:
        return one[0] == two[0]
    return False


def _common_name(subject: x509.Name) -> str:
    names = (str(each.value) for each in subject if each.rfc4514_attribute_name == "CN")
    return one_line(next(names, ""))[:_MAX_NAME]


@contextmanager
def _parsed(pem: bytes) -> Iterator[list[x509.Certificate]]:
    """Yield the certificates in PEM data. Each error of the library becomes a ValueError.

    The library parses a field only when it is used, so use the certificates inside the ``with`` block.
    """
    # The library warns of faults that TLS accepts. For example, some public CAs have the serial number 0.
    with warnings.catch_warnings(action="ignore"):
        try:
            yield x509.load_pem_x509_certificates(pem)
        except Exception as error:  # its errors have no common base class
            raise ValueError("expected valid certificates as PEM") from error
