"""Generates docs/cli.md from the commands and their options."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Iterator
from typing import Final

import click

from raft_exporter.cli import main
from raft_exporter.cli.flags import TOKEN
from raft_exporter.cli.sidecar_options import OPTIONS, PASSWORD, USER
from raft_exporter.runtime.unix_socket import LOCAL_URL, SOCKET

_INTRODUCTION: Final = f"""\
# Commands

`make docs` generates this page from the commands in `raft_exporter/cli/`.

`run` starts the sidecar. The other commands query a running sidecar, or do not need one.

The tables name the environment variable of each option. Spaces separate multiple values.

The exit code is 0 for success, 1 for a failure, and 2 for wrong usage or an invalid configuration.
[`health`](#health) has exit codes of its own.

## Connect to a sidecar

By default, commands use the sidecar on this host: its Unix socket `{SOCKET}` if you can open it, else
`{LOCAL_URL}`. Set `--url` for another sidecar. If it requires authentication, set `{TOKEN}`, or
`{USER}` and `{PASSWORD}`, in the environment.

| option | description |
|---|---|
"""


def markdown() -> str:
    """Return the page."""
    context = click.Context(main, info_name="raft-exporter", auto_envvar_prefix="RAFT_EXPORTER")
    sections = [_section(each) for each in _commands(context)]
    connection = "".join(
        f"| {' | '.join(_cells(option, context)[:2])} |\n" for option in _options(main.commands["doctor"])
    )
    return "\n".join([_INTRODUCTION + connection, *sections])


def _commands(parent: click.Context) -> Iterator[click.Context]:
    """Yield a context for each command and subcommand."""
    if isinstance(parent.command, click.Group):
        for name, command in parent.command.commands.items():
            context = click.Context(command, parent, info_name=name)
            yield context
            yield from _commands(context)


def _section(context: click.Context) -> str:
    command = context.command
    name = context.command_path.removeprefix("raft-exporter ")
    text = f"## `{name}`\n\n{inspect.cleandoc(command.help or '')}\n"
    if isinstance(command, click.Group):
        return text
    options, connects = _options(command), ""
    if {option.name for option in options} >= set(OPTIONS):
        connects = " ([connects to a sidecar](#connect-to-a-sidecar))"
        options = [option for option in options if option.name not in OPTIONS]
    usage = " ".join([context.command_path, *command.collect_usage_pieces(context)])
    text += f"\n- Usage: `{usage}`{connects}\n"
    if command.epilog:
        text += f"- Example: `{command.epilog.removeprefix('Example: ')}`\n"
    if options:
        text += "\n| option | description | environment variable |\n|---|---|---|\n"
        text += "".join(f"| {' | '.join(_cells(option, context))} |\n" for option in options)
    return text


def _options(command: click.Command) -> list[click.Option]:
    return [option for option in command.params if isinstance(option, click.Option)]


def _cells(option: click.Option, context: click.Context) -> tuple[str, str, str]:
    record = option.get_help_record(context)
    assert record is not None  # noqa: S101 - no option is hidden
    variable = option.envvar or f"{context.auto_envvar_prefix}_{str(option.name).upper()}"
    return (
        f"`{record[0].replace('|', ', ')}`",
        record[1].replace("<", "\\<").replace("|", "\\|"),
        f"`{variable}`",
    )


if __name__ == "__main__":
    sys.stdout.write(markdown())
