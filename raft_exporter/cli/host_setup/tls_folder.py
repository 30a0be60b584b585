"""Checks the folder of ``--tls-dir``, which has the certificate of a host's sidecars.

The checks use a TLS handshake in memory, so they accept exactly what the other sidecars will accept.
Prometheus uses Go's TLS client, which accepts less.
"""

import codecs
import re
import ssl
import stat
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from raft_exporter.cli.host_setup.files import CA, CERT, KEY, read_pem
from raft_exporter.cluster.evidence import Sign
from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.secret_dir import CA_FILE, CERT_FILE, KEY_FILE
from raft_exporter.health.inputs.certificates import SERVED_KEY, Certificate
from raft_exporter.health.inputs.durations import expiry, in_words
from raft_exporter.runtime.errors import NodeError, SetupError, system_reason
from raft_exporter.runtime.text import one_line
from raft_exporter.sources import certificate_files
from raft_exporter.sources.tls import sign_of, tls_context, verified_chain

_KINDS: Final = {CERT_FILE: CERT, KEY_FILE: KEY, CA_FILE: CA}
_CA_KEY: Final = "reports.tls.ca_file"
_OF_A_SERVER: Final = re.compile(r"server\.[^.]+\.(consul|nomad)")
"""Matches the name with which Consul and Nomad recognize a server on their Raft port."""
_WRONG_PURPOSE: Final = 26
"""OpenSSL's X509_V_ERR_INVALID_PURPOSE."""
_ROUND_TRIPS: Final = 3
_BLOCK: Final = re.compile(
    rb"(?P<bom>\xef\xbb\xbf)?-----BEGIN (?P<kind>TRUSTED |X509 )?CERTIFICATE-----(?P<body>[^-]+)-----END"
)
"""Matches a certificate in each form of PEM that OpenSSL reads."""
_NEGATIVE_SERIAL: Final = (
    "has a negative serial number, which current versions of Prometheus reject: reissue it"
)
_RSA_PSS: Final = "has an RSA-PSS key, which Prometheus rejects: reissue it with an RSA or ECDSA key"


def files_in(folder: Path) -> list[Path]:
    """Return the paths of the three files that the sidecar reads."""
    return [folder / name for name in _KINDS]


def check_folder(folder: Path, names: Sequence[str], *, is_in_use: bool = False) -> None:
    """Raise SetupError for the first fault of the files: their form, the pair, the dates, chain or name.

    The certificate must be valid for one of ``names``. If that is empty, any name passes. A folder that
    ``is_in_use`` passes even if Prometheus may reject it, because an older version may accept it.
    """
    if not folder.is_dir():
        raise SetupError(f"{folder}: expected a folder with {CERT_FILE}, {KEY_FILE} and {CA_FILE}")
    texts = {name: read_pem(kind, folder / name).text for name, kind in _KINDS.items()}
    if (folder / CA_FILE).read_bytes().startswith(codecs.BOM_UTF8):
        raise SetupError(
            f"{folder / CA_FILE} begins with a byte order mark (BOM), which Prometheus rejects: save it "
            "without one"
        )
    chain, authorities = (
        _parsed(certificate_files.certificates_in, folder / name, texts[name])
        for name in (CERT_FILE, CA_FILE)
    )
    has = _parsed(certificate_files.names_in, folder / CERT_FILE, texts[CERT_FILE])
    server = _server_context(folder)
    # One valid CA is enough, as during a rotation. In the chain, each certificate must be valid.
    if all(map(_wrong_date, authorities)):
        raise SetupError(f"{folder / CA_FILE}: the CA {_wrong_date(authorities[-1])}")
    for position, certificate in enumerate(chain):
        if wrong := _wrong_date(certificate):
            raise SetupError(
                f"{folder / CERT_FILE}: {'a CA in it' if position else 'the certificate'} {wrong}"
            )
    if error := _handshake(server, folder, None):
        raise SetupError(_untrusted(folder, error))
    if name := next(filter(_OF_A_SERVER.fullmatch, has), None):
        raise SetupError(
            f"{folder / CERT_FILE} is the certificate of a server ({one_line(name)}), and its key would let "
            "the sidecar act as one: issue a certificate without that name"
        )
    if names and all(_handshake(server, folder, each) for each in names):
        raise SetupError(
            f"{folder / CERT_FILE} is not valid for {' or '.join(names)}, to which Prometheus and the other "
            f"sidecars connect. It has {one_line(', '.join(has)) or 'no name (SAN)'}: issue a new one"
        )
    if not is_in_use and (fault := _fault_for_prometheus(folder)):
        raise SetupError(fault)


def folder_warnings(folder: Path) -> Iterator[str]:
    """Yield warnings about a checked folder: a file that is due or unfit for Prometheus, or an open key."""
    if fault := _fault_for_prometheus(folder):
        yield fault
    for key, name in ((SERVED_KEY, CERT_FILE), (_CA_KEY, CA_FILE)):
        if (file := certificate_files.read(key, str(folder / name))) and file.is_due(time.time()):
            yield f"{file.path} {expiry(file.certificate.unix_end - time.time())}, so a ticket will follow"
    key_file = folder / KEY_FILE
    if key_file.stat().st_mode & stat.S_IROTH and folder.stat().st_mode & stat.S_IXOTH:
        yield f"each user of this host can read {key_file}: give it the group raft-exporter, and the mode 640"


