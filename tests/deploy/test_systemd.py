"""deploy/systemd: check the unit with systemd's tools. No running systemd is needed."""

import re
import subprocess
from pathlib import Path

import pytest

from lab.programs import find

FOLDER = Path(__file__).parents[2] / "deploy" / "systemd"
NAME = "raft-exporter.service"
PROGRAM = "/opt/raft-exporter/bin/raft-exporter"
UNIT = FOLDER / NAME
DROP_INS = sorted((FOLDER / f"{NAME}.d").glob("*.conf"))

EXPOSURE = 13
"""The maximum exposure, in tenths of systemd's scale from 0 to 10."""


@pytest.fixture
def analyze(tmp_path):
    """Run systemd-analyze with the text of a unit."""
    tool = find("systemd-analyze")

    def run(text, verb, *flags, drop_ins=()):
        there = text.replace(PROGRAM, "/usr/bin/env")
        assert there != text
        (tmp_path / NAME).write_text(there)
        for path in drop_ins:
            (tmp_path / f"{NAME}.d").mkdir(exist_ok=True)
            (tmp_path / f"{NAME}.d" / path.name).write_text(path.read_text().replace(PROGRAM, "/usr/bin/env"))
        command = [tool, verb, "--no-pager", *flags, str(tmp_path / NAME)]
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)

    return run


def settings(path: Path) -> dict[str, list[str]]:
    """Return the settings of a unit by key."""
    found: dict[str, list[str]] = {}
    for line in path.read_text().splitlines():
        if match := re.fullmatch(r"(\w+)=(.*)", line):
            found.setdefault(match[1], []).append(match[2])
    return found


@pytest.mark.lab
@pytest.mark.parametrize("drop_ins", [[], DROP_INS], ids=["alone", "with the drop-ins"])
def test_systemd_accepts_the_unit(analyze, drop_ins):
    assert DROP_INS
    result = analyze(UNIT.read_text(), "verify", "--man=no", drop_ins=drop_ins)
    assert (result.returncode, result.stderr) == (0, "")
    broken = UNIT.read_text().replace("[Service]\n", "[Service]\nNoSuchKey=1\n")
    assert analyze(broken, "verify", "--man=no").stderr


@pytest.mark.lab
def test_systemd_accepts_the_unit_that_delays_a_stop(tmp_path):
    instance = tmp_path / "raft-stop-in-turn@consul.service"
    instance.write_text((FOLDER / "raft-stop-in-turn@.service").read_text().replace(PROGRAM, "/usr/bin/env"))
    command = [find("systemd-analyze"), "verify", "--man=no", instance]
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)
    assert (result.returncode, result.stderr) == (0, "")


@pytest.mark.lab
def test_the_exposure_of_the_unit_is_low(analyze):
    text = UNIT.read_text()
    flags = ("--offline=true", f"--threshold={EXPOSURE}")
    result = analyze(text, "security", *flags)
    assert result.returncode == 0, result.stdout
    for line in (
        "RestrictNamespaces=true\n",
        "CapabilityBoundingSet=\n",
        "SystemCallFilter=@system-service\n",
    ):
        assert line in text
        assert analyze(text.replace(line, ""), "security", *flags).returncode != 0, line


def test_a_reload_checks_the_file_that_the_sidecar_reads():
    (start,), (check, _) = settings(UNIT)["ExecStart"], settings(UNIT)["ExecReload"]
    assert start.replace("run --config", "check-config") == check


def test_a_reload_with_credentials_does_not_read_them_before_the_signal():
    check, signal = settings(UNIT)["ExecReload"]
    commands = settings(FOLDER / f"{NAME}.d" / "credentials.conf")["ExecReload"]
    assert commands == ["", check.replace("check-config", "check-config --syntax-only"), signal]


def test_the_comment_of_the_drop_in_names_all_credentials():
    path = FOLDER / f"{NAME}.d" / "credentials.conf"
    loaded = {text.partition(":")[0] for text in settings(path)["LoadCredential"]}
    assert set(re.findall(r"/run/credentials/raft-exporter\.service/([\w.]+)", path.read_text())) == loaded


@pytest.mark.lab
def test_sysusers_creates_the_user():
    tool = find("systemd-sysusers")
    path = FOLDER / "sysusers.d" / "raft-exporter.conf"
    result = subprocess.run(
        [tool, "--dry-run", str(path)], capture_output=True, text=True, check=False, timeout=30
    )
    assert result.returncode == 0, result.stderr
    (user,) = settings(UNIT)["User"]
    assert re.search(rf"^u {user} ", path.read_text(), re.MULTILINE)
    assert settings(UNIT)["Group"] == [user]
