"""One function for each type of panel. Each panel has a title, description, unit, legend and "no data" text.

Grafana 9.4 can read all of them (:mod:`grafana.release_9_4`).
"""

from collections.abc import Sequence
from typing import Final, NamedTuple, TypeAlias

from grafana_foundation_sdk.builders import (
    barchart,
    common,
    heatmap,
    stat,
    statetimeline,
    statushistory,
    table,
    text,
    timeseries,
)
from grafana_foundation_sdk.builders.dashboard import FieldColor, ThresholdsConfig
from grafana_foundation_sdk.builders.prometheus import Dataquery
from grafana_foundation_sdk.cog.builder import Builder
from grafana_foundation_sdk.models.common import (
    BigValueColorMode,
    BigValueGraphMode,
    BigValueJustifyMode,
    BigValueTextMode,
    GraphDrawStyle,
    LegendDisplayMode,
    LegendPlacement,
    SortOrder,
    StackingMode,
    TooltipDisplayMode,
    VisibilityMode,
    VizOrientation,
)
from grafana_foundation_sdk.models.dashboard import (
    DataTransformerConfig,
    DynamicConfigValue,
    FieldColorModeId,
    Panel,
    Threshold,
    ThresholdsMode,
    ValueMapping,
)
from grafana_foundation_sdk.models.prometheus import PromQueryFormat

from grafana import palette
from grafana.variables import DATASOURCE

Built: TypeAlias = Builder[Panel]
_BARS: Final = 30
_TEXT_SIZE: Final = 22
"""Of a single tile, in pixels. Grafana's own choice differs between tiles, and breaks long names."""
_SMALL_TEXT_SIZE: Final = 16
"""Of the tiles that share a panel. Each has two lines: its name and its value."""
SECONDS: Final = "suffix:s"
"""The unit of axes that can reach minutes. Grafana's own unit shows 1,000 s as "16.7 mins"."""
SAMPLES: Final = 90
"""Samples in a panel of states. Grafana 9.4 shows an error if there are too many."""


class Words(NamedTuple):
    """Texts of a panel."""

    title: str
    description: str
    no_data: str
    """Grafana can't choose this text by the system, so it must be true on each."""


class Size(NamedTuple):
    """Width in 24ths of the page, height in rows of 30 pixels."""

    width: int
    height: int


def begun[
    Kind: (
        stat.Panel,
        timeseries.Panel,
        statushistory.Panel,
        statetimeline.Panel,
        heatmap.Panel,
        barchart.Panel,
        table.Panel,
        text.Panel,
    )
](panel: Kind, words: Words, size: Size, unit: str) -> Kind:
    """Set the properties that all panels have."""
    panel.title(words.title).description(words.description).no_value(words.no_data)
    return panel.span(size.width).height(size.height).datasource(DATASOURCE).unit(unit)


def _query(expression: str, ref: str, legend: str) -> Dataquery:
    return Dataquery().datasource(DATASOURCE).expr(expression).ref_id(ref).legend_format(legend)


def now(expression: str, ref: str, legend: str) -> Dataquery:
    """Return a query for the current value."""
    return _query(expression, ref, legend).instant()


def _over_time(expression: str, ref: str, legend: str) -> Dataquery:
    return _query(expression, ref, legend).range()


def _with_queries[OverTime: (timeseries.Panel, statushistory.Panel, statetimeline.Panel)](
    panel: OverTime, queries: Sequence[tuple[str, str]]
) -> OverTime:
    """Add range queries, each an expression with its legend."""
    for place, (expression, legend) in enumerate(queries):
        panel.with_target(_over_time(expression, letter(place), legend))
    return panel


def neutral() -> ThresholdsConfig:
    """Use grey for values without a mapping."""
    steps = [Threshold(value=None, color=palette.NEUTRAL)]
    return ThresholdsConfig().mode(ThresholdsMode.ABSOLUTE).steps(steps)


def letter(number: int) -> str:
    """Return the reference id of a query by its position."""
    return chr(ord("A") + number)


def number(
    words: Words,
    size: Size,
    expression: str,
    *,
    unit: str = "none",
    mappings: list[ValueMapping] | None = None,
    name: str = "",
) -> stat.Panel:
    """Show the current value of a query, or the label ``name`` of its series."""
    shown = BigValueTextMode.NAME if name else BigValueTextMode.VALUE
    return (
        begun(stat.Panel(), words, size, unit)
        .mappings(mappings or [])
        .thresholds(neutral())
        .color_scheme(FieldColor().mode(FieldColorModeId.THRESHOLDS))
        .color_mode(BigValueColorMode.BACKGROUND_SOLID if mappings else BigValueColorMode.NONE)
        .graph_mode(BigValueGraphMode.NONE)
        .text_mode(shown)
        .text(common.VizTextDisplayOptions().value_size(_TEXT_SIZE))
        .reduce_options(common.ReduceDataOptions().calcs(["lastNotNull"]).values(False))
        .with_target(now(expression, "A", f"{{{{{name}}}}}" if name else words.title))
    )


