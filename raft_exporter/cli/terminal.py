"""Prints tables and colours. Texts such as ids and reasons are never interpreted as markup."""

import os
from typing import Any

from rich.console import Console, RenderableType
from rich.table import Column, Table
from rich.text import Text

from raft_exporter.views.terminal.plain_text import plain


class Terminal(Console):
    """Shows each string as plain text: no markup, no emoji codes, no control characters.

    This includes the strings in tables. Use ``rich.styled.Styled`` to give a string a style, because a
    ``rich.text.Text`` is shown unchanged.
    """

    def __init__(self) -> None:
        super().__init__(markup=False, emoji=False, highlight=False)

    @property
    def is_unlimited(self) -> bool:
        """Whether lines may have any length: in a pipe, unless COLUMNS sets a width."""
        return not self.is_terminal and "COLUMNS" not in os.environ

    def show(self, *parts: RenderableType) -> None:
        """Print each part on lines of its own, wrapped at the width of the terminal.

        In a pipe, a text stays on one line, so that scripts find it. COLUMNS sets a width there, too.
        """
        for part in parts:
            self.print(part, soft_wrap=self.is_unlimited)

    def render_str(self, text: str, **options: Any) -> Text:
        """Return the text with escaped control characters."""
        return super().render_str(plain(text, self.encoding), **options)


def plain_table(*titles: str) -> Table:
    """Return a table without borders. It wraps long texts, and cuts none."""
    columns = (Column(title, overflow="fold") for title in titles)
    return Table(*columns, box=None, pad_edge=False, header_style="bold")
