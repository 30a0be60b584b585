"""The certificate authority of a secured cluster, and the files that it issues."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

import trustme
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from msgspec import Struct


class TlsFiles(Struct, frozen=True):
    """The paths of one identity. Consul, Nomad and the sidecar use these names in their settings."""

    ca_file: str
    cert_file: str
    key_file: str


def write_tls_dir(folder: Path, authority: trustme.CA, *names: str, **options: object) -> Path:
    """Write the three files for ``setup --tls-dir``. ``options`` go to trustme, such as ``not_after``."""
    issued = authority.issue_cert(*names, **options)
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "tls.crt").write_bytes(b"".join(each.bytes() for each in issued.cert_chain_pems))
    issued.private_key_pem.write_to_path(folder / "tls.key")
    authority.cert_pem.write_to_path(folder / "ca.crt")
    return folder


def authority_for(
    days: float, name: str, issuer: trustme.CA, same_key: trustme.CA | None = None
) -> trustme.CA:
    """Return an intermediate CA that expires in ``days``. With ``same_key``, it renews that CA."""
    key_pem = (same_key or trustme.CA()).private_key_pem.bytes()
    key, issuer_key = (
        serialization.load_pem_private_key(pem, None) for pem in (key_pem, issuer.private_key_pem.bytes())
    )
    now = datetime.now(UTC)
    certificate = (
        x509.CertificateBuilder()
        .issuer_name(x509.load_pem_x509_certificate(issuer.cert_pem.bytes()).subject)
        .subject_name(x509.Name.from_rfc4514_string(f"CN={name}"))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(days=1800))
        .not_valid_after(now + timedelta(days=days))
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .sign(issuer_key, hashes.SHA256())
    )
    authority = trustme.CA.from_pem(certificate.public_bytes(serialization.Encoding.PEM), key_pem)
    authority.parent_cert = issuer
    return authority


class Certificates:
    """Writes the trusted authorities, a client certificate, and the certificates of servers to ``home``."""

    def __init__(self, home: Path) -> None:
        self._home = home
        self._authorities: list[trustme.CA] = []
        self._names: dict[str, tuple[str, ...]] = {"client": ("client.example",)}
        self.add_authority()
        self.client = self._write("client")

    def issue(self, host: str, name: str) -> TlsFiles:
        """Write the certificate of a server. It is also valid for the loopback address."""
        self._names[host] = (name, host, "127.0.0.1")
        return self._write(host)

    def issue_without_loopback(self, host: str, name: str) -> None:
        """Replace the certificate of a server with one that lacks the loopback address."""
        self._names[host] = (name, host)
        self._write(host)

    def add_authority(self) -> None:
        """Trust one more authority. It issues all further certificates."""
        self._authorities.append(trustme.CA())
        self._write_authorities()

    def renew(self) -> None:
        """Replace all certificates and keys."""
        for owner in self._names:
            self._write(owner)

    def expire(self, host: str, left: timedelta = timedelta(minutes=-1)) -> None:
        """Replace the certificate of a server with one that has so much time left."""
        self._write(host, not_after=datetime.now(UTC) + left)

    def issue_untrusted(self, host: str) -> None:
        """Replace the certificate of a server with one of an unknown authority."""
        self._authorities.append(trustme.CA())
        self._write(host)
        self._authorities.pop()

    def drop_old_authorities(self) -> None:
        """Trust only the newest authority."""
        del self._authorities[:-1]
        self._write_authorities()

    def _write_authorities(self) -> None:
        self._replace("ca.pem", b"".join(each.cert_pem.bytes() for each in self._authorities))

    def _write(self, owner: str, not_after: datetime | None = None) -> TlsFiles:
        issued = self._authorities[-1].issue_cert(*self._names[owner], not_after=not_after)
        return TlsFiles(
            ca_file=str(self._home / "ca.pem"),
            cert_file=self._replace(f"{owner}.pem", issued.cert_chain_pems[0].bytes()),
            key_file=self._replace(f"{owner}.key", issued.private_key_pem.bytes()),
        )

    def _replace(self, name: str, content: bytes) -> str:
        """Replace a file in one step, because running programs read it."""
        new = self._home / f"{name}.new"
        new.touch(mode=0o600)
        new.write_bytes(content)
        return str(new.replace(self._home / name))
