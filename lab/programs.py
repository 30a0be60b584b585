"""Finds the programs that the lab runs."""

import os
import shutil
from collections.abc import Sequence
from pathlib import Path

from raft_exporter.demo.cluster import raftnode
from raft_exporter.demo.openbao import bao
from raft_exporter.runtime.errors import DemoError, RaftExporterError

BUILD = Path(__file__).parents[1] / "build"
ENDS_WITH_PARENT = ("setpriv", "--pdeathsig", "KILL")
"""The start of a command line whose process ends even if the tests are killed."""

_SYSTEM_FOLDERS = ("/usr/sbin", "/sbin", "/usr/local/go/bin")
_INSTALLED_BY_MAKE = {
    "vault": "servers",
    "nomad": "servers",
    "weed": "seaweedfs",
    "helm": "kubernetes",
    "kubectl": "kubernetes",
}
_OF_THE_DEMO = {"raftnode": raftnode, "bao": bao}
_OTHER_NAMES = {
    "alertmanager": ("prometheus-alertmanager",),
    "chromium": ("chromium-browser", "google-chrome"),
}
_NOT_PACKAGED = {"consul", "consul_exporter", "rqlited", "weaviate", "placement", "dkron", "orchestrator"}
"""Neither Debian nor conda-forge has these, so CI can't require them."""

only_python = False
"""Set during a test of ``make test``, which must work without any program."""


class MissingError(DemoError):
    """This machine lacks a program or a permission. The test is skipped, unless it ``fails``."""

    def __init__(self, what, *, is_packaged=True):
        super().__init__(f"needs {what}")
        self.fails = is_packaged and os.environ.get("CI", "").lower() in {"1", "true"}


def _refuse_in_quick_test(what):
    assert not only_python, f"this test needs {what}, so it needs the mark lab"


def need(what, get):
    """Return the result of ``get``. MissingError if it is None, or if the call fails."""
    _refuse_in_quick_test(what)
    try:
        found = get()
    except (OSError, RaftExporterError) as error:
        raise MissingError(f"{what}: {error}") from error
    if found is None:
        raise MissingError(what)
    return found


def find(name):
    """Return the path of a program: on the PATH, or where the Makefile installs it. MissingError if none."""
    _refuse_in_quick_test(name)
    if name in _OF_THE_DEMO:
        return str(need(name, _OF_THE_DEMO[name]))
    folders, hint = [os.environ.get("PATH", os.defpath), *_SYSTEM_FOLDERS], "on the PATH"
    if target := _INSTALLED_BY_MAKE.get(name):
        folders.append(str(BUILD / target / "bin"))
        hint = f"(make build/{target})"
    for each in (name, *_OTHER_NAMES.get(name, ())):
        if path := shutil.which(each, path=os.pathsep.join(folders)):
            return path
    raise MissingError(f"{name} {hint}", is_packaged=name not in _NOT_PACKAGED)


def find_oldest(name):
    """Return the path of the oldest version of a server. MissingError if it is not installed."""
    return find_installed(name, "oldest")


def find_installed(name, target):
    """Return the path of an old server that ``make build/TARGET`` installs. MissingError if it has not."""
    return need(
        f"an old {name} (make build/{target})", lambda: shutil.which(name, path=BUILD / target / "bin")
    )


def with_host_name(name: str, command: Sequence[str]) -> list[str]:
    """Return a command line for which the host has another name. It needs root."""
    return ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', name, *command]
