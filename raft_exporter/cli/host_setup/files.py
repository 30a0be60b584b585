"""Reads and writes the secrets and TLS files of a sidecar. Each write is atomic."""

import codecs
import glob
import os
import re
import shutil
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, Final

import click

from raft_exporter.config.secret_dir import SECRET, WEB_TOKEN
from raft_exporter.runtime.errors import SetupError, system_reason
from raft_exporter.runtime.secret import Secret, secret_lines
from raft_exporter.runtime.text import read_utf8

NODE_TOKEN: Final = "node.token"  # noqa: S105 - the name of the file
PASSWORD: Final = "web.password"  # noqa: S105 - the name of the file
"""The password for Prometheus and people. Only a sidecar with TLS has it."""
CA, CERT, KEY = "ca.pem", "client.pem", "client.key"
OWN_SECRETS: Final = (SECRET, WEB_TOKEN)
"""The files with random secrets that ``setup`` generates, and that all sidecars of a cluster share."""
TLS_FILES: Final = (CA, CERT, KEY)
FILE_NAMES: Final = (*OWN_SECRETS, PASSWORD, *TLS_FILES, NODE_TOKEN)

_MAX_BYTES: Final = 4 << 20
_MAX_PASSWORD: Final = 72
"""bcrypt accepts no more bytes."""
_BLOCK: Final = re.compile(r"-----BEGIN ([A-Z ]+)-----\n[^-]+\n-----END \1-----")


@dataclass(frozen=True)
class Content:
    """The text of a file, and where that text came from.

    ``origin`` names the source in errors and warnings. Examples are a path, and "the join file".
    """

    text: str = field(repr=False)
    origin: str

    @property
    def token(self) -> Secret:
        """The text as a token. SetupError if it can't be sent in a header."""
        if not re.fullmatch("[!-~]+", self.text.strip()):
            raise SetupError(f"{self.origin}: expected only a token, without spaces")
        return Secret(self.text.strip())

    @property
    def password(self) -> Secret:
        """The text as the password that Prometheus would send. SetupError if it can't be one."""
        text = self.text.strip()
        if not text.isprintable():
            raise SetupError(f"{self.origin}: expected a password on one line, without invisible characters")
        if (size := len(text.encode())) > _MAX_PASSWORD:
            raise SetupError(
                f"{self.origin}: expected a password of at most {_MAX_PASSWORD} bytes, got {size}"
            )
        return Secret(text)


def old_version(path: Path) -> Path:
    """Return where a replaced file stays until the sidecar works with the new one."""
    return path.with_name(f"{path.name}.setup-old")


def new_version(path: Path) -> Path:
    """Return the path at which a new token is kept until the server accepts it."""
    return path.with_name(f"{path.name}.setup-new")


def read_file(name: str, path: Path) -> Content:
    """Read one of the :data:`FILE_NAMES`."""
    if name in TLS_FILES:
        return read_pem(name, path)
    return _read_password(path) if name == PASSWORD else read_secret(path)


def _read_password(path: Path) -> Content:
    """Read the file of which Prometheus gets a copy. Prometheus drops only the spaces around the text."""
    with _reading(path) as file:
        has_mark = file.read(len(codecs.BOM_UTF8)) == codecs.BOM_UTF8
    if has_mark:
        raise SetupError(
            f"{path} begins with a byte order mark (BOM), which Prometheus would send as a part of the "
            "password: save it without one"
        )
    return read_secret(path)


def read_secret(path: Path) -> Content:
    """Read a token or a secret."""
    lines = secret_lines(str(path))
    if not lines:
        raise SetupError(f"{path}: expected a secret, but the file is empty")
    return Content("".join(f"{line}\n" for line in lines), str(path))


