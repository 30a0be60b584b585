"""Copies the licence of each package that has a file in the bundle. It fails for a file of unknown origin.

Run it with the Python of the conda environment: licenses.py BUNDLE TARGET
"""

import json
import re
import shutil
import sys
from collections.abc import Iterator
from importlib.metadata import distributions
from pathlib import Path
from typing import Final, NamedTuple

_TEXT: Final = re.compile(r"\.dist-info/(licenses/|LICEN|COPYING|NOTICE)")
_PUBLIC_DOMAIN: Final = "blessing"
"""The SPDX name for SQLite, which has no licence."""


class Package(NamedTuple):
    """A package of conda or pip. ``texts`` are its licence files by name."""

    name: str
    licence: str
    files: set[Path]
    texts: dict[str, Path]


def conda_packages(prefix: Path) -> Iterator[Package]:
    """Yield the packages of conda. Their licences stay in its cache."""
    for file in prefix.glob("conda-meta/*.json"):
        record = json.loads(file.read_text())
        folder = Path(record["extracted_package_dir"], "info/licenses")
        texts = {str(path.relative_to(folder)): path for path in folder.rglob("*") if path.is_file()}
        files = {(prefix / name).resolve() for name in record["files"]}
        yield Package(f"{record['name']}-{record['version']}", record["license"], files, texts)


def pip_packages() -> Iterator[Package]:
    """Yield the packages that pip has installed."""
    for each in distributions():
        if (each.read_text("INSTALLER") or "").strip() == "pip":
            paths = {str(name): Path(str(name.locate())).resolve() for name in each.files or ()}
            texts = {
                name.split("/", 1)[1].removeprefix("licenses/"): path
                for name, path in paths.items()
                if _TEXT.search(name)
            }
            fields = each.metadata.json
            licence = str(fields.get("license_expression") or fields.get("license") or "see its text")
            yield Package(f"{each.name}-{each.version}", licence.splitlines()[0], set(paths.values()), texts)


def originals(bundle: Path, prefix: Path) -> set[Path]:
    """Return the originals of all files in the bundle. Each has the same relative path in the environment."""
    return {(prefix / path.relative_to(bundle)).resolve() for path in bundle.rglob("*") if path.is_file()}


def write(sources: set[Path], packages: list[Package], target: Path) -> None:
    """Write a folder for each package with one of these files, and an index. Exit if a text is missing."""
    if unknown := sources.difference(*(package.files for package in packages)):
        sys.exit(f"expected a package for each bundled file, found none for {min(unknown)}")
    used = sorted(
        (package for package in packages if package.files & sources), key=lambda each: each.name.lower()
    )
    for package in used:
        if "GPL" in package.licence and not re.search(" (WITH|OR) ", package.licence):
            sys.exit(f"{package.name}: expected a permissive licence, got {package.licence}")
        if not package.texts and package.licence != _PUBLIC_DOMAIN:
            sys.exit(f"{package.name}: expected the text of its licence")
        for name, path in package.texts.items():
            (target / package.name / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target / package.name / name)
    (target / "INDEX").write_text("".join(f"{package.name}: {package.licence}\n" for package in used))


if __name__ == "__main__":
    bundle, target = map(Path, sys.argv[1:])
    prefix = Path(sys.prefix)
    write(originals(bundle, prefix), [*conda_packages(prefix), *pip_packages()], target)
