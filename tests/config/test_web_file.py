"""Tests of the web configuration file."""

import asyncio
import os
import ssl
from pathlib import Path
from typing import Any

import bcrypt
import pytest
import trustme

from raft_exporter.config import web_file
from raft_exporter.config.protection import check_kept
from raft_exporter.config.server_tls import _SUITES, server_context
from raft_exporter.config.web_file import MAX_COST, WebSettings, load
from raft_exporter.runtime.errors import ConfigError
from tests.config.keys import locked

HASH = bcrypt.hashpw(b"hush", b"$2b$04$abcdefghijklmnopqrstuu").decode()


@pytest.fixture(scope="module")
def authority():
    return trustme.CA()


@pytest.fixture
def folder(tmp_path, authority):
    """A folder with cert.pem, key.pem, other.key and ca.pem."""
    issued = authority.issue_cert("127.0.0.1")
    issued.cert_chain_pems[0].write_to_path(tmp_path / "cert.pem")
    issued.private_key_pem.write_to_path(tmp_path / "key.pem")
    authority.issue_cert("127.0.0.1").private_key_pem.write_to_path(tmp_path / "other.key")
    authority.cert_pem.write_to_path(tmp_path / "ca.pem")
    return tmp_path


@pytest.fixture
def write(folder):
    def text(text: str) -> Path:
        path = folder / "web.yml"
        path.write_text(text)
        return path

    return text


def tls(*lines: str, cert: str = "cert.pem", key: str = "key.pem") -> str:
    return "\n".join(
        ["tls_server_config:", f"  cert_file: {cert}", f"  key_file: {key}", *(f"  {line}" for line in lines)]
    )


def faults_of(path: Path) -> list[str]:
    with pytest.raises(ConfigError) as caught:
        load(path)
    prefix = f"{path}: "
    assert all(fault.startswith(prefix) and "\n" not in fault for fault in caught.value.faults)
    return [fault.removeprefix(prefix) for fault in caught.value.faults]


# valid files


def test_an_empty_mapping_disables_everything(write):
    settings = load(write("{}"))
    assert (settings.context, settings.users, settings.headers) == (None, {}, {})
    assert not settings.requires_certificate
    assert settings.rate_limit.interval == 0


def test_empty_texts_count_as_missing(write):
    assert load(write(tls("cert: ''", "key: ''", "client_ca: ''", "client_auth_type: ''"))).context


@pytest.mark.parametrize("curve", ["CurveP256", "CurveP384", "CurveP521"])
def test_every_nist_curve_is_supported(write, curve):
    assert load(write(tls(f"curve_preferences: [{curve}]"))).context


def test_x25519_is_refused_only_if_this_python_cannot_select_it(write):
    path = write(tls("curve_preferences: [X25519]"))
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).set_ecdh_curve("X25519")
    except ssl.SSLError:
        (fault,) = faults_of(path)
        assert fault.startswith("tls_server_config.curve_preferences: ")
    else:
        assert load(path).context


def test_all_supported_settings_are_used(write, folder):
    text = f"""{tls()}
  client_ca_file: ca.pem
  client_auth_type: RequireAndVerifyClientCert
  client_allowed_sans: [prometheus.example, 'fd00:0::1']
  min_version: TLS13
  max_version: TLS13
  prefer_server_cipher_suites: false
  curve_preferences: [CurveP384]
http_server_config:
  http2: false
  headers:
    Content-Security-Policy: default-src 'self'
    X-Frame-Options: deny
    X-Content-Type-Options: nosniff
    X-XSS-Protection: ''
    Strict-Transport-Security: max-age=31536000
basic_auth_users:
  ann: {HASH}
rate_limit:
  interval: 1s
  burst: 20
"""
    settings = load(write(text))
    assert settings.context.verify_mode is ssl.CERT_REQUIRED
    assert settings.context.minimum_version is settings.context.maximum_version is ssl.TLSVersion.TLSv1_3
    assert not settings.context.options & ssl.OP_CIPHER_SERVER_PREFERENCE
    assert settings.requires_certificate
    assert settings.allowed_sans == frozenset({"prometheus.example", "fd00::1"})
    assert settings.users == {"ann": HASH.encode()}
    assert settings.headers == {
        "Content-Security-Policy": "default-src 'self'",
        "X-Frame-Options": "deny",
        "X-Content-Type-Options": "nosniff",
        "Strict-Transport-Security": "max-age=31536000",
    }
    assert (settings.rate_limit.interval, settings.rate_limit.burst) == (1.0, 20)
    assert set(settings.files) == {folder / name for name in ("web.yml", "cert.pem", "key.pem", "ca.pem")}


