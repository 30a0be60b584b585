"""Writes and reads a bundle: a tar file with everything that the sidecars of a cluster know.

The command ``bundle`` writes the file for a support ticket or a post-mortem. ``report`` and ``rehearse`` read
it. The file has one folder for each sidecar.
"""

from __future__ import annotations

import bz2
import codecs
import gzip
import io
import lzma
import tarfile
import zlib
from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple, TypeVar

import msgspec
from msgspec import Struct

from raft_exporter.runtime.errors import StoreError, system_reason
from raft_exporter.runtime.text import one_line

_T = TypeVar("_T")

CLUSTER: Final = "cluster.json"
EVENTS: Final = "events.json"
WRITES: Final = "writes.json"
EVIDENCE: Final = "evidence.jsonl.gz"
DOCUMENTS: Final = {
    CLUSTER: "/api/v1/cluster",
    EVENTS: "/api/v1/events",
    WRITES: "/api/v1/writes",
    "checkup.json": "/api/v1/checkup",
    "configuration.json": "/api/v1/configuration",
    "metrics.txt": "/metrics",
    EVIDENCE: "/api/v1/evidence",
}
"""The files of each sidecar, and the path of the request for each."""
ERROR: Final = "error.txt"
"""The file that says why a sidecar lacks some files."""
INDEX: Final = "bundle.json"

_MIB: Final = 1 << 20
MAX_FILE: Final = 64 * _MIB
"""The maximum size of one file that a command reads from a bundle, in bytes."""
_MAX_READ: Final = 256 * _MIB
"""The maximum size of all files together that a command reads from a bundle, in bytes."""
_MAX_UNPACKED: Final = 4096 * _MIB
_MAX_ENTRIES: Final = 10_000
_MAX_FOLDER: Final = 200

_TAR_MAGIC: Final = slice(257, 262)


class Index(Struct, frozen=True):
    """The content of ``bundle.json``: when the bundle was written, and the order of its folders.

    The archive itself loses both if a user unpacks the files, and packs them again.
    """

    written_at: float
    folders: tuple[str, ...]


class File(NamedTuple):
    """A file in a bundle, with the Unix time of its last change."""

    path: PurePosixPath
    content: bytes
    changed_at: float

    def decoded(self, kind: type[_T], source: object) -> _T:
        """Return the decoded content of a JSON file. If it is invalid, StoreError names ``source``."""
        try:
            return msgspec.json.decode(self.content.removeprefix(codecs.BOM_UTF8), type=kind)
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
            raise _error(source, f"expected a valid {self.path}, got something else: {error}") from error


def write(path: Path, files: Mapping[str, Mapping[str, bytes]], at: float) -> None:
    """Write a new bundle with the files of each member, created at the Unix time ``at``.

    Only its owner can read it, because it has addresses, names and reasons.
    """
    folders = _folders(files)
    contents = {
        f"{folder}/{name}": content
        for folder, documents in zip(folders, files.values(), strict=True)
        for name, content in documents.items()
    }
    contents[INDEX] = msgspec.json.encode(Index(at, folders))
    try:
        path.touch(0o600, exist_ok=False)
        with path.open("wb") as file, tarfile.open(fileobj=file, mode="w:gz") as archive:
            for name, content in contents.items():
                info = tarfile.TarInfo(name)
                info.size, info.mtime = len(content), int(at)
                archive.addfile(info, io.BytesIO(content))
    except OSError as error:
        raise StoreError(f"{path}: {system_reason(error)}") from error


def _folders(members: Iterable[str]) -> tuple[str, ...]:
    """Return a safe, unique folder name for each member, even on a file system that ignores case."""
    folders, used = [], {INDEX}
    for member in members:
        safe = "".join(char if char.isalnum() or char in "-_." else "_" for char in member)
        folder = base = safe.encode()[:_MAX_FOLDER].decode(errors="ignore").strip(".") or "_"
        number = 1
        while folder.casefold() in used:
            number += 1
            folder = f"{base}-{number}"
        used.add(folder.casefold())
        folders.append(folder)
    return tuple(folders)


def read(path: Path, names: Collection[str]) -> Iterator[File]:
    """Yield the files of a bundle that have one of these names, in any folder. StoreError if that fails."""
    try:
        with path.open("rb") as file:
            yield from _read(file, path, names)
    except OSError as error:
        raise StoreError(f"{path}: {system_reason(error)}") from error


