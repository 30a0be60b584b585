"""Private keys in forms that the sidecar must refuse."""

from cryptography.hazmat.primitives import serialization


def locked(key: bytes) -> bytes:
    """The same key, with a passphrase."""
    found = serialization.load_pem_private_key(key, None)
    form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    return found.private_bytes(*form, serialization.BestAvailableEncryption(b"hush"))
