"""The sidecars' CA as version 0.11.0 has created it, and certificates that a CA must not make valid."""

from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID

from raft_exporter.cli.host_setup.own_ca import Authority

SERVER = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
OF_A_CA = (
    x509.BasicConstraints(ca=True, path_length=0),
    x509.KeyUsage(*[False] * 5, key_cert_sign=True, crl_sign=True, encipher_only=False, decipher_only=False),
)


def signed(issuer, *extensions, name="test"):
    """Return a new key with its certificate. Without an ``issuer``, it is self-signed."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    subject = x509.Name.from_rfc4514_string(f"CN={name}")
    signer, by = (issuer.key, issuer.certificate.subject) if issuer else (key, subject)
    dates = now - timedelta(days=1), now + timedelta(days=300)
    builder = x509.CertificateBuilder(by, subject, key.public_key(), x509.random_serial_number(), *dates)
    identifiers = (
        x509.SubjectKeyIdentifier.from_public_key(key.public_key()),
        x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()),
    )
    for each in (*identifiers, *extensions):
        builder = builder.add_extension(each, critical=each in OF_A_CA)
    return Authority(key, builder.sign(signer, hashes.SHA256()))


def unlimited_authority():
    return signed(None, *OF_A_CA, name="raft-exporter CA 0a1b2c3d")