def read_evidence(path: Path) -> bytes:
    """Return the evidence of the first sidecar in a bundle.

    If the file is not an archive, it is taken to be the evidence itself, and its whole content is returned.
    """
    try:
        with path.open("rb") as file:
            if not _is_archive(file.peek(_MIB)):
                return _whole(file, path)
            files = {each.path: each for each in _read(file, path, {EVIDENCE, INDEX})}
    except OSError as error:
        raise StoreError(f"{path}: {system_reason(error)}") from error
    for index in (each for each in files.values() if each.path.name == INDEX):
        for folder in index.decoded(Index, path).folders:
            if found := files.get(index.path.parent / folder / EVIDENCE):
                return found.content
    return next((each.content for each in files.values() if each.path.name == EVIDENCE), b"")


def _whole(file: io.BufferedReader, source: Path) -> bytes:
    content = io.BytesIO()
    while piece := file.read(_MIB):
        content.write(piece)
        if content.tell() > _MAX_READ:
            raise _error(source, f"expected at most {_MAX_READ // _MIB} MiB, got more")
    return content.getvalue()


def _is_archive(start: bytes) -> bool:
    try:
        return _Unpacked(io.BufferedReader(io.BytesIO(start))).read(512)[_TAR_MAGIC] == b"ustar"
    except (EOFError, OSError, zlib.error, lzma.LZMAError):
        return False


class _Unpacked:
    """Reads a file, and decompresses it if necessary. OverflowError if the result is too large.

    Reading up to the end verifies the checksum of a compressed file.
    """

    def __init__(self, file: io.BufferedReader) -> None:
        start = file.peek(6)
        self._file: io.BufferedIOBase = file
        if start.startswith(b"\x1f\x8b"):
            self._file = gzip.GzipFile(fileobj=file)
        elif start.startswith(b"BZh"):
            self._file = bz2.BZ2File(file)
        elif start.startswith(b"\xfd7zXZ"):
            self._file = lzma.LZMAFile(file)  # noqa: SIM115 - the caller closes ``file``
        self._count = 0

    def read(self, size: int) -> bytes:
        piece = self._file.read(size)
        self._count += len(piece)
        if self._count > _MAX_UNPACKED:
            raise OverflowError(f"at most {_MAX_UNPACKED // _MIB} MiB after unpacking")
        return piece


def _read(file: io.BufferedReader, source: Path, names: Collection[str]) -> Iterator[File]:
    if file.peek(4).startswith(b"PK\x03\x04"):
        raise _error(source, "expected a bundle, got a zip file: unpack it, or pack its files with tar")
    unpacked, total, number = _Unpacked(file), 0, 0
    try:
        with tarfile.open(fileobj=unpacked, mode="r|") as archive:  # type: ignore[call-overload]
            for number, entry in enumerate(archive, 1):
                path = PurePosixPath(entry.name)
                size = entry.size if path.name in names else 0
                total += size
                _check_limits(path, number, size, total)
                if path.name in names and entry.isfile():
                    yield File(path, archive.extractfile(entry).read(), float(entry.mtime))
            while number and (rest := archive.fileobj.read(_MIB)):
                # tarfile stops at a damaged header without an error, so any data after its end means damage.
                if rest.strip(b"\0"):
                    raise tarfile.ReadError("data after the last file")
    except OverflowError as error:
        raise _error(source, f"expected {error}, got more") from error
    except MemoryError as error:
        raise _error(source, "not enough memory to read it") from error
    except (
        tarfile.TarError,
        EOFError,
        OSError,
        ValueError,
        RecursionError,
        zlib.error,
        lzma.LZMAError,
    ) as error:
        is_foreign = not number and isinstance(error, tarfile.TarError)
        got = "something else" if is_foreign else "a damaged or incomplete file"
        raise _error(source, f"expected a bundle written by raft-exporter, got {got}: {error}") from error


def _check_limits(path: PurePosixPath, number: int, size: int, total: int) -> None:
    if number > _MAX_ENTRIES:
        raise OverflowError(f"at most {_MAX_ENTRIES} files")
    if size > MAX_FILE:
        raise OverflowError(f"at most {MAX_FILE // _MIB} MiB in {path}")
    if total > _MAX_READ:
        raise OverflowError(f"at most {_MAX_READ // _MIB} MiB in the files to read")


def _error(source: object, text: str) -> StoreError:
    return StoreError(one_line(f"{source}: {text}"))
