"""What ``doctor`` says in a Kubernetes pod, where it can read neither the journal nor the server's log."""

import shlex
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Final

from rich.console import RenderableType

from raft_exporter.health.texts.pod_command import DESCRIBE, pod_name
from raft_exporter.views.api_types import MemberView
from raft_exporter.views.changes import HOUR
from raft_exporter.views.terminal.problems import ShellCommand
from raft_exporter.views.times import duration

_WRITTEN_FOR_THE_POD: Final = Path("/etc/hostname")
"""A file whose modification time is the creation of the pod. A container's restart does not change it."""


def log_command(pod: str, namespace: str) -> list[RenderableType]:
    """Return the command that passes the server's log to ``doctor``.

    The command names no container for the log, because kubectl takes the first one, which is the server.
    """
    place = shlex.join([pod, "--namespace", namespace])
    return [
        "To see the server log, run this. If the server has restarted, add --previous to the first command:",
        ShellCommand(
            f"kubectl logs {place} "
            f"| kubectl exec -i {place} --container raft-exporter -- raft-exporter doctor --log-file -"
        ),
    ]


def new_pod(pod: str, namespace: str, now: float, file: Path = _WRITTEN_FOR_THE_POD) -> list[RenderableType]:
    """Return a note if the pod is less than an hour old, with the command that shows why the last one ended.

    The sidecar of a new pod knows nothing about the time before. By default, Kubernetes keeps the events of
    the previous pod for an hour.
    """
    try:
        age = now - file.stat().st_mtime
    except OSError:
        return []
    if not 0 <= age < HOUR:
        return []
    selection = ["--namespace", namespace, "--field-selector", f"involvedObject.name={pod}"]
    return [
        f"This pod is new: it was created {duration(age)} ago. To see why the last one ended, run:",
        ShellCommand(f"kubectl get events {shlex.join(selection)}"),
    ]


def describe_commands(
    members: Iterable[MemberView], namespace: str, steps: Sequence[str]
) -> Iterator[RenderableType]:
    """Yield, for each member, the kubectl command that shows what has happened to its pod.

    ``steps`` are the advice texts that ``doctor`` has already printed. If one of them ends with a member's
    command, that command is not repeated.
    """
    for member in members:
        pod = pod_name("", member.address) or member.name
        command = DESCRIBE.format(pod=shlex.quote(pod), namespace=shlex.quote(namespace))
        if not any(step.endswith(command) for step in steps):
            yield f"To see what happened to {member.name}, run:"
            yield ShellCommand(command)
