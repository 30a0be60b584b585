"""Go modules of a service that uses the observer."""

import json
import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SERVICE = Path(__file__).with_name("service")
OBSERVER = "github.com/raft-exporter/raft-exporter/observer"
TAG = "hashicorpmetrics"


def run(folder, *command, **environment):
    """Run a command, and return its output."""
    done = subprocess.run(
        command, cwd=folder, env=os.environ | environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def service_with(checkout, folder):
    """Copy the module in ``service``, so that it uses the observer of a checkout."""
    shutil.copytree(SERVICE, folder, dirs_exist_ok=True)
    run(folder, "go", "mod", "edit", f"-replace={OBSERVER}={checkout}/observer")
    run(folder, "go", "mod", "tidy")
    return folder


def heartbeats(folder, tags):
    """Run the program of ``service``, and return the number of heartbeats that it has printed."""
    line = json.loads(run(folder, "go", "run", f"-tags={tags}", "."))
    return sum(peer["count"] for peer in line["peers"])
