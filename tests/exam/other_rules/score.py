"""The result of a step, and the tables of all results. All functions are pure."""

from statistics import median

from msgspec import Struct

from tests.exam.emergencies import emergencies

OURS = "raft-exporter"


class Page(Struct, frozen=True):
    rule_set: str
    alert: str
    after: int
    """Seconds since the step began."""


class Result(Struct, frozen=True):
    step: str
    routine: bool
    emergency: str
    """Why the step needs a page. It is empty if it needs none."""
    rule_sets: list[str]
    pages: list[Page]
    standing: list[str] = []
    """The alerts that also fire in the healthy cluster. They count neither as right nor as wrong."""

    def first_page(self, rule_set):
        """Return the seconds until the first page of a set, None without one."""
        return min((page.after for page in self.pages if page.rule_set == rule_set), default=None)


def emergency_in(history, span):
    """Return the name of the worst emergency that became serious in a span, or an empty string."""
    serious = (
        each for each in emergencies(history) if span.began <= each.serious <= min(each.ended, span.ended)
    )
    return next((each.name for each in serious), "")


def our_pages(history, span):
    """Return the pages that the webhook received in a span."""
    return [
        Page(OURS, alert.name, round(alert.notified - span.began))
        for alert in history.alerts
        if alert.severity == "critical" and span.began <= alert.notified <= span.ended
    ]


def missed_only_by_us(results):
    """Return the steps that need a page, and got one only from other rules."""
    return [each.step for each in results if each.emergency and each.pages and each.first_page(OURS) is None]


def totals(results):
    """Return a table with one row for each set of rules. The first row has the titles."""
    needed = [each for each in results if each.emergency]
    harmless = [each for each in results if not each.emergency and not each.routine]
    routine = [each for each in results if not each.emergency and each.routine]
    rows = [["rules", "needed pages", "median delay", "pages for other incidents", "pages for routine work"]]
    for name in results[0].rule_sets:
        delays = _delays(needed, name)
        delay = _seconds(median(delays) if delays else None)
        rows.append([name, _share(needed, name), delay, _share(harmless, name), _share(routine, name)])
    return rows


def details(results):
    """Return a table with the delay of the first page, for each step and each set of rules."""
    names = results[0].rule_sets
    rows = [
        [each.step, each.emergency or "no", *map(_seconds, map(each.first_page, names))] for each in results
    ]
    return [["step", "needs a page", *names], *rows]


def _delays(results, rule_set):
    return [delay for each in results if (delay := each.first_page(rule_set)) is not None]


def _share(results, rule_set):
    return f"{len(_delays(results, rule_set))} of {len(results)}"


def _seconds(delay):
    return "-" if delay is None else f"{delay:.0f} s"
