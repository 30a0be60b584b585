"""deploy/packages: run the scripts in the order and with the arguments of dpkg and rpm."""

import json
import os
import re
import subprocess

import pytest
from cyclonedx.model.bom import Bom

from raft_exporter import __version__
from tests.deploy.package import PACKAGE, ROOT

FILES = {
    "etc/raft-exporter/raft-exporter.yml",
    "var/lib/raft-exporter/raft-exporter.db",
    "var/lib/raft-exporter@nomad/raft-exporter.db",
}
STEPS = {
    "deb upgrade": ["preremove upgrade", "postremove upgrade", "postinstall configure"],
    "rpm upgrade": ["postinstall 2", "preremove 1", "postremove 1"],
    "deb removal": ["preremove remove", "postremove remove"],
    "rpm removal": ["preremove 0", "postremove 0"],
    "deb purge": ["preremove remove", "postremove remove", "postremove purge"],
}
REMOVAL = ["disable", "disable", "disable", "stop", "stop"]
"""For the sidecar, its template, and the unit that delays a stop."""


def run(root, steps):
    """Run scripts with all paths below ``root``. Return what they tell systemctl to do with a service."""
    printed = ""
    for name, argument in map(str.split, steps):
        text = (ROOT / PACKAGE["scripts"][name]).read_text().replace(" /", " ./")
        text = text.replace("-g raft-exporter", f"-g {os.getgid()}")
        commands = 'systemctl() { echo "$@"; }; alias systemd-sysusers=true\n'
        printed += subprocess.check_output(["sh", "-c", commands + text, name, argument], cwd=root, text=True)
    return re.findall(r"(\S+) raft-", printed)


@pytest.mark.parametrize(
    ("change", "actions", "kept"),
    [
        ("deb upgrade", ["try-restart"], FILES),
        ("rpm upgrade", ["try-restart"], FILES),
        ("deb removal", REMOVAL, FILES),
        ("rpm removal", REMOVAL, FILES),
        ("deb purge", REMOVAL, set()),
    ],
)
def test_only_a_removal_stops_the_sidecar_and_only_a_purge_deletes_its_files(tmp_path, change, actions, kept):
    (tmp_path / "run/systemd/system").mkdir(parents=True)
    for name in FILES:
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).touch()
    assert run(tmp_path, STEPS[change]) == actions
    assert {name for name in FILES if (tmp_path / name).exists()} == kept


def test_an_installation_into_an_image_needs_no_running_systemd(tmp_path):
    assert run(tmp_path, ["postinstall configure"]) == []
    assert (tmp_path / "etc/raft-exporter").stat().st_mode & 0o777 == 0o750


def test_the_checksums_cover_each_file_and_the_sbom_even_after_a_second_run(tmp_path):
    (tmp_path / "images").mkdir()  # as in the release workflow
    for content in ("first", "second"):
        (tmp_path / "a package.deb").write_text(content)
        subprocess.run([ROOT / "scripts/inventory", tmp_path], check=True)
    checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=tmp_path, text=True)
    names = [line.rpartition(": ")[0] for line in checked.splitlines()]
    assert names == ["a package.deb", f"raft-exporter-{__version__}.cdx.json"]


def test_the_sbom_has_each_locked_dependency(tmp_path):
    subprocess.run([ROOT / "scripts/inventory", tmp_path], check=True)
    sbom = Bom.from_json(json.loads((tmp_path / f"raft-exporter-{__version__}.cdx.json").read_text()))
    lines = (ROOT / "requirements.lock").read_text().splitlines()
    locked = {line.split()[0] for line in lines if line[:1].isalnum()}
    assert {f"{each.purl.name}=={each.purl.version}" for each in sbom.components} == locked
    assert sbom.metadata.component.version == __version__


@pytest.mark.parametrize("file", ["Makefile", ".github/workflows/release.yml"])
def test_a_local_build_and_a_release_write_them_with_one_script(file):
    text = (ROOT / file).read_text()
    assert re.search(r"(?m)^\s+scripts/inventory$", text)
    assert not re.search("sha256sum|cyclonedx", text)
