"""Groups the times without a working leader into outages, for the incident report.

Each outage has a duration, and the pages that were due.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from operator import attrgetter
from typing import Final, NamedTuple

from raft_exporter.health.history.write_periods import MAX_GAP, Impact, Span, union
from raft_exporter.views.due_alerts import DueAlert
from raft_exporter.views.periods import overlapping
from raft_exporter.views.times import duration, local_time

_EDGES: Final = 2 * MAX_GAP
"""An outage still counts as proven if evidence is missing for up to this many seconds.

That allows for a gap between two samples at the start of the outage, and for one at its end.
"""


class ReportedOutage(NamedTuple):
    """One outage: a time in which no sidecar saw a working leader.

    It has several ``pauses`` if writes stopped repeatedly while the same page was firing.
    """

    pauses: Sequence[Span]
    proven: Sequence[Span]
    """The parts of the outage in which the sidecars have evidence that writes were blocked."""
    pages: Sequence[DueAlert]

    @property
    def seconds(self) -> float:
        """The total seconds in which no sidecar saw a working leader during this outage."""
        return _length(self.pauses)

    @property
    def span(self) -> Span:
        """The Unix times at which the outage began and ended, including any breaks in which writes worked."""
        return self.pauses[0][0], self.pauses[-1][1]

    def sentence(self, until: float) -> str:
        """Return the sentences that say for how long writes were blocked. The report ends at ``until``.

        If only a part of the time is proven, the text gives the whole time first, and then that part.
        """
        proven = _length(self.proven)
        is_proven = self.seconds - proven <= min(_EDGES, proven)
        spans = self.proven if is_proven else self.pauses
        start, end = spans[0][0], spans[-1][1]
        verb = "were" if is_proven else "may have been"
        count = f" in {len(self.pauses)} pauses" if len(self.pauses) > 1 else ""
        to = "the end of this report" if until - end <= MAX_GAP else local_time(end)
        lead = f"Writes {verb} blocked for {duration(_length(spans))}"
        text = f"{lead}{count}, from {local_time(start)} to {to}."
        if is_proven:
            return text
        part = f"For {duration(proven)} of that time, it is proven." if proven else "That is not proven."
        return f"{text} No sidecar saw a working leader. {part}"


def outages(found: Impact, alerts: Sequence[DueAlert]) -> list[ReportedOutage]:
    """Return the outages of a report: those with proof or a page first, and then by length, descending.

    ``alerts`` must be sorted by their time.
    """
    pauses = union([*found.blocked, *found.unknown])
    pages = [each for each in alerts if each.pages and each.check.is_about_writes]
    paged = ((min(period.began for period in each.problems), each.end) for each in pages)
    groups = []
    for start, end in union([*pauses, *paged]):
        first = bisect_left(pages, start, key=attrgetter("at"))
        due = pages[first : bisect_right(pages, end, key=attrgetter("at"))]
        if own := overlapping(pauses, start, end):
            groups.append(ReportedOutage(own, overlapping(found.blocked, start, end), due))
    return sorted(groups, key=lambda each: (bool(each.proven or each.pages), each.seconds), reverse=True)


def _length(spans: Sequence[Span]) -> float:
    return sum(end - start for start, end in spans)
