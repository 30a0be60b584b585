"""Writes and reads a bundle: a tar file with everything that the sidecars of a cluster know.

The command ``bundle`` writes the file for a support ticket or a post-mortem. ``report`` and ``rehearse`` read
it. The file has one folder for each sidecar.
"""

import codecs
import io
import lzma
import tarfile
import zlib
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path, PurePosixPath
from typing import IO, BinaryIO, Final, NamedTuple

import msgspec
from msgspec import Struct

from raft_exporter.runtime.errors import StoreError, system_reason
from raft_exporter.runtime.text import one_line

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
HOST: Final = "host.json"
"""The facts about the host on which the command ran. Only the folder of that host's sidecar has the file."""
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

_DAMAGE: Final = (tarfile.TarError, EOFError, OSError, ValueError, RecursionError, zlib.error, lzma.LZMAError)
"""The errors that ``tarfile`` and its decompressors raise for a damaged file."""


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

    def decoded[T](self, kind: type[T], source: object) -> T:
        """Return the decoded content of a JSON file. If it is invalid, StoreError names ``source``."""
        with self.decoding(source):
            return msgspec.json.decode(self.content.removeprefix(codecs.BOM_UTF8), type=kind)

    @contextmanager
    def decoding(self, source: object) -> Iterator[None]:
        """Turn an error about the JSON in this file into a StoreError that names ``source``."""
        try:
            yield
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
    with _opened(path) as file:
        yield from _read(file, path, names)


def read_evidence(path: Path) -> bytes:
    """Return the evidence of the first sidecar in a bundle.

    If the file is not an archive, it is taken to be the evidence itself, and its whole content is returned.
    """
    with _opened(path) as file:
        is_archive = _is_archive(file)
        file.seek(0)
        if not is_archive:
            return _whole(file, path)
        files = {each.path: each for each in _read(file, path, {EVIDENCE, INDEX})}
    for index in (each for each in files.values() if each.path.name == INDEX):
        for folder in index.decoded(Index, path).folders:
            if found := files.get(index.path.parent / folder / EVIDENCE):
                return found.content
    return next((each.content for each in files.values() if each.path.name == EVIDENCE), b"")


@contextmanager
def _opened(path: Path) -> Iterator[BinaryIO]:
    """Open a file. A pipe is read into memory, because ``tarfile`` must seek to find the compression."""
    try:
        with path.open("rb") as file:
            yield file if file.seekable() else io.BytesIO(_whole(file, path))
    except OSError as error:
        raise StoreError(f"{path}: {system_reason(error)}") from error


def _whole(file: IO[bytes], source: Path) -> bytes:
    """Read a file in pieces. A single read from an archive would need twice the memory."""
    content = io.BytesIO()
    while piece := file.read(_MIB):
        content.write(piece)
        if content.tell() > _MAX_READ:
            raise _error(source, f"expected at most {_MAX_READ // _MIB} MiB, got more")
    return content.getvalue()


def _is_archive(file: BinaryIO) -> bool:
    with suppress(*_DAMAGE, OverflowError, MemoryError):
        return tarfile.is_tarfile(file)
    return False


def _read(file: BinaryIO, source: Path, names: Collection[str]) -> Iterator[File]:
    if file.read(4) == b"PK\x03\x04":
        raise _error(source, "expected a bundle, got a zip file: unpack it, or pack its files with tar")
    file.seek(0)
    total, number = 0, 0
    try:
        with tarfile.open(fileobj=file, mode="r:*") as archive:
            for number, entry in enumerate(archive, 1):
                path = PurePosixPath(entry.name)
                size = entry.size if path.name in names else 0
                total += size
                _check_limits(path, number, size, total)
                _check_unpacked(archive.offset)
                if path.name in names and entry.isfile() and (content := archive.extractfile(entry)):
                    yield File(path, _whole(content, source), float(entry.mtime))
            # Reading up to the end verifies the checksum of a compressed file.
            while number and (rest := archive.fileobj.read(_MIB)):
                _check_unpacked(archive.fileobj.tell())
                # tarfile stops at a damaged header without an error, so any data after its end means damage.
                if rest.strip(b"\0"):
                    raise tarfile.ReadError("data after the last file")
    except OverflowError as error:
        raise _error(source, f"expected {error}, got more") from error
    except MemoryError as error:
        raise _error(source, "not enough memory to read it") from error
    except _DAMAGE as error:
        is_foreign = not number and isinstance(error, tarfile.TarError)
        got = "something else" if is_foreign else f"a damaged or incomplete file: {error}"
        raise _error(source, f"expected a bundle written by raft-exporter, got {got}") from error


def _check_unpacked(position: int) -> None:
    if position > _MAX_UNPACKED:
        raise OverflowError(f"at most {_MAX_UNPACKED // _MIB} MiB after unpacking")


def _check_limits(path: PurePosixPath, number: int, size: int, total: int) -> None:
    if number > _MAX_ENTRIES:
        raise OverflowError(f"at most {_MAX_ENTRIES} files")
    if size > MAX_FILE:
        raise OverflowError(f"at most {MAX_FILE // _MIB} MiB in {path}")
    if total > _MAX_READ:
        raise OverflowError(f"at most {_MAX_READ // _MIB} MiB in the files to read")


def _error(source: object, text: str) -> StoreError:
    return StoreError(one_line(f"{source}: {text}"))
