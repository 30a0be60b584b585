"""How a command reports an error: a message on standard error and an exit code, without a traceback."""

import functools
import sys
from collections.abc import Callable

import click

from raft_exporter.runtime.errors import ConfigError, RaftExporterError
lazy from raft_exporter.cli.output import show_wrapped  # healthcheck starts fast


def reported[**P](command: Callable[P, None], failure: int = 1) -> Callable[P, None]:
    """Return ``command``, wrapped so that it prints a RaftExporterError without a traceback, and exits.

    The exit code is 2 for a ConfigError, 130 for Ctrl-C, and otherwise ``failure``.
    """

    @functools.wraps(command)
    def run(*args: P.args, **kwargs: P.kwargs) -> None:
        try:
            command(*args, **kwargs)
        except ConfigError as error:
            for fault in error.faults:
                click.echo(fault, err=True)
            sys.exit(2)
        except RaftExporterError as error:
            text = ". ".join([str(error), *getattr(error, "__notes__", ())])
            show_wrapped("raft-exporter: ", text, err=True)
            sys.exit(failure)
        except KeyboardInterrupt:
            sys.exit(130)

    return run
