"""Time setup-pods with values of two sizes, beside a program that only reads and writes the same YAML."""

import resource
import subprocess
import sys
import tempfile

import click
import yaml

from bench.shared.summary import finish, table

_COMMAND = ("-m", "raft_exporter", "setup-pods", "vault", "--namespace", "bench", "--image", "sidecar:1")
_ONLY_YAML = ("-c", "import sys, yaml; yaml.safe_dump(yaml.safe_load(sys.stdin))")


def values(volumes: int) -> str:
    """Return the values of a release of Vault with this number of the user's own volumes."""
    names = [f"volume-{number}" for number in range(volumes)]
    server = {
        "ha": {"enabled": True, "raft": {"enabled": True}},
        "volumes": [{"name": name, "secret": {"secretName": name}} for name in names],
        "volumeMounts": [{"name": name, "mountPath": f"/mnt/{name}"} for name in names],
    }
    return yaml.safe_dump({"server": server})


def cpu_seconds(arguments: tuple[str, ...], text: str) -> float:
    """Return the CPU time of Python with these arguments, and with the text as its input."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run([sys.executable, *arguments], input=text, text=True, capture_output=True, check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


@click.command(help=__doc__)
@click.option("--volumes", default=50, show_default=True, type=click.IntRange(1), help="The smaller size.")
def main(volumes: int) -> None:
    """Run the benchmark and print the results."""
    found = {}
    for text in (values(volumes), values(10 * volumes)):
        with tempfile.TemporaryDirectory() as folder:
            seconds = cpu_seconds((*_COMMAND, "--to", folder), text)
        found[str(text.count("\n"))] = [seconds, seconds / cpu_seconds(_ONLY_YAML, text)]
    rows = [[lines, *(f"{each:.1f}" for each in figures)] for lines, figures in found.items()]
    finish(table(["lines", "CPU seconds", "ratio to PyYAML alone"], rows), found)
