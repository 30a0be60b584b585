"""The output of the benchmarks: percentiles, tables, and one line of JSON."""

import math
import statistics
from collections.abc import Iterable, Mapping, Sequence

import msgspec
from msgspec import Struct
from msgspec.structs import asdict


class Spread(Struct, frozen=True):
    """The distribution of a duration over ``n`` trials, in seconds. ``detected`` trials ended.

    In the percentiles, a trial that never ended counts as infinitely long, which is shown as None.
    """

    n: int
    detected: int
    p50: float | None
    p90: float | None
    p99: float | None
    max: float | None


def spread(delays: Sequence[float | None]) -> Spread:
    """Return the distribution. A delay is None if the trial never ended."""
    ordered = in_order(delays)
    return Spread(
        n=len(delays),
        detected=sum(delay is not None for delay in delays),
        p50=percentile(ordered, 0.5),
        p90=percentile(ordered, 0.9),
        p99=percentile(ordered, 0.99),
        max=percentile(ordered, 1.0),
    )


def in_order(delays: Iterable[float | None]) -> list[float]:
    """Return the sorted delays, with infinity in place of None."""
    return sorted(math.inf if delay is None else delay for delay in delays)


def percentile(ordered: Sequence[float], fraction: float) -> float | None:
    """Return the nearest-rank percentile, None if it is infinite."""
    if not ordered:
        return None
    value = ordered[max(math.ceil(fraction * len(ordered)), 1) - 1]
    return None if math.isinf(value) else round(value, 4)


def ratio(one: float | None, other: float | None) -> float | None:
    """Return ``one`` divided by ``other``, None if that is not possible."""
    if one is None or other is None or other <= 0:
        return None
    return round(one / other, 3)


def median_ratio(pairs: Iterable[tuple[float, float]]) -> float | None:
    """Return the median of the ratios within the pairs, None if there is no ratio."""
    ratios = [found for one, other in pairs if (found := ratio(one, other)) is not None]
    return statistics.median(ratios) if ratios else None


def rounded(figures: Struct) -> dict[str, object]:
    """Return the fields by name, for JSON. Numbers have at most three decimals."""
    fields = asdict(figures).items()
    return {name: round(value, 3) if isinstance(value, float) else value for name, value in fields}


def table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Return a Markdown table. The first column is aligned to the left, the others to the right."""
    widths = [max(3, *(len(row[column]) for row in (header, *rows))) for column in range(len(header))]

    def line(cells: Sequence[str]) -> str:
        first, *rest = (
            cell.rjust(width) if column else cell.ljust(width)
            for column, (cell, width) in enumerate(zip(cells, widths, strict=True))
        )
        return f"| {' | '.join((first, *rest))} |"

    rule = [f"{'-' * (width - 1)}{':' if column else '-'}" for column, width in enumerate(widths)]
    return "\n".join([line(header), line(rule), *(line(row) for row in rows)])


def finish(text: str, result: Mapping[str, object]) -> None:
    """Print the table and the result as one line of JSON."""
    print(text)
    print()
    print(msgspec.json.encode(result).decode(), flush=True)
