"""Build and run the image with podman, without an image registry.

The Dockerfile names a python image as its base. The tests create a base locally instead: the same version of
Debian, with the same version of Python from conda-forge. apt, micromamba and pip download the packages.
"""

import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).parents[2]
IMAGE: Final = "localhost/raft-exporter:test"

_BASE: Final = "localhost/base:here"
_LOCKS: Final = ("requirements.lock", "requirements-build.lock")
# The options from docs/installation.md.
_CONFINED: Final = (
    "--read-only",
    "--read-only-tmpfs=false",  # as in Docker: podman mounts /run and /tmp by default
    "--cap-drop=ALL",
    "--security-opt=no-new-privileges",
)
# The test runs the health check. The timer of podman requires systemd.
_LOCAL: Final = (
    "--network=host",
    "--ulimit=nofile=1024:1024",
    "--ulimit=nproc=1024:1024",
    "--health-interval=disable",
)
_WRITABLE: Final = ("--tmpfs=/run/raft-exporter", "--volume=store:/var/lib/raft-exporter")


class Engine:
    """Podman with its storage in ``home``."""

    def __init__(self, podman: str, home: Path) -> None:
        self._home = home
        storage = ("--root", str(home / "root"), "--runroot", str(home / "run"))
        runtime = ("--cgroup-manager=cgroupfs", "--events-backend=none", "--runtime=runc")
        self._podman = (podman, *storage, *runtime)

    def __call__(self, *arguments: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Run a podman command."""
        return _run([*self._podman, *arguments], check=check)

    def build(self, base: Path) -> None:
        """Download the Python packages, and build the image on ``base``."""
        settings = ("--change=ENV PIP_NO_INDEX=1", "--change=ENV PIP_FIND_LINKS=/wheels")
        self("import", "--quiet", *settings, str(base), _BASE)
        version = self(
            "run", "--rm", *_LOCAL, _BASE, "python3", "-c", "import sys; print(*sys.version_info[:2])"
        )
        wheels = self._home / "wheels"
        for lock in _LOCKS:
            download = [sys.executable, "-m", "pip", "download", "--quiet", "--dest", str(wheels)]
            download += ["--python-version", ".".join(version.stdout.split()), "--only-binary", ":all:"]
            download += ["--no-deps", "--require-hashes", "--requirement", str(ROOT / lock)]
            subprocess.run(download, check=True, timeout=300)
        options = ("--format=docker", "--isolation=chroot", "--pull=never", f"--volume={wheels}:/wheels:ro")
        self("build", *options, f"--build-arg=BASE={_BASE}", f"--tag={IMAGE}", str(ROOT))

    def load(self, archive: str) -> None:
        """Take the image from a file of ``docker save``."""
        self("tag", self("pull", "--quiet", f"docker-archive:{archive}").stdout.strip(), IMAGE)

    def command(self, *options: str) -> list[str]:
        """Return the command line of raft-exporter in a new container of the image."""
        return [*self._podman, "run", *_CONFINED, *_LOCAL, *_WRITABLE, *options, IMAGE]

    def run(
        self, *command: str, options: Sequence[str] = (), check: bool = True
    ) -> subprocess.CompletedProcess[str]:
        """Run a command in a new container of the image."""
        return _run([*self.command(*options), *command], check=check)

    def close(self) -> None:
        """Remove all containers and images."""
        self("rm", "--all", "--force", "--time=0")
        self("rmi", "--all", "--force")
        self("volume", "rm", "--all", "--force")
        shutil.rmtree(self._home)


def _run(command: Sequence[str], *, check: bool) -> subprocess.CompletedProcess[str]:
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=500)
    assert not check or result.returncode == 0, f"{command}: {result.stdout}{result.stderr}"
    return result


def create_base(mmdebstrap: str, micromamba: str) -> Path:
    """Return an archive of a minimal Debian system with apt and python3. The archive is cached in build/."""
    ((python, codename),) = re.findall(r"ARG BASE=python:(.+)-slim-(\w+)", (ROOT / "Dockerfile").read_text())
    base = ROOT / "build" / f"base-{python}-{codename}.tar"
    if not base.exists():
        base.parent.mkdir(exist_ok=True)
        partial = base.with_suffix(".partial.tar")
        with tempfile.TemporaryDirectory() as folder:
            # In /usr/local, the libraries of conda-forge would hide those of Debian.
            place = (f"--prefix={folder}/python", "--relocate-prefix=/opt/python", "--always-copy")
            packages = ("--channel=conda-forge", f"python={python}")
            _run([micromamba, "create", "--yes", *place, *packages], check=True)
            hooks = (
                f"--customize-hook=copy-in {folder}/python /opt",
                '--customize-hook=ln -s /opt/python/bin/python3 "$1/usr/local/bin"',
            )
            _run([mmdebstrap, "--variant=apt", *hooks, codename, str(partial)], check=True)
        partial.rename(base)
    return base
