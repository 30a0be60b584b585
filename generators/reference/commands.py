"""Generates docs/cli.md from the commands and their options."""

import sys
import textwrap
from collections import Counter
from collections.abc import Collection, Iterator
from typing import Final

import click

from generators.reference.configuration import KEYS
from raft_exporter.cli import main
from raft_exporter.cli.flags import TOKEN
from raft_exporter.cli.sidecar_options import PASSWORD, USER
from raft_exporter.runtime.unix_socket import LOCAL_URL, SOCKET

_WIDTH: Final = 120
_HEAD: Final = "| option | description |\n|---|---|\n"
_SHARED: Final = ("url", "system", "ca_file", "cert_file", "key_file")
"""The parameters that ``with_client`` adds to a command."""

_INTRODUCTION: Final = """\
# Commands

This reference lists all commands of `raft-exporter`, and their options.

The exit code is 0 for success, 1 for a failure, and 2 for wrong usage or an invalid configuration.
[`health`](#health) has its own exit codes.

Each option has an environment variable `RAFT_EXPORTER_<COMMAND>_<OPTION>`, such as
`RAFT_EXPORTER_RUN_LOG_LEVEL`. The tables list the exceptions. Spaces separate multiple values.
"""

_CONNECTION: Final = f"""\
By default, they use the sidecar on this host: its Unix socket `{SOCKET}` if you can open it, else
`{LOCAL_URL}`. If it requires authentication, set `{TOKEN}`, or `{USER}` and `{PASSWORD}`, in the environment.
On a host with [several systems](installation.md#several-systems-on-one-host), `--system` selects one.
`safe-to-restart` and `maintenance` take `--url` several times, for other sidecars of the cluster in case
one is down. They ask the last one first. A change at another host's sidecar needs an `https://` URL.
"""


def markdown() -> str:
    """Return the page."""
    commands = list(contexts())
    counts = Counter(row for context in commands for row in _rows(context).values())
    common = [row for row, count in counts.items() if count > 1]
    head = [_INTRODUCTION, _connection(commands), "## Common options\n", _HEAD + "".join(common)]
    return "\n".join([*head, *(_section(context, common) for context in commands)])


def contexts(parent: click.Context | None = None) -> Iterator[click.Context]:
    """Yield a context for each command and subcommand."""
    parent = parent or click.Context(main, info_name="raft-exporter", auto_envvar_prefix="RAFT_EXPORTER")
    if isinstance(parent.command, click.Group):
        for name, command in parent.command.commands.items():
            if command.hidden:
                continue
            context = click.Context(command, parent, info_name=name)
            yield context
            yield from contexts(context)


def _connection(commands: list[click.Context]) -> str:
    """Return the section about the options that all commands with a sidecar share."""
    connecting = [context for context in commands if _connects(context)]
    names = ", ".join(dict.fromkeys(f"`{_name(context).split()[0]}`" for context in connecting))
    shared = [_row(option, connecting[0]) for option in _options(connecting[0]) if option.name in _SHARED]
    text = _paragraph(f"These commands query a running sidecar: {names}. {_CONNECTION}")
    return "\n".join(["## Connect to a sidecar\n", text, _HEAD + "".join(shared)])


def _section(context: click.Context, common: Collection[str]) -> str:
    """Return the section of a command. It lists only the flags of the ``common`` options."""
    command, rows = context.command, _rows(context)
    parts = [f"## `{_name(context)}`\n", _paragraph(command.help or "")]
    if isinstance(command, click.Group):
        return "\n".join(parts)
    facts = []
    if arguments := command.collect_usage_pieces(context)[1:]:
        facts.append(f"Arguments: `{' '.join(arguments)}`.")
    if flags := [f"`{flag}`" for flag, row in rows.items() if row in common]:
        facts.append(f"[Common options](#common-options): {', '.join(flags)}.")
    if (example := str(command.epilog).removeprefix("Example: ")) != context.command_path:
        facts.append(f"Example: `{example}`")
    own = "".join(row for row in rows.values() if row not in common)
    return "\n".join(filter(None, [*parts, "".join(f"{each}\n" for each in facts), own and _HEAD + own]))


def _rows(context: click.Context) -> dict[str, str]:
    own = (option for option in _options(context) if not (_connects(context) and option.name in _SHARED))
    return {option.opts[0]: _row(option, context) for option in own}


def _name(context: click.Context) -> str:
    return context.command_path.removeprefix("raft-exporter ")


def _options(context: click.Context) -> list[click.Option]:
    return [option for option in context.command.params if isinstance(option, click.Option)]


def _connects(context: click.Context) -> bool:
    return {option.name for option in _options(context)} >= set(_SHARED)


def _paragraph(text: str) -> str:
    return textwrap.fill(" ".join(text.split()), _WIDTH, break_on_hyphens=False) + "\n"


def _row(option: click.Option, context: click.Context) -> str:
    record = option.get_help_record(context)
    assert record is not None  # noqa: S101 - no option is hidden
    description = record[1].replace("<", "\\<").replace("|", "\\|")
    if context.info_name == "run" and option.name in KEYS:
        keys = (f"[`{key}`](configuration.md#{key.partition('.')[0]})" for key in KEYS[option.name])
        # These flags have a syntax or choices that their keys do not list.
        help_text = description if option.name in {"system", "sidecars"} else "Repeatable." * option.multiple
        description = f"Sets {' or '.join(keys)}. {help_text}".rstrip()
    variable = option.envvar or f"{context.auto_envvar_prefix}_{option.name}".upper()
    if variable != f"{context.auto_envvar_prefix}_{option.opts[0][2:]}".upper().replace("-", "_"):
        description += f" Variable: `{variable}`."
    description = description.replace("  [", " [")
    return f"| `{record[0].removesuffix(' RANGE').replace('|', ', ')}` | {description} |\n"


if __name__ == "__main__":
    sys.stdout.write(markdown())
