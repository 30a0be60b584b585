"""When the sidecar's own certificates expire."""

import asyncio
import ssl
from datetime import UTC, datetime
from pathlib import Path

import certifi
import pytest
import trustme
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.server_tls import ServedChain
from raft_exporter.sources.certificate_files import CertificateFiles, certificates_in, names_in, read
from tests.waiting import until

CA = trustme.CA()
SOON, LATE = datetime(2031, 5, 4, 3, 2, 1, tzinfo=UTC), datetime(2061, 5, 4, tzinfo=UTC)
START = datetime(1999, 1, 1, tzinfo=UTC)


def pem(end):
    return CA.issue_cert("a.example", not_before=START, not_after=end).cert_chain_pems[0].bytes()


def written(tmp_path, content):
    (tmp_path / "file.pem").write_bytes(content)
    return str(tmp_path / "file.pem")


@pytest.mark.parametrize("end", [SOON, LATE], ids=["two digits", "four digits"])
@pytest.mark.parametrize(
    "saved",
    [bytes, lambda text: b"\xef\xbb\xbf" + text.replace(b"\n", b"\r\n"), CA.private_key_pem.bytes().__add__],
    ids=["plain", "BOM and CRLF", "after a key"],
)
def test_the_validity_is_that_of_the_file(end, saved, tmp_path):
    found = read("tls.cert_file", written(tmp_path, saved(pem(end)))).certificate
    assert (found.unix_start, found.unix_end) == (START.timestamp(), end.timestamp())


@pytest.mark.parametrize(("key", "end"), [("tls.cert_file", SOON), ("tls.ca_file", LATE)])
def test_a_chain_expires_with_its_first_certificate_and_cas_with_the_last(key, end, tmp_path):
    assert read(key, written(tmp_path, pem(LATE) + pem(SOON))).certificate.unix_end == end.timestamp()


@pytest.mark.parametrize("body", [None, b"", b"AAAA", b"MIIB", b"MAA=", b"A"])
def test_a_missing_or_damaged_file_has_no_expiry(body, tmp_path):
    path = written(tmp_path, b"-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----" % (body or b""))
    assert read("tls.cert_file", f"{path}.missing" if body is None else path) is None


def test_a_ca_has_its_name(tmp_path):
    authority = x509.load_pem_x509_certificate(CA.cert_pem.bytes())
    key = serialization.load_pem_private_key(CA.private_key_pem.bytes(), None)
    name = x509.Name.from_rfc4514_string("CN=Büro\\0ACA,O=Example")
    builder = x509.CertificateBuilder(name, name, authority.public_key(), 1, START, SOON)
    path = written(tmp_path, builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
    assert read("tls.ca_file", path).certificate.name == "Büro\\nCA"


def changed(certificate, old, new):
    der = ssl.PEM_cert_to_DER_cert(certificate.decode())
    assert old in der
    return ssl.DER_cert_to_PEM_cert(der.replace(old, new, 1)).encode()


@pytest.mark.parametrize("serial", [b"\x00", b"\xff"], ids=["zero", "negative"])
def test_a_ca_may_have_a_serial_number_that_is_not_positive(serial):
    key = serialization.load_pem_private_key(CA.private_key_pem.bytes(), None)
    name = x509.Name.from_rfc4514_string("CN=Old")
    signed = x509.CertificateBuilder(name, name, key.public_key(), 77, START, SOON).sign(key, hashes.SHA256())
    old = changed(signed.public_bytes(serialization.Encoding.PEM), b"\x02\x01\x4d", b"\x02\x01" + serial)
    assert [each.name for each in certificates_in(b"# B\xfcro\n" + old + old)] == ["Old", "Old"]


def test_the_bundle_of_the_public_cas_is_read_whole():
    bundle = Path(certifi.where()).read_bytes()
    assert len(certificates_in(bundle)) == bundle.count(b"BEGIN CERTIFICATE")


def test_the_names_are_those_of_the_first_certificate_in_their_order():
    first = CA.issue_cert("10.0.0.1", "b.example", "a@example.com", "::1").cert_chain_pems[0].bytes()
    assert names_in(changed(first, b"b.ex", b"B.ex") + pem(SOON)) == ["10.0.0.1", "b.example", "::1"]
    assert names_in(CA.cert_pem.bytes()) == []


def test_names_that_are_unreadable_are_an_error_and_not_an_empty_list():
    """Otherwise, ``setup`` would accept the certificate of a server for a sidecar."""
    with pytest.raises(ValueError, match="expected valid certificates"):
        names_in(changed(pem(SOON), b"\x82\x09a.example", b"\x82\x0aa.example"))


async def test_the_served_certificate_counts_and_not_its_file(tmp_path):
    path = written(tmp_path, pem(LATE))  # a renewal that the sidecar could not load
    files = CertificateFiles(dict, lambda: ServedChain(path, pem(SOON)))
    task = asyncio.create_task(files.run())
    await until(lambda: files.files)
    task.cancel()
    (file,) = files.files
    assert (file.key, file.path, file.certificate.unix_end) == ("web.config_file", path, SOON.timestamp())


async def test_a_renewed_file_is_read_again(tmp_path, monkeypatch):
    path, seen = written(tmp_path, pem(SOON)), []
    files = CertificateFiles(lambda: {"a": TlsConfig(ca_file=path, cert_file=path, verify=False), "b": None})

    async def renew(_):
        seen.append([(file.key, file.certificate.unix_end) for file in files.files])
        await asyncio.to_thread(Path(path).write_bytes, pem(LATE) * 2)
        if len(seen) == 2:
            raise TimeoutError

    monkeypatch.setattr(asyncio, "sleep", renew)
    with pytest.raises(TimeoutError):
        await files.run()
    assert seen == [[("a.cert_file", end.timestamp())] for end in (SOON, LATE)]