def _fault_for_prometheus(folder: Path) -> str:
    """Return why Go's TLS client rejects a folder that OpenSSL accepts, or an empty text.

    Go skips each CA that it can't read. That is no fault if the other CAs verify the certificate.
    """
    for block in _blocks(folder / CERT_FILE):
        if certificate_files.has_negative_serial(_plain_pem(block)):
            return f"{folder / CERT_FILE}: a certificate {_NEGATIVE_SERIAL}"
    usable, skipped = "", []
    for block in _blocks(folder / CA_FILE):
        if reason := _why_go_skips(block):
            skipped.append(reason)
        else:
            usable += _plain_pem(block).decode()
    chain = _verified_chain(folder, usable)
    if not chain and skipped:
        return f"{folder / CA_FILE}: a CA {', and a CA '.join(dict.fromkeys(skipped))}"
    if certificate_files.has_rsa_pss_key(chain):
        return f"{folder / CERT_FILE}: a certificate {_RSA_PSS}"
    return ""


def _blocks(path: Path) -> Iterator[re.Match[bytes]]:
    return _BLOCK.finditer(path.read_bytes())


def _plain_pem(block: re.Match[bytes]) -> bytes:
    return b"-----BEGIN CERTIFICATE-----\n%b\n-----END CERTIFICATE-----\n" % b"\n".join(block["body"].split())


def _why_go_skips(authority: re.Match[bytes]) -> str:
    if authority["bom"]:
        return "follows a byte order mark (BOM), so Prometheus ignores it: remove the mark"
    if authority["kind"]:
        return (
            f'is stored as "{authority["kind"].decode()}CERTIFICATE", so Prometheus ignores it: convert it '
            "with openssl x509"
        )
    if certificate_files.has_negative_serial(_plain_pem(authority)):
        return _NEGATIVE_SERIAL
    return _RSA_PSS if certificate_files.has_rsa_pss_key(_plain_pem(authority)) else ""


def _verified_chain(folder: Path, authorities: str) -> bytes:
    """Return the chain with which these CAs verify the folder's certificate. Empty if they do not."""
    if not authorities:
        return b""
    with suppress(NodeError, ssl.SSLError):
        client = tls_context(TlsConfig(), authorities)
        return verified_chain(_connect(_server_context(folder), client, None))
    return b""


def _parsed[T](parse: Callable[[bytes], T], path: Path, text: str) -> T:
    try:
        return parse(text.encode())
    except ValueError as error:
        raise SetupError(f"{path}: expected certificates as PEM, but one is damaged") from error


def _wrong_date(certificate: Certificate) -> str:
    now = time.time()
    if certificate.unix_end <= now:
        return f"expired {in_words(now - certificate.unix_end)} ago: renew it"
    if certificate.unix_start > now:
        return f"becomes valid only in {in_words(certificate.unix_start - now)}: check this host's clock"
    return ""


def _server_context(folder: Path) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    try:
        # Without an empty passphrase, OpenSSL would ask for one if the key is encrypted.
        context.load_cert_chain(folder / CERT_FILE, folder / KEY_FILE, password="")  # nosec B106
    except OSError as error:
        # The second reason comes from a key of another type, such as RSA instead of ECDSA.
        if getattr(error, "reason", None) in {"KEY_VALUES_MISMATCH", "NO_CERTIFICATE_ASSIGNED"}:
            raise SetupError(
                f"{folder / KEY_FILE} is not the key of the first certificate in {folder / CERT_FILE}"
            ) from error
        raise SetupError(
            f"can't load {CERT_FILE} and {KEY_FILE} in {folder}: {system_reason(error)}"
        ) from error
    return context


def _handshake(server: ssl.SSLContext, folder: Path, name: str | None) -> ssl.SSLError | None:
    """Return the error with which a client that trusts the folder's CA, and expects ``name``, would fail."""
    try:
        client = tls_context(TlsConfig(ca_file=str(folder / CA_FILE)))
    except NodeError as error:
        raise SetupError(f"{folder / CA_FILE}: expected certificates as PEM") from error
    try:
        _connect(server, client, name)
    except ssl.SSLError as error:
        return error
    return None


def _connect(server: ssl.SSLContext, client: ssl.SSLContext, name: str | None) -> ssl.SSLObject:
    """Return the client's end of a connection in memory. SSLError if the handshake fails."""
    client.check_hostname = name is not None
    client.hostname_checks_common_name = False  # Prometheus ignores the common name
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    ends = (
        client.wrap_bio(to_client, to_server, server_hostname=name),
        server.wrap_bio(to_server, to_client, server_side=True),
    )
    for end in ends * _ROUND_TRIPS:
        with suppress(ssl.SSLWantReadError):
            end.do_handshake()
    return ends[0]


def _untrusted(folder: Path, error: ssl.SSLError) -> str:
    certificate, authority = folder / CERT_FILE, folder / CA_FILE
    if sign_of(error) is Sign.OTHER_CA:
        return (
            f"{certificate} is not issued by a CA in {authority}: use the right CA, or append the "
            f"intermediate CA to {CERT_FILE}"
        )
    if getattr(error, "verify_code", 0) == _WRONG_PURPOSE:
        return f"{certificate} is not for a TLS server: issue one with the extended key usage serverAuth"
    return (
        f"{authority} does not verify {certificate}: {getattr(error, 'verify_message', system_reason(error))}"
    )
