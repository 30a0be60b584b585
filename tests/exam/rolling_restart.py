"""The rolling restart, with the script of docs/operations.md."""

import os
import re
import shlex
import signal
import socket
import subprocess
import time
from contextlib import suppress
from pathlib import Path

from lab.timeline import Span
from raft_exporter.runtime.errors import DemoError

_PAGE = Path(__file__).parents[2] / "docs" / "operations.md"
_LONGEST_WAIT = 120.0
"""Seconds without output, or without a yes, after which the examination ends the script."""
_FUNCTIONS = """
raft-exporter() {{ command {exporter} "$@"; }}
sudo() {{ "$@"; }}
ssh() {{ echo "ssh $*"; read -r; }}
vault() {{ :; }}
bao() {{ :; }}
"""
"""The examination executes what ssh prints. It unseals a server as a part of its restart."""


def script(hosts):
    """Return the script of the docs for these hosts."""
    found = re.search(
        r"^```sh\n((?:(?!```).*\n)*?)remaining=\".*\n((?:.*\n)*?)```", _PAGE.read_text(), re.MULTILINE
    )
    if found is None:
        raise DemoError(f"{_PAGE.name}: expected a script that sets the variable remaining")
    return f'{found[1]}remaining="{" ".join(hosts)}"\n{found[2]}'


def rolling_restart(exam):
    cluster = exam.cluster
    text = _FUNCTIONS.format(exporter=shlex.join(cluster.exporter))
    text += script([each.host for each in cluster.servers])
    command = [*exam.random.choice(cluster.servers).on_host, "bash", "-c", text]
    ours, theirs = socket.socketpair()
    ours.settimeout(_LONGEST_WAIT)
    with ours, ours.makefile("rw") as lines:
        with theirs:
            shell = subprocess.Popen(
                command, stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True
            )
        try:
            restarted = _serve(exam, lines)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
            shell.wait()
    if left := [each.name for each in cluster.servers if each not in restarted]:
        exam.history.bad_advice.append(Span(f"the script did not restart {', '.join(left)}", time.time()))


def _serve(exam, lines):
    """Restart the servers that the script names, and record how long it waits. Return these servers."""
    restarted, refusal = [], None
    with suppress(TimeoutError):
        for line in lines:
            exam.timeline.note(f"script: {line}")
            words = line.split()
            if line.strip() == "The restart is complete.":
                refusal = None  # the wait for the last server refuses no restart
                continue
            if words[:1] != ["ssh"]:
                refusal = refusal or Span("", time.time())
                refusal.name = line.strip()
                if time.time() - refusal.began > _LONGEST_WAIT:
                    break
                continue
            if "restart" in words:
                _end(exam, refusal)
                refusal = None
                host = next(each for each in words[1:] if not each.startswith("-"))
                restarted.append(exam.cluster.by_address(host))
                exam.restart_as_allowed(restarted[-1])
            lines.write("done\n")
            lines.flush()
    _end(exam, refusal)
    return restarted


def _end(exam, refusal):
    if refusal is not None:
        refusal.ended = time.time()
        exam.history.refusals.append(refusal)
