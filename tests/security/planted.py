"""Create unique secrets, and search for them in the output of a program."""

import base64
import html
import json
import secrets
from collections.abc import Iterable, Iterator
from typing import Final
from urllib.parse import quote, quote_plus

_HALF: Final = 12
"""How many bytes of each end to search for. So truncated secrets are found too."""


class PlantedSecrets:
    """The secrets by name."""

    def __init__(self) -> None:
        self._patterns: dict[str, frozenset[bytes]] = {}

    def text(self, name: str) -> str:
        """Create a secret of printable ASCII characters. Some of them are escaped in a URL."""
        text = f"Zq+{secrets.token_hex(5)}/{secrets.token_hex(5)}=Xv"
        self.add(name, text)
        return text

    def add(self, name: str, value: str | bytes) -> None:
        """Search for an existing secret."""
        whole = value if isinstance(value, bytes) else value.encode()
        self._patterns[name] = frozenset(form for end in _ends(whole) for form in _forms(end))

    def find(self, output: bytes, *, ignore: Iterable[str] = ()) -> list[str]:
        """Return the names of the secrets that the output contains in any encoding, except ``ignore``."""
        # Base64 text can contain line breaks, also escaped ones.
        joined = output.replace(b"\\n", b"").replace(b"\n", b"")
        names = self._patterns.keys() - set(ignore)
        return sorted(
            name for name in names if any(form in output or form in joined for form in self._patterns[name])
        )


def _ends(whole: bytes) -> Iterator[bytes]:
    yield whole[:_HALF]
    yield whole[-_HALF:]


def _forms(value: bytes) -> Iterator[bytes]:
    yield value
    yield value.hex().encode()
    yield value.hex().upper().encode()
    yield value.hex(":").encode()
    for offset in range(3):
        # Remove the characters that depend on the bytes before and after the secret.
        first = (offset * 8 + 5) // 6
        last = (offset + len(value)) * 8 // 6
        encoded = base64.b64encode(bytes(offset) + value + bytes(3))[first:last]
        yield encoded
        yield encoded.replace(b"+", b"-").replace(b"/", b"_")
    text = value.decode("latin-1")
    for escaped in (quote(text, safe=""), quote(text), quote_plus(text), html.escape(text)):
        yield escaped.encode()
        yield escaped.lower().encode()
    yield json.dumps(text)[1:-1].encode()
    yield repr(text)[1:-1].encode()
    yield repr(value)[2:-1].encode()
