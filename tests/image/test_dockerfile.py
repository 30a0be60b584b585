"""Check the text of the Dockerfile. test_image.py builds and runs the image."""

from __future__ import annotations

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

Instructions = list[tuple[str, str]]


def stages() -> list[Instructions]:
    """Return the instructions of each stage, as pairs of instruction and arguments."""
    lines = [line for line in TEXT.splitlines() if not line.startswith("#")]
    joined = re.sub(r"\\\n\s*", " ", "\n".join(lines))
    found: list[Instructions] = []
    for line in filter(None, joined.splitlines()):
        word, _, rest = line.partition(" ")
        if word == "FROM":
            found.append([])
        if found:
            found[-1].append((word, rest))
    return found


BUILD, FINAL = stages()


def arguments_of(word: str, stage: Instructions = FINAL) -> str:
    (rest,) = [rest for each, rest in stage if each == word]
    return rest


def copied() -> list[str]:
    """Return the sources that the first stage copies."""
    return [source for word, rest in BUILD if word == "COPY" for source in shlex.split(rest)[:-1]]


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


def test_both_stages_use_the_same_base_with_a_pinned_minor_version() -> None:
    assert [arguments_of("FROM", stage) for stage in (BUILD, FINAL)] == ["${BASE} AS build", "${BASE}"]
    base = re.search(r"^ARG BASE=python:(\d+)\.(\d+)-slim-[a-z]+$", TEXT, re.MULTILINE)
    assert base is not None
    (floor,) = re.findall(r">=3\.(\d+)$", PROJECT["project"]["requires-python"])
    assert (base[1], int(base[2]) >= int(floor)) == ("3", True)


def test_all_copied_files_exist_and_are_in_the_build_context() -> None:
    for source in copied():
        found = list(ROOT.glob(source))
        assert found, source
        assert all(is_in_build_context(str(path.relative_to(ROOT))) for path in found), source


def files(pattern: str) -> set[Path]:
    found = {path for place in ROOT.glob(pattern) for path in (place, *place.rglob("*"))}
    return {path for path in found if path.is_file() and "__pycache__" not in path.parts}


def test_all_files_of_the_wheel_are_copied() -> None:
    packed = [*PACKED["packages"], *PACKED["force-include"], "pyproject.toml", "README.md", "LICENSE"]
    needed = set().union(*map(files, packed))
    assert len(needed) > 100
    assert needed - set().union(*map(files, copied())) == set()


@pytest.mark.parametrize(
    "name", [".git/config", ".env", "tests/conftest.py", "build/raftnode", "deploy/x.pem"]
)
def test_other_files_are_not_in_the_build_context(name: str) -> None:
    assert not is_in_build_context(name)


def test_packages_are_installed_as_wheels_with_pinned_hashes() -> None:
    (both,) = [rest for word, rest in BUILD if word == "RUN" and "requirements" in rest]
    installs = [part for part in both.split("&&") if " install " in part]
    assert [re.findall(r"-r (\S+)", part) for part in installs] == [
        ["requirements-build.lock"],
        ["requirements.lock"],
    ]
    for part in installs:
        assert "--require-hashes" in part
        assert "--only-binary :all:" in part
    assert not re.search(r"apt-get|apk |curl|wget", TEXT)


def test_the_build_lock_is_a_part_of_the_development_lock() -> None:
    def locked(name: str) -> dict[str, str]:
        text = (ROOT / name).read_text()
        return dict(re.findall(r"^(\S+==\S+)(.*?)(?=^\S|\Z)", text, re.MULTILINE | re.DOTALL))

    build, development = locked("requirements-build.lock"), locked("requirements-dev.lock")
    assert build.items() <= development.items()
    names = {re.split(r"[=;]", each)[0] for each in build}
    assert {re.split(r"[>=]", each)[0] for each in PROJECT["build-system"]["requires"]} <= names


def test_the_container_does_not_run_as_root() -> None:
    user, group = map(int, arguments_of("USER").split(":"))
    assert min(user, group) > 0
    words = [word for word, _ in FINAL]
    assert not {"RUN", "COPY", "ADD"} & set(words[words.index("USER") :])


def test_the_labels_match_the_package() -> None:
    prefix = "org.opencontainers.image."
    labels = dict(part.split("=", 1) for part in shlex.split(arguments_of("LABEL")))
    project = PROJECT["project"]
    expected = {
        "title": project["name"],
        "description": project["description"],
        "version": __version__,
        "licenses": project["license"],
    }
    assert {name: labels[prefix + name] for name in expected} == expected
    runbook = re.search(r"(https://\S+)/blob/main/docs/", (ROOT / "rules" / "raft.alerts.yml").read_text())
    assert runbook is not None
    assert labels[prefix + "source"] == runbook[1]
    page = labels[prefix + "documentation"].removeprefix(f"{runbook[1]}/blob/main/")
    assert (ROOT / page).is_file()
