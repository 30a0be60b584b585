"""The CA that ``setup`` creates for the sidecars of one cluster, and a host's certificate from it.

Each host has the CA's key, and issues its own certificate. So TLS depends on no other service, and in
particular not on the Vault that the sidecars monitor.
"""

import secrets
from collections.abc import Collection
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final, NamedTuple, Self

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from raft_exporter.cli.host_setup.ca_domains import constraints_for, general_name, is_permitted
from raft_exporter.cli.host_setup.files import Content
from raft_exporter.config.secret_dir import CA_FILE, CERT_FILE, KEY_FILE
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.units import Unit

AUTHORITY_FILE: Final = "ca.key"
"""The CA's key, followed by its certificate. Only root can read it."""
_LIFETIME: Final = timedelta(days=3653)
_CLOCK_SKEW: Final = timedelta(days=1)
_LOOPBACK: Final = ("localhost", "127.0.0.1", "::1")
_ONLY_SERVERS: Final = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
_UNREADABLE: Final = (ValueError, TypeError, UnsupportedAlgorithm, x509.InvalidVersion)


def own_folder(unit: Unit) -> Path:
    """Return the folder for the CA and the certificate that ``setup`` creates for a sidecar."""
    return unit.config.parent / unit.instance / "own-tls"


class Authority(NamedTuple):
    """A CA with its key."""

    key: ec.EllipticCurvePrivateKey
    certificate: x509.Certificate

    @classmethod
    def create(cls, hosts: Collection[str]) -> Self:
        """Return a new CA for server certificates: of IP addresses, localhost and the domains of ``hosts``.

        Its name is unique, so a client can trust those of several clusters.
        """
        key, now = _new_key(), datetime.now(UTC)
        name = _name(f"raft-exporter limited CA {secrets.token_hex(4)}")
        builder = (
            _builder(name, name, key, now - _CLOCK_SKEW, now + _LIFETIME)
            .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
            .add_extension(_usage(is_ca=True), critical=True)
            .add_extension(_ONLY_SERVERS, critical=False)
            .add_extension(constraints_for(hosts), critical=True)
        )
        return cls(key, builder.sign(key, hashes.SHA256()))

    @classmethod
    def parse(cls, content: Content) -> Self:
        """Return the CA in a text that :attr:`text` has produced. SetupError if it is damaged."""
        with suppress(*_UNREADABLE):
            return cls(*_pair(content.text.encode(), content.text.encode()))
        raise SetupError(
            f"{content.origin}: the sidecars' CA is damaged: use --replace ca, with the join file of another "
            "host"
        )

    @property
    def text(self) -> str:
        """The key and the certificate as PEM. This is a secret."""
        return _key_text(self.key) + _certificate_text(self.certificate)

    def why_not_for(self, hosts: Collection[str]) -> str:
        """Return which of these hosts the CA can't sign for, and what to do. Empty if it can sign for all."""
        try:
            constraints = self.certificate.extensions.get_extension_for_class(x509.NameConstraints).value
        except x509.ExtensionNotFound:
            return ""
        outside = ", ".join(host for host in hosts if not is_permitted(host, constraints))
        return outside and (
            f"the sidecars' CA can't sign for {outside}, because it is limited to the domains of the members "
            "that it was created for. Replace the CA: on a host with a sidecar, start with raft-exporter "
            "setup --replace ca (docs/security.md#replace-the-ca-or-the-password)"
        )

    def files(self, folder: Path, hosts: Collection[str]) -> dict[str, str]:
        """Return the text that each file in the folder should have, in the order in which to write them.

        The present certificate stays if it is from this CA, and for these ``hosts``. SetupError if the CA
        can't sign for one of them.
        """
        if reason := self.why_not_for(hosts):
            raise SetupError(reason)
        names = _names(hosts)
        pair = self._present(folder, names) or self._issue(names)
        texts = self._texts(*pair)
        return {CA_FILE: texts[CA_FILE], AUTHORITY_FILE: self.text} | texts

    def issued(self, hosts: Collection[str]) -> dict[str, str]:
        """Return the files of a new certificate for these ``hosts``, without the CA's key."""
        return self._texts(*self._issue(_names(hosts)))

    def _texts(self, key: ec.EllipticCurvePrivateKey, certificate: x509.Certificate) -> dict[str, str]:
        return {
            CA_FILE: _certificate_text(self.certificate),
            KEY_FILE: _key_text(key),
            CERT_FILE: _certificate_text(certificate),
        }

    def _present(self, folder: Path, names: x509.SubjectAlternativeName) -> _Pair | None:
        with suppress(OSError, InvalidSignature, x509.ExtensionNotFound, *_UNREADABLE):
            key, certificate = _pair((folder / KEY_FILE).read_bytes(), (folder / CERT_FILE).read_bytes())
            certificate.verify_directly_issued_by(self.certificate)
            if certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value == names:
                return key, certificate
        return None

    def _issue(self, names: x509.SubjectAlternativeName) -> _Pair:
        """Return a new key and its certificate. It has the CA's dates, so this host's clock has no effect."""
        key, ca = _new_key(), self.certificate
        builder = (
            _builder(ca.subject, _name("raft-exporter"), key, ca.not_valid_before_utc, ca.not_valid_after_utc)
            .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
            .add_extension(_usage(is_ca=False), critical=True)
            .add_extension(_ONLY_SERVERS, critical=False)
            .add_extension(
                x509.AuthorityKeyIdentifier.from_issuer_public_key(self.key.public_key()), critical=False
            )
            .add_extension(names, critical=False)
        )
        return key, builder.sign(self.key, hashes.SHA256())


type _Pair = tuple[ec.EllipticCurvePrivateKey, x509.Certificate]


def _pair(key_pem: bytes, certificate_pem: bytes) -> _Pair:
    key = serialization.load_pem_private_key(key_pem, password=None)
    certificate = x509.load_pem_x509_certificate(certificate_pem)
    if not isinstance(key, ec.EllipticCurvePrivateKey) or key.public_key() != certificate.public_key():
        raise ValueError("expected the key of the certificate")
    return key, certificate


def _names(hosts: Collection[str]) -> x509.SubjectAlternativeName:
    return x509.SubjectAlternativeName(map(general_name, dict.fromkeys((*sorted(hosts), *_LOOPBACK))))


def _new_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


def _builder(
    issuer: x509.Name, subject: x509.Name, key: ec.EllipticCurvePrivateKey, start: datetime, end: datetime
) -> x509.CertificateBuilder:
    builder = x509.CertificateBuilder(
        issuer, subject, key.public_key(), x509.random_serial_number(), start, end
    )
    return builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)


def _usage(*, is_ca: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=not is_ca,
        key_cert_sign=is_ca,
        crl_sign=is_ca,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )


def _name(text: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, text)])


def _key_text(key: ec.EllipticCurvePrivateKey) -> str:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    ).decode()


def _certificate_text(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(serialization.Encoding.PEM).decode()