def tiles(
    words: Words, size: Size, values: str, *, names: str, name: str, mappings: list[ValueMapping]
) -> stat.Panel:
    """Show a tile for each series of ``values``, in the order of their names.

    The query ``names`` has the same series with one more label, ``name``. A joined query would be too long.
    """
    panel = number(words, size, values, mappings=mappings).text_mode(BigValueTextMode.VALUE_AND_NAME)
    queries = (now(values, "A", words.title), now(names, "B", name))
    panel.targets([each.format(PromQueryFormat.TABLE) for each in queries])
    for kind, options in (
        ("merge", {}),
        # Grafana names each tile after all text columns of its row.
        ("filterFieldsByName", {"include": {"names": [name, "Value #A"]}}),
        ("sortBy", {"sort": [{"field": name}]}),
    ):
        panel.with_transformation(DataTransformerConfig(id_val=kind, options=options))
    panel.text(common.VizTextDisplayOptions().title_size(_SMALL_TEXT_SIZE).value_size(_SMALL_TEXT_SIZE))
    panel.wide_layout(False).justify_mode(BigValueJustifyMode.CENTER)  # the value stands below its name
    return panel.orientation(VizOrientation.VERTICAL).reduce_options(
        common.ReduceDataOptions().calcs([]).values(True)
    )


def lines(
    words: Words,
    size: Size,
    *queries: tuple[str, str],
    unit: str,
    decimals: int | None = None,
    from_zero: bool = True,
) -> timeseries.Panel:
    """Draw lines. Gaps in the data stay visible."""
    panel = (
        begun(timeseries.Panel(), words, size, unit)
        .color_scheme(FieldColor().mode(FieldColorModeId.PALETTE_CLASSIC))
        .draw_style(GraphDrawStyle.LINE)
        .line_width(1)
        .fill_opacity(0)
        .show_points(VisibilityMode.AUTO)
        .span_nulls(False)
        .legend(_legend())
        .tooltip(common.VizTooltipOptions().mode(TooltipDisplayMode.MULTI).sort(SortOrder.DESCENDING))
    )
    if from_zero:
        panel.min(0)
    if decimals is not None:
        panel.decimals(decimals)
    return _with_queries(panel, queries)


def bars(words: Words, size: Size, *queries: tuple[str, str], unit: str) -> timeseries.Panel:
    """Draw stacked bars over time, for counts of events."""
    return (
        lines(words, size, *queries, unit=unit)
        .draw_style(GraphDrawStyle.BARS)
        .fill_opacity(80)
        .decimals(0)
        .max_data_points(_BARS)
        .show_points(VisibilityMode.NEVER)
        .stacking(common.StackingConfig().mode(StackingMode.NORMAL).group("A"))
    )


def with_thresholds(panel: timeseries.Panel) -> timeseries.Panel:
    """Draw the threshold for suspect as a dotted line, and that for offline as a dashed one."""
    for state, style, dash in (("suspect", "dot", [0, 6]), ("offline", "dash", [8, 6])):
        panel.override_by_name(
            f"threshold for {state}",
            [
                DynamicConfigValue(id_val="custom.lineStyle", value={"fill": style, "dash": dash}),
                DynamicConfigValue(id_val="custom.lineWidth", value=2),
                DynamicConfigValue(id_val="custom.showPoints", value="never"),
                DynamicConfigValue(id_val="color", value={"mode": "fixed", "fixedColor": palette.THRESHOLD}),
            ],
        )
    return panel


def with_colours(panel: timeseries.Panel, colours: dict[str, str]) -> timeseries.Panel:
    """Colour series by the end of their legend, for example a state."""
    for word, colour in colours.items():
        fixed = DynamicConfigValue(id_val="color", value={"mode": "fixed", "fixedColor": colour})
        panel.override_by_regexp(f"/(^| ){word}$/", [fixed])
    return panel


def samples(
    words: Words, size: Size, *queries: tuple[str, str], mappings: list[ValueMapping]
) -> statushistory.Panel:
    """Draw the state at each sample. Missing samples are gaps."""
    panel = _states(statushistory.Panel(), words, size, queries, mappings)
    return panel.max_data_points(SAMPLES).col_width(0.95)


def timeline(
    words: Words, size: Size, *queries: tuple[str, str], mappings: list[ValueMapping]
) -> statetimeline.Panel:
    """Draw states as continuous bars. Gaps are not visible, so the series must contain "no data" values."""
    panel = _states(statetimeline.Panel(), words, size, queries, mappings)
    # Green and red are equally dark, so a long bar also has its text.
    return panel.max_data_points(2 * SAMPLES).merge_values(True).show_value(VisibilityMode.AUTO)


def _states[OfStates: (statushistory.Panel, statetimeline.Panel)](
    panel: OfStates,
    words: Words,
    size: Size,
    queries: Sequence[tuple[str, str]],
    mappings: list[ValueMapping],
) -> OfStates:
    """Set the properties that both types of state panels have."""
    begun(panel, words, size, "none").mappings(mappings).thresholds(neutral())
    # With the colour mode "thresholds", merged values show the range of a threshold instead of their text.
    panel.color_scheme(FieldColor().mode(FieldColorModeId.FIXED).fixed_color(palette.NEUTRAL))
    # Grafana cuts off the texts in short bars, so they are in the legend.
    panel.fill_opacity(100).line_width(0).row_height(0.85).show_value(VisibilityMode.NEVER).legend(_legend())
    panel.tooltip(common.VizTooltipOptions().mode(TooltipDisplayMode.SINGLE).sort(SortOrder.NONE))
    return _with_queries(panel, queries)


def _legend() -> common.VizLegendOptions:
    legend = common.VizLegendOptions().show_legend(True).display_mode(LegendDisplayMode.LIST)
    return legend.placement(LegendPlacement.BOTTOM).calcs([])
