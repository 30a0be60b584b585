"""What a client that trusts the sidecars' CA accepts from somebody who has its key."""

import ssl
from contextlib import suppress

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509.oid import ExtendedKeyUsageOID

from raft_exporter.cli.host_setup.ca_domains import general_name
from raft_exporter.cli.host_setup.own_ca import Authority
from raft_exporter.sources import certificate_files
from raft_exporter.views.diagnostics import checkup
from raft_exporter.views.unlimited_ca import SIDECARS_CA
from tests.cli.host_setup.authorities import OF_A_CA, SERVER, signed, unlimited_authority
from tests.views.states import around, table


def pem(authority):
    return authority.certificate.public_bytes(Encoding.PEM).decode()


def is_accepted(authority, chain, tmp_path, *, as_client=False):
    """Return whether OpenSSL accepts a key with its chain in a handshake, whatever name was asked for."""
    (tmp_path / "chain").write_text(chain)
    server, client = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    client.check_hostname, client.verify_mode = False, ssl.CERT_NONE
    for each in (server, client):
        each.load_cert_chain(tmp_path / "chain")
    verifier = server if as_client else client
    verifier.load_verify_locations(cadata=pem(authority))
    verifier.verify_mode = ssl.CERT_REQUIRED
    one, two = ssl.MemoryBIO(), ssl.MemoryBIO()
    try:
        for end in (client.wrap_bio(one, two), server.wrap_bio(two, one, server_side=True)) * 3:
            with suppress(ssl.SSLWantReadError):
                end.do_handshake()
    except ssl.SSLCertVerificationError:
        return False
    return True


def for_host(host):
    return x509.SubjectAlternativeName([general_name(host)])


@pytest.mark.parametrize(
    ("members", "accepted", "refused"),
    [
        ("10.0.0.1", "10.9.9.9 2001:db8::1 localhost", "login.example.test n1"),
        ("N1.Corp.Example.", "n1.corp.example N4.CORP.example a.b.corp.example", "example xcorp.example"),
        ("n1.a.example n2.b.example", "n3.a.example n3.b.example", "n3.c.example"),
        ("n1 app", "n1 app", "n2 login.app a.n1"),
        ("vault.com n1.internal", "vault.com n1.internal", "login.com n2.internal"),
        ("vault.co.uk n1.corp.com.au", "vault.co.uk n2.corp.com.au", "bank.co.uk bank.com.au"),
        ("vault n2.vault", "vault n2.vault", "n3"),
        ("n1.bücher.example vault_1", "n2.xn--bcher-kva.example vault_1", "bucher.example"),
    ],
)
def test_the_ca_signs_only_for_addresses_and_the_domains_of_its_members(members, accepted, refused, tmp_path):
    authority = Authority.create(members.split())
    for host in f"{accepted} {refused}".split():
        by_client = is_accepted(authority, signed(authority, SERVER, for_host(host)).text, tmp_path)
        by_setup = not authority.why_not_for([host])
        assert by_client == by_setup == (host in accepted.split()), host


@pytest.mark.parametrize(
    "name", [x509.RFC822Name("root@corp.example"), x509.UniformResourceIdentifier("spiffe://corp.example/a")]
)
def test_the_ca_signs_no_other_kind_of_name(name, tmp_path):
    authority = Authority.create(["n1.corp.example"])
    assert not is_accepted(authority, signed(authority, x509.SubjectAlternativeName([name])).text, tmp_path)


def test_the_ca_signs_no_client_certificate(tmp_path):
    usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])
    for authority, expected in ((unlimited_authority(), True), (Authority.create([]), False)):
        chain = signed(authority, usage, for_host("10.0.0.1")).text
        assert is_accepted(authority, chain, tmp_path, as_client=True) == expected


def test_the_ca_signs_no_further_ca(tmp_path):
    authority = Authority.create([])
    further = signed(authority, *OF_A_CA, name="further")
    chain = signed(further, SERVER, for_host("10.0.0.1")).text + pem(further)
    assert not is_accepted(authority, chain, tmp_path)


def test_doctor_says_how_to_replace_only_a_ca_from_setup_that_has_no_limits(tmp_path):
    def checks(authority):
        (tmp_path / "ca.crt").write_text(pem(authority))
        file = certificate_files.read("reports.tls.ca_file", f"{tmp_path}/ca.crt")
        found = checkup(table(), around(certificate_files=[file]), 10.0).checks
        return [each for each in found if each.name == SIDECARS_CA]

    (check,) = checks(unlimited_authority())
    assert (check.ok, "setup --replace ca" in check.hint) == (None, True)
    assert checks(Authority.create([])) == checks(signed(None, *OF_A_CA, name="Company Root")) == []
