"""The type of options that take a duration."""

from math import inf
from typing import Any

import click

from raft_exporter.config.durations import format_duration, parse_duration
from raft_exporter.runtime.errors import ConfigError


class Duration(click.ParamType):  # type: ignore[type-arg]  # not generic in click 8.1
    """A duration such as ``500ms`` or ``1m30s``. The command receives seconds."""

    name = "duration"

    def __init__(self, minimum: float = 0.01, maximum: float = inf) -> None:
        self._minimum = minimum
        self._maximum = maximum

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """Return the seconds; click.BadParameter if the text is invalid or out of range."""
        try:
            seconds = parse_duration(value)
        except ConfigError as error:
            self.fail(str(error), param, ctx)
        if seconds < self._minimum:
            self.fail(f"expected at least {format_duration(self._minimum)}, got {value}", param, ctx)
        if seconds > self._maximum:
            self.fail(f"expected at most {format_duration(self._maximum)}, got {value}", param, ctx)
        return seconds
