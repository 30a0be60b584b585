"""The command that restarts the sidecar inside its container."""

import os
import signal
import subprocess
from contextlib import suppress

import pytest

from tests.deploy.example_container import CONTAINER

WAITS = "exec tail -f /dev/null"


@pytest.fixture
def container(tmp_path):
    """Start the command with shell scripts in place of the sidecar and of sleep."""
    started = []

    def start(sidecar, sleep, *arguments):
        for name, text in {"raft-exporter": sidecar, "sleep": sleep}.items():
            (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
            (tmp_path / name).chmod(0o755)
        command, path = [*CONTAINER["command"], *arguments], f"{tmp_path}:/usr/bin:/bin"
        started.append(
            subprocess.Popen(command, env={"PATH": path}, stdout=subprocess.PIPE, text=True, process_group=0)
        )
        return started[0]

    yield start
    with started[0] as process, suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


@pytest.mark.parametrize(("end", "code"), [("exit 2", "2"), ("exit 0", "0"), ("kill -KILL $$", "137")])
def test_a_sidecar_that_ends_starts_again_after_a_pause(container, end, code):
    process = container(f'printf "%s|" "$@"; echo; {end}', "echo pause", "run", "--id", "a $b *")
    first, logged, pause, second = (process.stdout.readline() for _ in range(4))
    assert first == second == "run|--id|a $b *|\n"
    assert code in logged.split()
    assert pause == "pause\n"


def test_each_pause_is_long_enough_for_an_alert(container):
    process = container("kill -KILL $$", 'echo "$1"')
    lines = [process.stdout.readline().strip() for _ in range(6)]
    assert lines[1::2] == ["180", "180", "180"]


def test_sigterm_stops_the_sidecar_and_then_the_container(container):
    process = container("trap 'echo stopped; exit' TERM; echo runs; while :; do :; done", WAITS)
    assert process.stdout.readline() == "runs\n"
    process.terminate()
    assert process.communicate(timeout=10)[0] == "stopped\n"
    assert process.returncode == 0


def test_sigterm_ends_the_pause(container):
    process = container("exit 2", f"echo pause; {WAITS}")
    assert "pause\n" in process.stdout
    process.terminate()
    assert process.wait(timeout=10) == 0