def test_certificates_and_keys_can_be_inline(write, folder):
    inline = {
        name: "\n".join(f"    {line}" for line in (folder / file).read_text().splitlines())
        for name, file in (("cert", "cert.pem"), ("key", "key.pem"), ("client_ca", "ca.pem"))
    }
    text = "".join(f"  {name}: |\n{lines}\n" for name, lines in inline.items())
    settings = load(write(f"tls_server_config:\n{text}  client_auth_type: VerifyClientCertIfGiven\n"))
    assert settings.context.verify_mode is ssl.CERT_OPTIONAL
    assert len(settings.context.get_ca_certs()) == 1
    assert not settings.requires_certificate
    assert settings.files == (folder / "web.yml",)


def test_each_cipher_suite_of_go_exists_in_openssl(write):
    for name, ours in _SUITES.items():
        context = load(write(tls(f"cipher_suites: [{name}]"))).context
        assert [each["name"] for each in context.get_ciphers() if each["protocol"] != "TLSv1.3"] == [ours]
    ordered = ("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
    of_tls13 = "TLS_AES_128_GCM_SHA256, TLS_AES_256_GCM_SHA384, TLS_CHACHA20_POLY1305_SHA256"
    context = load(write(tls(f"cipher_suites: [{of_tls13}, {', '.join(ordered)}]"))).context
    found = [each["name"] for each in context.get_ciphers() if each["protocol"] != "TLSv1.3"]
    assert found == [_SUITES[each] for each in ordered]
    assert load(write(tls(f"cipher_suites: [{of_tls13}]", "min_version: TLS13"))).context is not None


def test_several_curves_and_the_system_s_authorities_are_accepted(write):
    """Files of other exporters contain both."""
    keys = tls("curve_preferences: [CurveP256, X25519]", "client_auth_type: VerifyClientCertIfGiven")
    context = load(write(keys)).context
    assert context.verify_mode is ssl.CERT_OPTIONAL


def test_an_interval_of_zero_disables_the_rate_limit(write):
    assert load(write("rate_limit: {interval: 0, burst: 3}")).rate_limit.interval == 0
    assert load(write("rate_limit: {interval: 0s}")).rate_limit.interval == 0


async def handshake(settings: WebSettings, client: ssl.SSLContext) -> str | None:
    """Perform a handshake. Return the TLS version, or None if it fails."""
    assert settings.context is not None

    async def accept(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.close()

    server = await asyncio.start_server(accept, "127.0.0.1", 0, ssl=settings.context)
    async with server:
        port = server.sockets[0].getsockname()[1]
        try:
            _, writer = await asyncio.open_connection("127.0.0.1", port, ssl=client)
        except ssl.SSLError, ConnectionError:
            return None
        spoken: str = writer.get_extra_info("ssl_object").version()
        writer.close()
        return spoken


@pytest.mark.parametrize(
    ("versions", "offered", "spoken"),
    [
        (("TLS12", "TLS13"), ssl.TLSVersion.TLSv1_2, "TLSv1.2"),
        (("TLS12", "TLS13"), ssl.TLSVersion.TLSv1_3, "TLSv1.3"),
        (("TLS13", "TLS13"), ssl.TLSVersion.TLSv1_2, None),
        (("TLS12", "TLS12"), ssl.TLSVersion.TLSv1_3, "TLSv1.2"),
    ],
)
async def test_only_the_configured_tls_versions_are_accepted(write, authority, versions, offered, spoken):
    settings = load(write(tls(f"min_version: {versions[0]}", f"max_version: {versions[1]}")))
    client = ssl.create_default_context()
    authority.configure_trust(client)
    client.maximum_version = offered
    assert await handshake(settings, client) == spoken


# errors


def check_faults(path, expected):
    """Check that each error starts with its expected text, in which ".*" stands for any text."""
    found = faults_of(path)
    assert len(found) == len(expected), found
    for fault, text in zip(found, expected, strict=True):
        head, _, tail = text.replace("{folder}", str(path.parent)).partition(".*")
        assert fault.startswith(head), fault
        assert tail in fault, fault


@pytest.mark.parametrize(
    ("text", "fault"),
    [
        ("tls_server_confg: {}", "tls_server_confg: expected a known key, got 'tls_server_confg' (did you"),
        ("- a", "expected a mapping of keys"),
        ("", "the file is empty: expected settings, or {} for none"),
        ("# nothing", "the file is empty: expected settings, or {} for none"),
        ("basic_auth_users: {}\nbasic_auth_users: {}", "basic_auth_users: expected each key once"),
        ("http_server_config: {http2: true}", "http_server_config.http2: expected false, or no such key"),
        ("http_server_config: {http2: 1}", "http_server_config.http2: expected true or false, got '1'"),
        (
            "http_server_config: {headers: {Server: me}}",
            "http_server_config.headers.Server: expected a known key",
        ),
        (
            "http_server_config: {headers: {X-Frame-Options: maybe}}",
            "http_server_config.headers.X-Frame-Options: expected one of deny, sameorigin, got 'maybe'",
        ),
        (
            'http_server_config: {headers: {X-XSS-Protection: "0\\r\\nSet-Cookie: a=b"}}',
            "http_server_config.headers.X-XSS-Protection: expected a header's value",
        ),
        ("rate_limit: {interval: 1s}", "rate_limit.burst: expected at least 1"),
        ("rate_limit: {interval: 5}", "rate_limit.interval: expected a duration"),
        ("rate_limit: {interval: 1s, burst: -1}", "rate_limit.burst: expected a number from 0"),
        ("tls_server_config: {min_version: TLS13}", "tls_server_config: expected cert_file and key_file"),
        ("basic_auth_users: ann", "basic_auth_users: expected names"),
        (f"basic_auth_users: {{'a:b': {HASH}}}", "basic_auth_users.'a:b': expected a name without a colon"),
        (
            f"basic_auth_users: {{ann: {HASH.replace('$04$', '$31$')}}}",
            f"basic_auth_users.ann: expected a bcrypt hash of a cost from 4 to {MAX_COST}",
        ),
        (f"basic_auth_users: {{ann: $2b$04${'z' * 53}}}", "basic_auth_users.ann: expected a bcrypt hash"),
    ],
)
def test_an_error_is_one_line(write, text, fault):
    check_faults(write(text), [fault])


REQUIRED = "client_auth_type: RequireAndVerifyClientCert"
TLS_FAULTS = {
    "tls_server_config: {cert_file: cert.pem}": ["key_file: expected key_file or key"],
    "tls_server_config: {key_file: key.pem}": ["cert_file: expected cert_file or cert"],
    tls("cert: x", "client_ca: x", "client_ca_file: none"): [
        "cert: expected this or cert_file, not both",
        "client_ca: expected this or client_ca_file, not both",
        "client_ca_file: expected a readable file: {folder}/none: No",
        "client_auth_type: expected a type that requests certificates",
    ],
    tls(cert="none", key="."): [
        "cert_file: expected a readable file: {folder}/none: No such file",
        "key_file: expected a readable file: {folder}: Is a directory",
    ],
    tls(key="other.key"): ["key_file: expected the key of the certificate, got the key of a different one"],
    tls(cert="web.yml"): ["cert_file: expected a certificate and its key as PEM"],
    tls(key="cert.pem"): ["cert_file: expected a certificate and its key as PEM"],
    tls(key="locked.key"): ["key_file: expected a key without a passphrase"],
    tls("client_ca_file: web.yml", REQUIRED): ["client_ca_file: expected certificates as PEM"],
    tls(REQUIRED): ["client_ca_file: expected client_ca_file or client_ca"],
    **{
        tls(f"client_auth_type: {kind}"): [f"client_auth_type: expected one of .*, got {kind}: this sidecar"]
        for kind in ("RequestClientCert", "RequireAnyClientCert", "RequireClientCert")
    },
    tls("client_auth_type: Yes"): ["client_auth_type: expected one of NoClientCert"],
    tls("client_ca_file: ca.pem", "client_auth_type: VerifyClientCertIfGiven", "client_allowed_sans: []"): [
        "client_allowed_sans: expected client_auth_type RequireAndVerifyClientCert"
    ],
    **{
        tls(f"{key}: {old}"): [f"{key}: expected TLS12 or TLS13, got {old}: TLS before"]
        for key in ("min_version", "max_version")
        for old in ("TLS10", "TLS11")
    },
    tls("min_version: TLS14"): ["min_version: expected TLS12 or TLS13, got 'TLS14'"],
    tls("min_version: TLS13", "max_version: TLS12"): ["max_version: expected at least min_version"],
    tls("cipher_suites: [TLS_RSA_WITH_RC4_128_SHA, 5]"): [
        "cipher_suites[0]: expected a secure cipher suite by its name in Go",
        "cipher_suites[1]: expected a secure cipher suite by its name in Go",
    ],
    tls("cipher_suites: [TLS_AES_128_GCM_SHA256]"): [
        "cipher_suites: expected all three suites of TLS 1.3 or none",
        "cipher_suites: expected a suite of TLS 1.2 too",
    ],
    tls("curve_preferences: [P1]"): ["curve_preferences[0]: expected one of"],
}


@pytest.mark.parametrize("text", TLS_FAULTS)
def test_each_error_of_the_tls_section_has_its_own_line(write, folder, text):
    (folder / "locked.key").write_bytes(locked((folder / "key.pem").read_bytes()))
    check_faults(write(text), [f"tls_server_config.{fault}" for fault in TLS_FAULTS[text]])


def test_an_unreadable_file_is_an_error(tmp_path):
    assert faults_of(tmp_path / "none") == ["expected a readable file: No such file or directory"]
    path = tmp_path / "web.yml"
    path.write_bytes(b"\xff")
    assert faults_of(path) == ["expected UTF-8"]
    path.write_text("#" * 2_000_000)
    assert faults_of(path) == ["expected at most 1 MiB"]


# secrets

PLANTED = "hunter2hunter2hunter2"


@pytest.mark.parametrize(
    "text",
    [
        f"basic_auth_users: {{ann: {PLANTED}}}",
        f"basic_auth_users: {{ann: [{PLANTED}]}}",
        f"basic_auth_users: {{ann: *{PLANTED}}}",
        f"basic_auth_users: {{ann: &{PLANTED} a}}",
        f"basic_auth_users: {{ann: !{PLANTED} a}}",
        f"basic_auth_users: {PLANTED}",
        f"basic_auth_users: {{ann: {HASH.replace('$04$', '$31$')}}}",
        f"basic_auth_users: {{ann: {HASH}x}}",
        f"tls_server_config: {PLANTED}",
        f"tls_server_config: {{key: [{PLANTED}], cert_file: cert.pem}}",
        f"tls_server_config: {{key: {PLANTED}, cert_file: cert.pem}}",
        f"tls_server_config: {{key: !{PLANTED} a, cert_file: cert.pem}}",
        f"tls_server_config: {{key_file: '-----BEGIN PRIVATE KEY-----\n\n{PLANTED}', cert_file: cert.pem}}",
        PLANTED,
    ],
)
def test_errors_do_not_show_secrets(write, text):
    faults = faults_of(write(text))
    assert faults
    assert PLANTED not in str(faults)
    assert HASH[7:] not in str(faults)


def test_the_repr_of_the_settings_does_not_show_secrets(write, folder):
    key = "\n".join(f"    {line}" for line in (folder / "key.pem").read_text().splitlines())
    text = f"tls_server_config:\n  cert_file: cert.pem\n  key: |\n{key}\nbasic_auth_users: {{ann: {HASH}}}"
    settings = load(write(text))
    assert HASH not in repr(settings)
    assert "PRIVATE" not in repr(settings)


# changed files


@pytest.mark.parametrize("name", ["web.yml", "cert.pem", "key.pem", "ca.pem"])
def test_a_written_replaced_or_deleted_file_counts_as_changed(write, folder, name):
    text = tls("client_ca_file: ca.pem", "client_auth_type: RequireAndVerifyClientCert")
    settings = load(write(text))
    assert not settings.changed()
    path = folder / name
    os.utime(path, ns=(1, path.stat().st_mtime_ns + 1))
    assert settings.changed()
    settings = load(folder / "web.yml")
    (folder / "new").write_bytes(path.read_bytes())
    os.utime(folder / "new", ns=(1, path.stat().st_mtime_ns))
    (folder / "new").rename(path)
    assert settings.changed()
    settings = load(folder / "web.yml")
    path.unlink()
    assert settings.changed()


PROTECTED = f"""
tls_server_config:
  cert_file: cert.pem
  key_file: key.pem
  client_ca_file: ca.pem
  client_auth_type: RequireAndVerifyClientCert
  client_allowed_sans: [prometheus.example]
  min_version: TLS13
basic_auth_users: {{ann: {HASH}}}
rate_limit: {{interval: 1s, burst: 20}}
"""


@pytest.mark.parametrize(
    ("old", "new", "missing"),
    [
        (
            PROTECTED,
            "{}",
            "basic_auth_users, rate_limit, tls_server_config, tls_server_config.client_allowed",
        ),
        (f"basic_auth_users: {{ann: {HASH}}}\n", "", "basic_auth_users"),
        (f"{{ann: {HASH}}}", "", "basic_auth_users"),
        ("  client_allowed_sans: [prometheus.example]\n", "", "tls_server_config.client_allowed_sans"),
        ("  min_version: TLS13\n", "", "tls_server_config.min_version"),
        ("rate_limit: {interval: 1s, burst: 20}\n", "", "rate_limit"),
    ],
)
def test_a_changed_file_that_ends_protection_is_an_error(write, old, new, missing):
    path = write(PROTECTED)
    settings = load(path)
    path.write_text(PROTECTED.replace(old, new))
    with pytest.raises(ConfigError) as caught:
        check_kept(settings.protection, load(path).protection, f"{path}: ")
    assert str(caught.value).startswith(f"{path}: expected {missing}")
    assert "To remove it, restart the sidecar" in str(caught.value)


def test_a_changed_file_may_have_other_users_and_more_protection(write):
    path = write(f"basic_auth_users: {{ann: {HASH}}}")
    settings = load(path)
    path.write_text(PROTECTED.replace("ann", "ben"))
    check_kept(settings.protection, load(path).protection)


def test_a_change_during_the_read_counts_as_changed(write, folder, monkeypatch):
    path = write(tls())

    def meanwhile(*args: Any) -> ssl.SSLContext:
        context = server_context(*args)
        os.utime(folder / "key.pem", ns=(1, 1))
        return context

    monkeypatch.setattr(web_file, "server_context", meanwhile)
    assert load(path).changed()
