"""Prints the output of commands. Control characters in texts such as ids and reasons are escaped.

Tables are printed with :class:`raft_exporter.cli.terminal.Terminal`.
"""

import json
import shutil
import sys
import textwrap
from collections.abc import Callable
from typing import Any

import click
import msgspec

from raft_exporter.views.terminal.plain_text import plain


def json_option[F: Callable[..., Any]](
    variable: str, description: str = "Print one JSON object."
) -> Callable[[F], F]:
    """Return the option ``--json``, which the environment variable ``variable`` can also set.

    The option's parameter is named ``as_json``, so click also accepts the variable that ends in ``_AS_JSON``.
    """
    return click.option("--json", "as_json", envvar=variable, is_flag=True, help=description)


def show(*lines: str, err: bool = False) -> None:
    """Print each text on a line of its own. Control characters, such as line breaks, are escaped."""
    encoding = (sys.stderr if err else sys.stdout).encoding
    for line in lines:
        click.echo(plain(line, encoding), err=err)


def show_wrapped(head: str, text: str, *, err: bool = False) -> None:
    """Print the prefix ``head``, and then ``text``.

    In a terminal, the text is wrapped, and indented by the width of the prefix. In a pipe, it stays on one
    line.
    """
    stream = sys.stderr if err else sys.stdout
    line = plain(head + text, stream.encoding)
    if stream.isatty():
        width, indent = shutil.get_terminal_size().columns, " " * len(head)
        line = textwrap.fill(
            line, width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False
        )
    click.echo(line, err=err)


def show_json(value: object) -> None:
    """Print a value as one line of JSON."""
    text = msgspec.json.encode(value).decode()
    click.echo("".join(each if each.isprintable() else json.dumps(each)[1:-1] for each in text).encode())
