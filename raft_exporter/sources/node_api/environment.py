"""The environment variables that the tools of each system read to find a node."""

import os
from typing import Final

from msgspec import Struct

from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.urls import parse_api_url
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.secret import Secret

_YES: Final = {"1", "t", "true"}
_NO: Final = {"0", "f", "false"}


class Variables(Struct, frozen=True):
    """The environment variables of one system's CLI, such as ``VAULT_ADDR``, and their values.

    ``address`` and ``token`` are the names of two variables. The names of the TLS variables begin with
    ``prefix``, as in ``BAO_CACERT``. If a TLS variable is not set, the one that begins with ``fallback``
    applies, such as ``VAULT_CACERT``.
    """

    prefix: str
    address: str
    token: str
    fallback: str = ""

    @property
    def url(self) -> str | None:
        """The URL of the node, or None without a valid one."""
        return self.url_or("")

    def url_or(self, default: str) -> str | None:
        """Return the node's URL, from the variable or else from ``default``.

        Return None if both are empty, or if the URL is invalid.
        """
        address = os.environ.get(self.address) or default
        if address and "://" not in address:  # only Consul's CLI accepts an address without a scheme
            address = f"http://{address}"
        if self._is("HTTP_SSL", _YES) and address.startswith("http://"):
            address = address.replace("http", "https", 1)
        try:
            return parse_api_url(address) if address else None
        except ConfigError:
            return None

    @property
    def secret(self) -> Secret | None:
        """The token in the environment variable, or None if that is not set."""
        token = os.environ.get(self.token, "").strip()
        return Secret(token) if token else None

    @property
    def tls(self) -> TlsConfig:
        """The settings for an https URL."""
        return TlsConfig(
            ca_file=self._text("CACERT"),
            cert_file=self._text("CLIENT_CERT"),
            key_file=self._text("CLIENT_KEY"),
            server_name=self._text("TLS_SERVER_NAME"),
            verify=not self._is("SKIP_VERIFY", _YES) and not self._is("HTTP_SSL_VERIFY", _NO),
        )

    @property
    def ca_path(self) -> str | None:
        """The directory with CA certificates."""
        return self._text("CAPATH")

    def _text(self, name: str) -> str | None:
        values = (os.environ.get(f"{prefix}{name}") for prefix in (self.prefix, self.fallback) if prefix)
        return next(filter(None, values), None)

    def _is(self, name: str, words: set[str]) -> bool:
        return (self._text(name) or "").lower() in words
