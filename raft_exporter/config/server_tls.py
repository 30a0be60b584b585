"""The TLS section of the web configuration file. It uses Go's names, which this module maps to OpenSSL's."""

import ctypes
import os
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Annotated, Final, Literal

from msgspec import Struct

from raft_exporter.config.schema import FilePath
from raft_exporter.config.strict_yaml import MAX_BYTES, Faults, Notation
from raft_exporter.runtime.errors import ConfigError, system_reason
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import shown

_MFD_CLOEXEC: Final = 1
_VERSIONS: Final = {"TLS12": ssl.TLSVersion.TLSv1_2, "TLS13": ssl.TLSVersion.TLSv1_3}
_CURVES: Final = {
    "CurveP256": "prime256v1",
    "CurveP384": "secp384r1",
    "CurveP521": "secp521r1",
    "X25519": "X25519",
}
_TLS13_SUITES: Final = frozenset(
    {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}
)
_SUITES: Final = {
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA": "ECDHE-ECDSA-AES128-SHA",
    "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA": "ECDHE-ECDSA-AES256-SHA",
    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA": "ECDHE-RSA-AES128-SHA",
    "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA": "ECDHE-RSA-AES256-SHA",
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256": "ECDHE-ECDSA-AES128-GCM-SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384": "ECDHE-ECDSA-AES256-GCM-SHA384",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256": "ECDHE-RSA-AES128-GCM-SHA256",
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384": "ECDHE-RSA-AES256-GCM-SHA384",
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256": "ECDHE-RSA-CHACHA20-POLY1305",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256": "ECDHE-ECDSA-CHACHA20-POLY1305",
}
"""OpenSSL's name of each TLS 1.2 cipher suite, by its name in Go's crypto/tls."""

_VERIFYING: Final = {
    "NoClientCert": ssl.CERT_NONE,
    "VerifyClientCertIfGiven": ssl.CERT_OPTIONAL,
    "RequireAndVerifyClientCert": ssl.CERT_REQUIRED,
}
_UNVERIFYING: Final = {"RequestClientCert", "RequireAnyClientCert", "RequireClientCert"}


def _version(text: str) -> str:
    if text in {"TLS10", "TLS11"}:
        raise ConfigError(
            [f"expected TLS12 or TLS13, got {text}: TLS before 1.2 is not supported (RFC 8996)"]
        )
    if text not in _VERSIONS:
        raise ConfigError([f"expected TLS12 or TLS13, got {shown(text)}"])
    return text


def _client_auth(text: str) -> str:
    text = text or "NoClientCert"
    if text in _UNVERIFYING:
        raise ConfigError(
            [
                f"expected one of {', '.join(_VERIFYING)}, got {text}: "
                "this sidecar can't request a certificate without verifying it"
            ]
        )
    if text not in _VERIFYING:
        raise ConfigError([f"expected one of {', '.join(_VERIFYING)}, got {shown(text)}"])
    return text


def _suite(text: str) -> str:
    if text not in _SUITES and text not in _TLS13_SUITES:
        raise ConfigError([f"expected a secure cipher suite by its name in Go, got {shown(text)}"])
    return text


_Text = Annotated[str, Notation("PEM as a text", str)]
_Key = Annotated[Secret, Notation("PEM as a text", lambda text: Secret(text) if text else None)]
_Version = Annotated[str, Notation("TLS12 or TLS13", _version)]
_ClientAuth = Annotated[str, Notation(f"one of {', '.join(_VERIFYING)}", _client_auth)]
_Suite = Annotated[str, Notation("a cipher suite by its name in Go", _suite)]
_San = Annotated[str, Notation("a name, address, e-mail or URI of a certificate", str)]


