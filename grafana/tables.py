"""Table panels: one column per query, or a matrix of two labels. They show the current values."""

from collections.abc import Collection, Mapping, Sequence
from types import MappingProxyType
from typing import Final, NamedTuple

from grafana_foundation_sdk.builders import common, table
from grafana_foundation_sdk.builders.dashboard import FieldColor
from grafana_foundation_sdk.models.dashboard import (
    DataTransformerConfig,
    DynamicConfigValue,
    FieldColorModeId,
    ValueMapping,
)
from grafana_foundation_sdk.models.prometheus import PromQueryFormat

from grafana.panels import Size, Words, begun, letter, neutral, now
from grafana.states import DASH, nan, plain

NAME_WIDTH: Final = 215
"""Pixels for a name of 25 characters."""

HEIGHT: Final = 7
"""Of a table with a row for each member. It has room for five, and scrolls if there are more."""
DATE: Final = "dateTimeAsIsoNoDateIfToday"


class Column(NamedTuple):
    """A column of a table. Without a heading it is hidden, and only adds the labels of its query."""

    expression: str
    heading: str
    unit: str = "none"
    mappings: list[ValueMapping] | None = None
    """Texts with the colours of the cells."""
    texts: list[ValueMapping] | None = None
    """Texts without colours."""
    decimals: int | None = None
    width: int | None = None
    """In pixels. Columns without a width share the rest."""


def rows(
    words: Words,
    size: Size,
    *columns: Column,
    labels: dict[str, str],
    sort_by: str,
    then_by: Sequence[str] = (),
    descending: Collection[str] = (),
    widths: Mapping[str, int] = MappingProxyType({}),
    wrapped: Collection[str] = (),
    keys: str = "",
    first: Sequence[str] = (),
) -> table.Panel:
    """Show a table with a column for each label, then one for each query, but the headings ``first`` first.

    Labels without a heading are hidden. ``widths`` are in pixels, by the heading of a label.
    Each series of ``keys`` has a cell in the column of each query. The column of a label disappears while no
    series has it.
    """
    only = len(columns) == 1
    values = ["Value" if only else f"Value #{letter(place)}" for place in range(len(columns))]
    headings = labels | {value: column.heading for value, column in zip(values, columns, strict=True)}
    order = sorted(
        headings, key=lambda name: first.index(headings[name]) if headings[name] in first else len(first)
    )
    # Grafana omits the letter if only one query has a result.
    hidden = [
        "Time",
        *([] if only else ["Value"]),
        *(name for name, heading in headings.items() if not heading),
    ]
    panel = _table(words, size).with_transformation(DataTransformerConfig(id_val="merge", options={}))
    panel.with_transformation(
        DataTransformerConfig(
            id_val="organize",
            options={
                "excludeByName": dict.fromkeys(hidden, True),
                "indexByName": {name: place for place, name in enumerate(order)},
                "renameByName": {name: heading for name, heading in headings.items() if heading},
            },
        )
    )
    for heading in filter(None, labels.values()):
        panel.override_by_name(
            heading, [_NOTHING, *_width(widths.get(heading)), *([_WRAP] if heading in wrapped else [])]
        )
    panel.sort_by(
        [
            common.TableSortByFieldState().display_name(each).desc(each in descending)
            for each in (sort_by, *then_by)
        ]
    )
    for place, column in enumerate(columns):
        filled = f"({column.expression}) or NaN * {keys}" if keys and column.heading else column.expression
        query = now(filled, letter(place), column.heading or f"labels {letter(place)}")
        panel.with_target(query.format(PromQueryFormat.TABLE))
        if not column.heading:
            continue
        properties = [_NOTHING, DynamicConfigValue(id_val="unit", value=column.unit), *_width(column.width)]
        if column.decimals is not None:
            properties.append(DynamicConfigValue(id_val="decimals", value=column.decimals))
        if column.mappings:
            properties += _coloured(column.mappings)
        else:
            properties.append(
                DynamicConfigValue(id_val="mappings", value=[*(column.texts or []), *nan(DASH)])
            )
        panel.override_by_name(column.heading, properties)
    return panel


def matrix(
    words: Words,
    size: Size,
    expression: str,
    *,
    row: str,
    column: str,
    mappings: list[ValueMapping],
) -> table.Panel:
    """Show a table with a row for each value of one label, and a column for each value of another."""
    options = {"rowField": row, "columnField": column, "valueField": "Value", "emptyValue": "null"}
    return (
        _table(words, size)
        .with_transformation(DataTransformerConfig(id_val="groupingToMatrix", options=options))
        .mappings(mappings)
        .color_scheme(FieldColor().mode(FieldColorModeId.THRESHOLDS))
        .override_by_regexp(r"/^(?!.*\\).*$/", [_BACKGROUND, _WRAP_HEADING])
        .override_by_name(f"{row}\\{column}", _width(NAME_WIDTH))
        .sort_by([common.TableSortByFieldState().display_name(f"{row}\\{column}").desc(False)])
        .with_target(now(expression, "A", f"{{{{{column}}}}}").format(PromQueryFormat.TABLE))
    )


def linked(panel: table.Panel, heading: str, title: str, url: str) -> table.Panel:
    """Link the cells of a column."""
    link = {"title": title, "url": url, "targetBlank": not url.startswith("/")}
    return panel.override_by_name(heading, [DynamicConfigValue(id_val="links", value=[link])])


def unlabelled(panel: table.Panel) -> table.Panel:
    """Show the cluster ``.*`` as "(no label)"."""
    words = DynamicConfigValue(id_val="mappings", value=plain({".*": "(no label)"}))
    return panel.override_by_name("Cluster", [words])


def at_least(panel: table.Panel, heading: str, pixels: int) -> table.Panel:
    """Give a column a minimum width. In a narrow window, the table then scrolls sideways."""
    return panel.override_by_name(heading, [DynamicConfigValue(id_val="custom.minWidth", value=pixels)])


def with_texts(panel: table.Panel, heading: str, mappings: list[ValueMapping]) -> table.Panel:
    """Replace the values of a column by texts."""
    return panel.override_by_name(heading, [DynamicConfigValue(id_val="mappings", value=mappings)])


def coloured(panel: table.Panel, heading: str, mappings: list[ValueMapping]) -> table.Panel:
    """Colour the cells of a text column."""
    return panel.override_by_name(heading, _coloured(mappings))


_NOTHING: Final = DynamicConfigValue(id_val="noValue", value=DASH)
"""Text of empty cells. Without it, they show the "no data" text of the panel."""
_MIN_WIDTH: Final = 50
"""Of a column, in pixels. Grafana's default of 150 cuts off the last columns."""
_WRAP: Final = DynamicConfigValue(id_val="custom.cellOptions", value={"type": "auto", "wrapText": True})
_WRAP_HEADING: Final = DynamicConfigValue(id_val="custom.wrapHeaderText", value=True)
_BACKGROUND: Final = DynamicConfigValue(id_val="custom.displayMode", value="color-background-solid")


def _table(words: Words, size: Size) -> table.Panel:
    return begun(table.Panel(), words, size, "none").thresholds(neutral()).min_width(_MIN_WIDTH)


def _width(pixels: int | None) -> list[DynamicConfigValue]:
    return [] if pixels is None else [DynamicConfigValue(id_val="custom.width", value=pixels)]


def _coloured(mappings: list[ValueMapping]) -> list[DynamicConfigValue]:
    return [
        DynamicConfigValue(id_val="mappings", value=mappings),
        DynamicConfigValue(id_val="color", value={"mode": "thresholds"}),
        _BACKGROUND,
    ]
