"""Prints the sections of ``doctor``, and measures how much of one screen they leave for the log."""

from collections.abc import Sequence
from typing import Final, TypeAlias

from rich.console import RenderableType
from rich.table import Table

from raft_exporter.cli.diagnosis.log_section import Fits
from raft_exporter.cli.terminal import Terminal

Section: TypeAlias = Sequence[RenderableType]

_ROWS: Final = {True: 39, False: 15}
"""The terminal rows that the output of ``doctor`` may fill. The key is whether there is a problem.

The shell's prompt takes one further row.
"""
FEWEST_FOR_LOG: Final = {True: 8, False: 6}
"""The minimum number of rows for the log section, even if the other sections fill the screen.

The key is whether there is a problem.
"""


def show_sections(*sections: Section) -> None:
    """Print the sections that are not empty, with an empty line between them."""
    terminal = Terminal()
    for number, section in enumerate(filter(None, sections)):
        for part in ["", *section] if number else section:
            if isinstance(part, Table):
                terminal.print(part)
            else:
                terminal.show(part)


def room_beside(*others: Section, has_problem: bool, servers: int = 1) -> Fits:
    """Return a function that tests whether a log section fits on one screen beside the ``others``.

    If the output is about several ``servers``, they share the screen equally.
    """
    terminal = Terminal()

    def rows(section: Section) -> int:
        return sum(len(terminal.render_lines(part, pad=False)) for part in section)

    left = _ROWS[has_problem] // servers - sum(rows(section) + 1 for section in others if section)
    return lambda log: rows(log) <= max(left, FEWEST_FOR_LOG[has_problem])