class TlsServerConfig(Struct, frozen=True):
    """The section ``tls_server_config``. Certificates and keys are files or inline text, not both."""

    cert: _Text | None = None
    cert_file: FilePath | None = None
    key: _Key | None = None
    key_file: FilePath | None = None
    client_ca: _Text | None = None
    client_ca_file: FilePath | None = None
    client_auth_type: _ClientAuth = "NoClientCert"
    client_allowed_sans: tuple[_San, ...] | None = None
    cipher_suites: tuple[_Suite, ...] = ()
    curve_preferences: tuple[Literal["CurveP256", "CurveP384", "CurveP521", "X25519"], ...] = ()
    min_version: _Version = "TLS12"
    max_version: _Version = "TLS13"
    prefer_server_cipher_suites: bool = True

    @property
    def wanted(self) -> bool:
        """Whether TLS is turned on: a certificate, a key, or a setting about client certificates is given."""
        files = (self.cert, self.cert_file, self.key, self.key_file, self.client_ca, self.client_ca_file)
        return any(files) or self.client_auth_type != "NoClientCert" or self.client_allowed_sans is not None

    @property
    def requires_certificate(self) -> bool:
        """Whether clients need a certificate."""
        return self.client_auth_type == "RequireAndVerifyClientCert"


class ServedChain(Struct, frozen=True):
    """The certificates that the server shows to its clients, and the file that they come from."""

    path: str
    pem: bytes

    def __repr__(self) -> str:
        """Leave out the PEM data, because a certificate's file can contain its key too."""
        return f"ServedChain({self.path})"


def server_context(
    tls: TlsServerConfig, file: Path, path: str, faults: Faults
) -> tuple[ssl.SSLContext, ServedChain]:
    """Return the server's TLS context and its chain. They are only usable if ``faults`` is empty afterwards.

    ``file`` has the section ``tls``, and relative paths start at its folder. ``path`` is the key of that
    section, for error messages.
    """
    folder = file.parent
    certificate = _pem(tls.cert, tls.cert_file, folder, f"{path}.cert", faults)
    inline = None if tls.key is None else tls.key.reveal()
    key = _pem(inline, tls.key_file, folder, f"{path}.key", faults)
    for name in ("cert", "key"):
        if not (getattr(tls, name) or getattr(tls, f"{name}_file")):
            faults.add(f"{path}.{name}_file", f"expected {name}_file or {name}, got nothing")
    authority = _pem(tls.client_ca, tls.client_ca_file, folder, f"{path}.client_ca", faults)
    _check_clients(tls, path, faults)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    _restrict(context, tls, path, faults)
    if certificate is not None and key is not None:
        _load_certificate(context, certificate, key, faults)
    if authority is not None:
        _load_authority(context, authority, faults)
    elif tls.client_auth_type == "VerifyClientCertIfGiven":
        context.load_default_certs(ssl.Purpose.CLIENT_AUTH)
    context.verify_mode = _VERIFYING[tls.client_auth_type]
    source = folder / tls.cert_file if tls.cert_file else file
    return context, ServedChain(str(source), certificate.content if certificate else b"")


class _Pem(Struct, frozen=True):
    """PEM data. ``path`` is the configuration key that it comes from, for error messages."""

    content: bytes
    path: str


def _pem(inline: str | None, file: str | None, folder: Path, path: str, faults: Faults) -> _Pem | None:
    """Return the inline text or the content of the file. Return None if there is none."""
    if not file:
        return _Pem(inline.encode(), path) if inline else None
    if inline:
        faults.add(path, f"expected this or {path.rpartition('.')[2]}_file, not both")
    try:
        with (folder / file).open("rb") as opened:
            return _Pem(opened.read(MAX_BYTES), f"{path}_file")
    except OSError as error:
        reason = f"expected a readable file: {folder / file}: {system_reason(error)}"
        faults.add(f"{path}_file", reason)
        return None


