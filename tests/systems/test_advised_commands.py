"""Each command in the advice, the docs and the examples exists, according to the real program's help."""

import json
import re
import subprocess
from functools import cache
from pathlib import Path

import pytest
from msgspec.structs import astuple

from lab.programs import find
from raft_exporter.cli import main
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.checks import CHECKS
from tests.systems.recipes import recipe

ROOT = Path(__file__).parents[2]
STEPS = [each.step for check in CHECKS for each in (check, *check.causes)]
SYSTEMS = ("vault", "openbao", "consul", "nomad", None)
PROFILES = [profile_of(name, auto_unseal=seal) for name in SYSTEMS for seal in (True, False, None)]
ADVICE = "\n".join([*STEPS, *(str(words) for profile in PROFILES for words in astuple(profile))])
MANUAL = "\n".join(
    file.read_text()
    for pattern in ("README.md", "docs/*.md", "deploy/backup/*.md", "deploy/examples/**/*.*")
    for file in ROOT.glob(pattern)
)


@cache
def help_of(program, *words):
    done = subprocess.run(
        [find(program), *words, "--help"], capture_output=True, text=True, check=False, timeout=120
    )
    return done.stdout + done.stderr


def _version(program):
    printed = subprocess.check_output([find(program), "version"], text=True, timeout=120)
    return tuple(map(int, re.search(r"v(\d+)\.(\d+)", printed).groups()))


def subcommands(program, *words):
    listed = re.split(r"(?mi)^(?:\w+ )*(?:sub)?commands(?: are)?:$", help_of(program, *words), maxsplit=1)[1:]
    return set(re.findall(r"(?m)^    ([a-z][a-z-]*)  ", "".join(listed)))


def commands(program, text):
    """Return the words after each name of a program, up to the end of the command or of the sentence."""
    return set(re.findall(rf"(?<![\w/.=-]){program} ([a-z-].*?)(?=[`|;#>,)\n]|\.\s|\.$|$)", text))


def mistakes(program, command):
    """Yield a missing subcommand, and each flag that the help lacks. Other words are arguments or prose."""
    words, known = command.split(), []
    while len(known) < len(words) and (choices := subcommands(program, *known)):
        word = words[len(known)]
        if word not in choices:
            yield f"{program} {command}: {word} is not a command"
            return
        known.append(word)
    for flag in re.findall(r"(?<!\S)--?[a-z][a-z-]*", command):
        if not re.search(rf"(?<![\w-]){flag}(?![\w-])", help_of(program, *known)):
            yield f"{program} {command}: {flag} is not a flag"


@pytest.mark.slow
@pytest.mark.parametrize("program", ["vault", "bao", "consul", "nomad"])
def test_the_commands_of_the_servers_exist(program):
    advised = commands(program, ADVICE)
    documented = {each for each in commands(program, MANUAL) if each.split()[0] in subcommands(program)}
    if program == "consul" and _version(program) < (1, 15):  # the manual names this version
        documented.remove("operator raft transfer-leader")
    assert any("remove-peer" in each for each in advised)
    assert [mistake for each in sorted(advised | documented) for mistake in mistakes(program, each)] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "command", ["operator raft remove-peer -peer-address=a:1", "operator raft remove n1"]
)
def test_a_wrong_command_is_found(command):
    assert len([*mistakes("nomad", command)]) == 1


@pytest.mark.slow
@pytest.mark.parametrize("command", ["consul snapshot inspect", "nomad operator snapshot inspect"])
def test_the_program_reads_a_snapshot_that_the_manual_has_packed(command, tmp_path):
    program, *words = command.split()
    pack, _ = recipe("Get a snapshot from a data directory", "recovery")
    state = b"\x81\xa9LastIndex\x05" if program == "consul" else b"\x80"  # only the header, in MessagePack
    (tmp_path / "state.bin").write_bytes(state)
    meta = {"Version": 1, "ID": "2-5-1", "Index": 5, "Term": 2, "Size": len(state), "CRC": "AAAAAAAAAAA="}
    (tmp_path / "meta.json").write_text(f"{json.dumps(meta)}\n")
    subprocess.run(["sh", "-ec", pack], cwd=tmp_path, check=True)
    assert b"2-5-1" in subprocess.check_output([find(program), *words, tmp_path / "copied.snap"], timeout=120)


def test_our_own_commands_exist():
    advised = commands("raft-exporter", ADVICE)
    assert len(advised) > 5
    for words in map(str.split, advised):
        command = main.get_command(None, words[0])
        assert command, words
        flags = {flag for parameter in command.params for flag in parameter.opts}
        assert {word for word in words if word.startswith("--")} <= flags, words
