"""Options of earlier versions that have no effect. Commands accept them, and do not document them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import click


class EarlierOptions(click.Command):
    """A command that accepts obsolete options, and only warns about them.

    ``without_effect`` maps each such option to a text for the warning: why it has no effect, or what to use
    instead.
    """

    def __init__(self, *args: Any, without_effect: Mapping[str, str], **settings: Any) -> None:
        super().__init__(*args, **settings)
        self._without_effect = without_effect

    def get_params(self, ctx: click.Context) -> list[click.Parameter]:
        """Return the documented parameters, then the earlier options."""
        earlier = (
            click.Option([option], hidden=True, expose_value=False, callback=self._warn)
            for option in self._without_effect
        )
        return [*super().get_params(ctx), *earlier]

    def _warn(self, _: click.Context, parameter: click.Parameter, value: str | None) -> None:
        if value is not None:
            (option,) = parameter.opts
            click.echo(f"raft-exporter: {option} has no effect: {self._without_effect[option]}", err=True)