def _check_clients(tls: TlsServerConfig, path: str, faults: Faults) -> None:
    authority = bool(tls.client_ca or tls.client_ca_file)
    if authority and tls.client_auth_type == "NoClientCert":
        faults.add(
            f"{path}.client_auth_type",
            "expected a type that requests certificates, because a client CA is set",
        )
    if not authority and tls.requires_certificate:
        faults.add(f"{path}.client_ca_file", "expected client_ca_file or client_ca to verify clients")
    if tls.client_allowed_sans is not None and not tls.requires_certificate:
        faults.add(
            f"{path}.client_allowed_sans",
            "expected client_auth_type RequireAndVerifyClientCert with this key",
        )


def _restrict(context: ssl.SSLContext, tls: TlsServerConfig, path: str, faults: Faults) -> None:
    """Set the TLS versions, cipher suites and curve."""
    least, most = _VERSIONS[tls.min_version], _VERSIONS[tls.max_version]
    if least > most:
        faults.add(f"{path}.max_version", f"expected at least min_version ({tls.min_version})")
    context.minimum_version, context.maximum_version = least, most
    of_tls13 = _TLS13_SUITES.intersection(tls.cipher_suites)
    if of_tls13 and of_tls13 != _TLS13_SUITES:
        faults.add(
            f"{path}.cipher_suites",
            "expected all three suites of TLS 1.3 or none of them: OpenSSL always enables all",
        )
    of_tls12 = [_SUITES[each] for each in tls.cipher_suites if each in _SUITES]
    if of_tls12:
        context.set_ciphers(":".join(of_tls12))
    elif of_tls13 and tls.min_version == "TLS12":
        faults.add(f"{path}.cipher_suites", "expected a suite of TLS 1.2 too, or min_version TLS13")
    if not tls.prefer_server_cipher_suites:
        context.options &= ~ssl.OP_CIPHER_SERVER_PREFERENCE
    # Python can select only one curve. If several are listed, its default curves apply, which are all secure.
    if len(tls.curve_preferences) == 1:
        (curve,) = tls.curve_preferences
        try:
            context.set_ecdh_curve(_CURVES[curve])
        # The Python of Debian 12 can't select X25519, and neither can one in FIPS mode.
        except ssl.SSLError, ValueError:
            faults.add(
                f"{path}.curve_preferences", f"expected another curve: this Python can't select {curve}"
            )


def _load_certificate(context: ssl.SSLContext, certificate: _Pem, key: _Pem, faults: Faults) -> None:
    try:
        with _as_file(certificate.content) as certificate_path, _as_file(key.content) as key_path:
            # Without the callback, OpenSSL asks for a passphrase on the terminal.
            context.load_cert_chain(certificate_path, key_path, password=_no_passphrase)
    except _PassphraseError:
        faults.add(key.path, "expected a key without a passphrase")
    except OSError as error:
        if getattr(error, "reason", None) == "KEY_VALUES_MISMATCH":
            faults.add(key.path, "expected the key of the certificate, got the key of a different one")
        else:
            faults.add(certificate.path, f"expected a certificate and its key as PEM: {_words(error)}")


def _load_authority(context: ssl.SSLContext, authority: _Pem, faults: Faults) -> None:
    try:
        with _as_file(authority.content) as path:
            context.load_verify_locations(path)
    except OSError as error:
        faults.add(authority.path, f"expected certificates as PEM: {_words(error)}")


class _PassphraseError(Exception):
    pass


def _no_passphrase() -> str:
    raise _PassphraseError


def _words(error: OSError) -> str:
    reason = getattr(error, "reason", None) or "not well-formed"
    return str(reason).replace("_", " ").lower()


@contextmanager
def _as_file(content: bytes) -> Iterator[str]:
    """Write ``content`` to a file in memory, because OpenSSL can only load files. Yield its path."""
    # Call the C library directly. The Python in the release packages lacks os.memfd_create, because it is
    # built for an older glibc.
    descriptor = ctypes.CDLL(None, use_errno=True).memfd_create(b"tls", _MFD_CLOEXEC)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    with os.fdopen(descriptor, "wb") as file:
        file.write(content)
        file.flush()
        yield f"/proc/self/fd/{file.fileno()}"
