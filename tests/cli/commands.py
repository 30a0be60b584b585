"""Run a command. A traceback fails the test."""

import contextlib
import os
import pty
import subprocess
import sys
import termios

import msgspec
from click.testing import CliRunner

from raft_exporter.cli import main

URL = "http://127.0.0.1:19641"
API = f"{URL}/api/v1"
NO_QUERY = "can't query the sidecar on this host"
NO_SIDECAR = "expected the answer of the sidecar on this host, got something else"
REFUSED = "Connection refused. Is the sidecar running? To ask another one, use --url"


def run(*words, **variables):
    """Return the result of a command with these environment variables."""
    return CliRunner().invoke(main, list(map(str, words)), env=variables, catch_exceptions=False)


def printed(*words, **variables):
    """Return the output of a command that succeeds without a warning."""
    result = run(*words, **variables)
    assert (result.exit_code, result.stderr) == (0, "")
    return result.stdout


def failure(*words, code=1, **variables):
    """Return the error of a command that fails. It is one line, and the only output."""
    result = run(*words, **variables)
    assert (result.exit_code, result.stdout) == (code, "")
    (line,) = result.stderr.splitlines()
    return line


def in_terminal(*words, columns):
    """Return the lines that a command in a process of its own prints to a terminal."""
    reader, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, (24, columns))
    command = [sys.executable, "-m", "raft_exporter", *words]
    subprocess.run(command, stdout=terminal, stderr=terminal, env=os.environ | {"COLUMNS": ""}, check=False)
    os.close(terminal)
    output = b""
    with contextlib.suppress(OSError):  # the end of the output
        while piece := os.read(reader, 4096):
            output += piece
    os.close(reader)
    return output.decode().splitlines()


def answer(requests_mock, path, value):
    """Let the sidecar on this host answer a path of its API with a value."""
    requests_mock.get(f"{API}/{path}", content=msgspec.json.encode(value))
