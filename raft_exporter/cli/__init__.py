"""The command line: one module per command.

Exit codes: 0 success, 1 failure, 2 wrong usage or invalid configuration. Every option can also be set by an
environment variable, ``RAFT_EXPORTER_<COMMAND>_<OPTION>``; spaces separate multiple values. Secrets are only
read from environment variables and files.
"""

import atexit
import gc
import sys
from collections.abc import Iterator, Mapping
from importlib import import_module
from typing import Any, Final

import click

from raft_exporter import __version__
from raft_exporter.cli.exit_codes import reported

_CONTEXT: Final = {"auto_envvar_prefix": "RAFT_EXPORTER", "help_option_names": ["-h", "--help"]}
_TASKS: Final = {
    "Set up": {
        "setup": "Set up this host's sidecars for Vault, OpenBao, Consul or Nomad.",
        "setup-pods": "Add the sidecar to the Helm values of Vault, OpenBao or Consul.",
        "run": "Run the sidecar.",
        "check-config": "Check a configuration file.",
        "rules": "Write the Prometheus alert rules.",
        "dashboards": "Write the Grafana dashboards.",
        "demo": "Run a demo cluster on this machine.",
    },
    "Check the monitoring": {
        "doctor": "Show what is wrong, what has changed, and what the server log says.",
        "test-alert": "Test alert delivery end to end.",
        "healthcheck": "Check that a sidecar responds.",
        "probe": "Query the Raft port of a node.",
    },
    "Handle an incident": {
        "health": "Show what is wrong with the cluster, and what to do.",
        "status": "Show the state of the cluster.",
        "events": "Show the event log of a sidecar.",
        "recovery-plan": "Show how to recover a cluster that has lost its quorum or its data.",
        "accept-loss": "Accept a loss of committed writes or of a data volume.",
    },
    "Do planned work": {
        "safe-to-restart": "Check that a server can be restarted safely.",
        "maintenance": "Restart or replace servers in turn, without alerts.",
        "override": "Set, clear and list overrides of member states.",
    },
    "Review an incident": {
        "bundle": "Collect the data of all sidecars in one file.",
        "report": "Write the timeline of an incident as Markdown.",
        "rehearse": "Test other thresholds with recent evidence.",
    },
}
"""The commands by task, with their summaries.

A summary is a copy of the first sentence of the command's docstring, so that ``--help`` imports no command. A
test compares the two.
"""
_COMMANDS: Final = sorted(name for names in _TASKS.values() for name in names)
_QUESTIONS: Final = {"events", "health", "report", "safe-to-restart", "status"}
"""The commands that only read, and spend most of their time on imports. They import a module on first use.

The sidecar and the commands that change something must not do that. They could otherwise need a module from a
disk that hangs, or from a package that an upgrade has just replaced.
"""


def _start_quickly() -> None:
    """Import each module on first use, and keep the garbage collector from searching the modules in vain."""
    sys.set_lazy_imports("all")
    gc.set_threshold(100_000)
    atexit.register(gc.freeze)


class _Commands(Mapping[str, click.Command]):
    """Imports the module of a command on first use, so that each command loads only what it needs."""

    def __getitem__(self, name: str) -> click.Command:
        if name not in _COMMANDS:
            raise KeyError(name)
        module = name.replace("-", "_")
        command: click.Command = getattr(import_module(f"raft_exporter.cli.{module}"), module)
        return command

    def __iter__(self) -> Iterator[str]:
        return iter(_COMMANDS)

    def __len__(self) -> int:
        return len(_COMMANDS)


class _Main(click.Group):
    def __call__(self, *args: Any, **options: Any) -> Any:
        """Run the command of this process."""
        if not (args or options) and _QUESTIONS.intersection(sys.argv[1:2]):
            _start_quickly()
        return super().__call__(*args, **options)

    @reported
    def invoke(self, ctx: click.Context) -> None:
        """Run a command, and report its errors."""
        super().invoke(ctx)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the commands by task."""
        width = max(map(len, _COMMANDS))
        for task, summaries in _TASKS.items():
            with formatter.section(task):
                formatter.write_dl([(name.ljust(width), summary) for name, summary in summaries.items()])


@click.group(cls=_Main, commands=_Commands(), context_settings=_CONTEXT)
@click.version_option(__version__, prog_name="raft-exporter")
def main() -> None:
    """Monitor HashiCorp Raft clusters with Prometheus.

    "setup" sets up the sidecars of a host, and "run" starts one. The other commands query a running sidecar,
    check its configuration, or write the alert rules and dashboards.
    """
