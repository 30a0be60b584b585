"""TLS for all sources: client contexts, the meaning of certificate errors, and TLS on an open connection."""

import contextlib
import functools
import ssl
from pathlib import Path
from typing import Any, Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.config.schema import TlsConfig
from raft_exporter.health.inputs.certificates import Certificate
from raft_exporter.runtime.errors import NodeError, TlsError, system_reason

_PIECE: Final = 64 * 1024
_SIGNS: Final = {
    2: Sign.OTHER_CA,  # UNABLE_TO_GET_ISSUER_CERT
    7: Sign.OTHER_CA,  # CERT_SIGNATURE_FAILURE: the other CA has the same name
    10: Sign.EXPIRED,  # CERT_HAS_EXPIRED
    18: Sign.OTHER_CA,  # DEPTH_ZERO_SELF_SIGNED_CERT
    19: Sign.OTHER_CA,  # SELF_SIGNED_CERT_IN_CHAIN
    20: Sign.OTHER_CA,  # UNABLE_TO_GET_ISSUER_CERT_LOCALLY
    62: Sign.CERTIFICATE_LACKS_NAME,  # HOSTNAME_MISMATCH
    64: Sign.CERTIFICATE_LACKS_NAME,  # IP_ADDRESS_MISMATCH
}
"""What each of OpenSSL's X509_V_ERR codes shows about the server's certificate, such as its expiry."""
_NO_TLS: Final = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "PACKET_LENGTH_TOO_LONG")


def tls_context(tls: TlsConfig, authorities: str | None = None) -> ssl.SSLContext:
    """Create the context for client connections. NodeError if a file is not valid.

    ``authorities`` are trusted CAs as PEM, in place of a file.
    """
    file = None
    try:
        for file in filter(None, tls.files):
            Path(file).open("rb").close()  # OpenSSL does not say which file is missing
        file = tls.ca_file
        context = ssl.create_default_context(cafile=file, cadata=authorities)
        if tls.cert_file is not None:
            file = tls.cert_file
            context.load_cert_chain(file, tls.key_file, password=_no_passphrase)
    except OSError as error:
        is_no_pem = isinstance(error, ssl.SSLError) and error.reason is None
        reason = "expected a certificate and its key as PEM" if is_no_pem else system_reason(error)
        raise NodeError("tls", f"TLS files: {reason}: {file}") from error
    # Python rejects private CAs without a key usage or authority key identifier. Go and curl do not.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if not tls.verify:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    return context


@functools.cache
def unverified_context() -> ssl.SSLContext:
    """Return a context that accepts any certificate. Use it only to find out whether a port speaks TLS."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def certificate_of(connection: ssl.SSLObject) -> Certificate | None:
    """Return the certificate of the other side. None if it is not verified."""
    fields: dict[str, Any] | None = connection.getpeercert()
    if not fields:
        return None
    return Certificate(
        unix_start=ssl.cert_time_to_seconds(fields["notBefore"]),
        unix_end=ssl.cert_time_to_seconds(fields["notAfter"]),
        issuer=str(fields["issuer"]),
        dns_names=frozenset(name for kind, name in fields.get("subjectAltName", ()) if kind == "DNS"),
        chain=verified_chain(connection),
    )


def verified_chain(connection: ssl.SSLObject) -> bytes:
    """Return the certificate of the other side, and the CAs that have verified it, as PEM."""
    return "".join(map(ssl.DER_cert_to_PEM_cert, connection.get_verified_chain())).encode()


def sign_of(error: BaseException | None) -> Sign | None:
    """Return what a connection's error, or an error that caused it, shows about the server's certificate."""
    if error is None:
        return None
    return _SIGNS.get(getattr(error, "verify_code", 0)) or sign_of(error.__cause__)


def is_plain_answer(error: object) -> bool:
    """Return whether a TLS handshake has failed because the other side has answered in plain HTTP."""
    return getattr(error, "reason", None) in _NO_TLS


def _no_passphrase() -> str:
    """Reject an encrypted key.

    Without this callback, OpenSSL would ask for the passphrase on the terminal.
    """
    raise OSError(None, "expected a key without a passphrase")


class TlsLayer:
    """Encrypts and decrypts the data of a connection whose socket the caller owns.

    Unlike with asyncio's own TLS, the handshake has no timeout, and the caller can always read the state of
    the socket. The probes need both to tell a frozen process from a dead host.
    """

    def __init__(self, context: ssl.SSLContext, server_name: str | None) -> None:
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=server_name)
        self.established = False
        """Whether the handshake is complete. Data can be sent only after it."""
        self.ended = False
        """Whether the other side ended TLS."""

    @property
    def certificate(self) -> Certificate | None:
        """The certificate of the other side. None if it is not verified."""
        return certificate_of(self._tls) if self.established else None

    def begin(self) -> None:
        """Begin the handshake."""
        with contextlib.suppress(ssl.SSLWantReadError):
            self._tls.do_handshake()

    def received(self, data: bytes) -> bytes:
        """Return the decrypted content of received data. TlsError if TLS fails."""
        self._incoming.write(data)
        decrypted = bytearray()
        try:
            if not self.established:
                self._tls.do_handshake()
                self.established = True
            while piece := self._tls.read(_PIECE):
                decrypted += piece
            self.ended = True
        except ssl.SSLWantReadError:
            pass
        except ssl.SSLError as error:
            raise TlsError(_reason(error)) from error
        return bytes(decrypted)

    def send(self, data: bytes) -> None:
        """Encrypt data after the handshake. TlsError if TLS fails."""
        try:
            self._tls.write(data)
        except ssl.SSLError as error:
            raise TlsError(_reason(error)) from error

    def end(self) -> None:
        """Prepare the message that closes TLS. :meth:`outgoing` then returns it."""
        if self.established:
            with contextlib.suppress(ssl.SSLError):
                self._tls.unwrap()

    def outgoing(self) -> bytes:
        """Return the data to send since the last call. After an error, that is a TLS alert."""
        return self._outgoing.read()


def _reason(error: ssl.SSLError) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"the certificate is not trusted: {error.verify_message}"
    return f"TLS: {system_reason(error)}"