def read_pem(name: str, path: Path) -> Content:
    """Read either the private key or the certificates from a PEM file, and drop the rest of the file.

    If ``name`` is ``KEY``, the result is the private key. For any other name, it is the certificates. So if a
    CA file also contains the CA's private key, ``setup`` does not copy that key.
    """
    kind = "PRIVATE KEY" if name == KEY else "CERTIFICATE"
    with _reading(path) as file:
        content = file.read(_MAX_BYTES)
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        raise SetupError(f"{path} begins with the byte order mark (BOM) of UTF-16: save it as UTF-8")
    # The blocks are ASCII. The comments around them can have any encoding, as in some bundles of CAs.
    text = "\n".join(map(str.strip, content.decode("ascii", "replace").splitlines()))
    blocks = [block[0] for block in _BLOCK.finditer(text) if block[1].endswith(kind)]
    if not blocks or "BEGIN ENCRYPTED" in blocks[0]:
        raise SetupError(f"{path}: expected a {kind.lower()} as PEM, without a passphrase")
    return Content("".join(f"{block}\n" for block in blocks), str(path))


def read_text(path: Path) -> str:
    """Return UTF-8 text without its byte order mark. ``-`` is standard input. SetupError if that fails."""
    with _reading(path) as file:
        return read_utf8(file, _MAX_BYTES)


@contextmanager
def _reading(path: Path) -> Iterator[IO[bytes]]:
    try:
        with click.open_file(str(path), "rb") as file:
            yield file
    except OSError as error:
        raise SetupError(f"{path}: {system_reason(error)}") from error
    except ValueError as error:
        raise SetupError(f"{path}: {error}") from None


def write_file(path: Path, text: str, group: int | None = None) -> None:
    """Write a file completely or not at all. Only its owner and ``group`` can read it."""
    with _replacing(path, group) as new:
        _write_through(new, text)
        os.chown(new, -1, -1 if group is None else group)
        new.chmod(0o600 if group is None else 0o640)


def rewrite_file(path: Path, text: str) -> None:
    """Replace the text of a file completely or not at all. Its owner, group and mode stay."""
    with _replacing(path, None) as new:
        _write_through(new, text)
        old = path.stat()
        os.chown(new, old.st_uid, old.st_gid)
        shutil.copymode(path, new)


def _write_through(path: Path, text: str) -> None:
    with path.open("w", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())


def replace_together(old: Mapping[Path, str], new: Mapping[Path, str], group: int) -> None:
    """Replace a certificate and its key, so that the two files match at every moment.

    ``old`` and ``new`` have the text of each file. During the change, both paths are links to one file with
    both parts, in which OpenSSL finds the part that it needs. That file is replaced in one step.
    """
    both = next(iter(new)).with_name("client.setup-both")
    write_file(both, "".join(old.values()), group)
    for path in new:
        with _replacing(path, group) as link:
            link.symlink_to(both.name)
    write_file(both, "".join(new.values()), group)
    for path, text in new.items():
        write_file(path, text, group)
    delete_file(both)


def delete_file(path: Path) -> None:
    """Delete a file, if it exists."""
    with _changing(path):
        path.unlink(missing_ok=True)


def allow_group(path: Path, group: int) -> None:
    """Let a group read a file."""
    with _changing(path):
        os.chown(path, -1, group)
        path.chmod(0o640)


@contextmanager
def _replacing(path: Path, group: int | None) -> Iterator[Path]:
    """Yield a temporary path at which the caller creates a file, and then rename that file to ``path``.

    The rename is atomic, so a reader sees either the old file or the complete new one.
    """
    with _changing(path):
        if group is not None and not path.parent.exists():
            path.parent.mkdir()
            os.chown(path.parent, -1, group)
            path.parent.chmod(0o750)
        prefix = f".setup-{path.name}-"
        # Remove the temporary folders that a killed run of ``setup`` has left behind.
        for left_over in path.parent.glob(f"{glob.escape(prefix)}*"):
            shutil.rmtree(left_over, ignore_errors=True)
        with tempfile.TemporaryDirectory(prefix=prefix, dir=path.parent) as folder:
            yield Path(folder, path.name)
            Path(folder, path.name).replace(path)


@contextmanager
def _changing(path: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise SetupError(
            f"can't write {path}: {system_reason(error)}. Fix that, and run setup again"
        ) from error
