"""Tells whether ``doctor`` lacks the rights to ask the sidecar of this host, or to read the server log."""

import os
from http import HTTPStatus
from typing import Final

from raft_exporter.cli.diagnosis.screen import Section
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import ClientError
from raft_exporter.runtime.units import units
from raft_exporter.views.terminal.problems import Paragraph

_REFUSALS: Final = {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}


def is_locked_out(url: str | None) -> bool:
    """Return whether this user may not open the socket at ``url``, or without one, that of a sidecar here."""
    if url is not None:
        return url.startswith("unix:") and _is_forbidden(url.removeprefix("unix:"))
    paths = [unix_socket.SOCKET, *(str(each.socket) for each in units())]
    return any(map(_is_forbidden, dict.fromkeys(paths)))


def _is_forbidden(path: str) -> bool:
    try:
        unix_socket.connect(path).close()
    except OSError as error:
        return isinstance(error, PermissionError)
    return False


def why_no_answer(error: ClientError) -> str:
    """Return what ``doctor`` says about a sidecar that it could not ask. One that refuses is not down."""
    what = "denies access" if error.status in _REFUSALS else "does not answer"
    return f"The sidecar {what}. Try a write."


def sudo_note(system: str | None, *, for_sidecar: bool = False, for_log: bool = False) -> Section:
    """Return the first line for a user without the rights. For root, an empty journal has another cause."""
    if not (for_sidecar or (for_log and os.geteuid())):
        return []
    why = "This user may not ask the sidecar." if for_sidecar else "This user can't read the server log."
    return [Paragraph(for_system(f"{why} Run: sudo raft-exporter doctor", system or ""), "bold")]
