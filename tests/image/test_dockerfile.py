"""The Dockerfile matches the package. test_image.py builds and runs the image."""

import fnmatch
import re
import shlex
import tomllib
from pathlib import Path

import pytest

from raft_exporter import __version__

ROOT = Path(__file__).parents[2]
TEXT = (ROOT / "Dockerfile").read_text()
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
PACKED = PROJECT["tool"]["hatch"]["build"]["targets"]["wheel"]


def arguments_of(instruction):
    """Return the arguments of each line with this instruction."""
    lines = re.findall(rf"^{instruction} (.*)", TEXT.replace("\\\n", " "), re.MULTILINE)
    return [shlex.split(line) for line in lines]


def copied():
    """Return the files of the repository that the Dockerfile copies."""
    return [each for line in arguments_of("COPY") if not line[0].startswith("--from") for each in line[:-1]]


def is_in_build_context(path: str) -> bool:
    """Return whether .dockerignore includes a file. The last matching pattern decides."""
    parts = Path(path).parts
    names = ["/".join(parts[:end]) for end in range(1, len(parts) + 1)]
    inside = True
    for line in (ROOT / ".dockerignore").read_text().splitlines():
        pattern = line.strip().removeprefix("!").removeprefix("**/")
        if pattern and not pattern.startswith("#") and any(fnmatch.fnmatch(name, pattern) for name in names):
            inside = line.startswith("!")
    return inside


def test_the_package_supports_the_python_of_the_base_image():
    (minor,) = re.findall(r"^ARG BASE=python:3\.(\d+)-slim-[a-z]+$", TEXT, re.MULTILINE)
    (floor,) = re.findall(r">=3\.(\d+)$", PROJECT["project"]["requires-python"])
    assert int(minor) >= int(floor)


def test_all_copied_files_exist_and_are_in_the_build_context():
    for source in copied():
        found = list(ROOT.glob(source))
        assert found, source
        assert all(is_in_build_context(str(path.relative_to(ROOT))) for path in found), source


def files(pattern: str) -> set[Path]:
    found = {path for place in ROOT.glob(pattern) for path in (place, *place.rglob("*"))}
    return {path for path in found if path.is_file() and "__pycache__" not in path.parts}


def test_all_files_of_the_wheel_are_copied():
    packed = [*PACKED["packages"], *PACKED["force-include"], "pyproject.toml", "DESCRIPTION.md", "LICENSE"]
    needed = set().union(*map(files, packed))
    assert len(needed) > 100
    assert needed - set().union(*map(files, copied())) == set()


@pytest.mark.parametrize(
    "name", [".git/config", ".env", "tests/conftest.py", "build/raftnode", "deploy/x.pem"]
)
def test_other_files_are_not_in_the_build_context(name):
    assert not is_in_build_context(name)


def test_the_build_lock_is_a_part_of_the_development_lock():
    def locked(name: str) -> dict[str, str]:
        text = (ROOT / name).read_text()
        return dict(re.findall(r"^(\S+==\S+)(.*?)(?=^\S|\Z)", text, re.MULTILINE | re.DOTALL))

    build, development = locked("requirements-build.lock"), locked("requirements-dev.lock")
    assert build.items() <= development.items()
    names = {re.split(r"[=;]", each)[0] for each in build}
    assert {re.split(r"[>=]", each)[0] for each in PROJECT["build-system"]["requires"]} <= names


def test_the_labels_match_the_package():
    prefix = "org.opencontainers.image."
    labels = dict(part.split("=", 1) for line in arguments_of("LABEL") for part in line)
    project = PROJECT["project"]
    expected = {
        "title": project["name"],
        "description": project["description"],
        "version": __version__,
        "licenses": project["license"],
    }
    assert {name: labels[prefix + name] for name in expected} == expected
