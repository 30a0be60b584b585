"""How a command reports an error: a message on standard error and an exit code, without a traceback."""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable
from typing import ParamSpec

import click

from raft_exporter.runtime.errors import ConfigError, RaftExporterError

_P = ParamSpec("_P")


def reported(command: Callable[_P, None], failure: int = 1) -> Callable[_P, None]:
    """Return ``command``, wrapped so that it prints a RaftExporterError without a traceback, and exits.

    The exit code is 2 for a ConfigError, 130 for Ctrl-C, and otherwise ``failure``.
    """

    @functools.wraps(command)
    def run(*args: _P.args, **kwargs: _P.kwargs) -> None:
        try:
            command(*args, **kwargs)
        except ConfigError as error:
            for fault in error.faults:
                click.echo(fault, err=True)
            sys.exit(2)
        except RaftExporterError as error:
            from raft_exporter.cli.output import show_wrapped  # noqa: PLC0415 - healthcheck starts fast

            text = ". ".join([str(error), *getattr(error, "__notes__", ())])
            show_wrapped("raft-exporter: ", text, err=True)
            sys.exit(failure)
        except KeyboardInterrupt:
            sys.exit(130)

    return run
