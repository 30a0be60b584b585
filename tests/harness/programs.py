"""Finds the programs that the Makefile installs from conda-forge."""

import shutil
from pathlib import Path

_KUBERNETES = Path(__file__).parents[2] / "build/kubernetes/bin"


def kubernetes_tool(need, name):
    """Return the path of helm or kubectl; see ``need``."""
    return need(
        f"{name} (make build/kubernetes)", lambda: shutil.which(_KUBERNETES / name) or shutil.which(name)
    )
