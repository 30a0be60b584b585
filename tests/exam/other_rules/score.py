"""The result of a step, and the tables of all results. All functions are pure."""

from statistics import median

from msgspec import Struct
from msgspec.structs import replace

from lab.judges.emergencies import NO_WRITES, emergencies

OURS = "raft-exporter"


class Page(Struct, frozen=True):
    rule_set: str
    alert: str
    after: int
    """Seconds since the fault began. For a ticket, and in routine work, since the step began."""


class Result(Struct, frozen=True):
    step: str
    routine: bool
    emergency: str
    """Why the step needs a page. It is empty if it needs none."""
    rule_sets: list[str]
    pages: list[Page]
    tickets: list[Page] = []
    standing: list[str] = []
    """The alerts that also fire in the healthy cluster. They count neither as right nor as wrong."""

    def first_page(self, rule_set):
        """Return the seconds until the first page of a set, None without one."""
        return min((page.after for page in self.pages if page.rule_set == rule_set), default=None)


def emergency_in(history, span):
    """Return the name of the worst emergency that became serious in a span, or an empty string.

    A member that is back within the restart time is none.
    """
    serious = (
        each
        for each in emergencies(history)
        if span.began <= each.serious <= min(each.ended, span.ended)
        and (each.name == NO_WRITES or each.ended - each.began > history.restart_time)
    )
    return next((each.name for each in serious), "")


def our_pages(history, span):
    """Return the pages that the webhook received in a span."""
    return _received(history, span, "pager")


def our_tickets(history, span):
    """Return the tickets that the webhook received in a span."""
    return _received(history, span, "ticket")


def _received(history, span, receiver):
    return [
        Page(OURS, each.alert, round(each.at - span.began))
        for each in history.messages
        if each.receiver == receiver and span.began <= each.at <= span.ended
    ]


def without_standing(results):
    """Drop the alerts that also fire in a healthy cluster. A failover gives them new labels."""
    standing = {name for each in results for name in each.standing}
    return [
        replace(each, pages=[page for page in each.pages if page.alert not in standing]) for each in results
    ]


def missed_only_by_us(results):
    """Return the steps that need a page, and got one only from other rules."""
    return [each.step for each in results if each.emergency and each.pages and each.first_page(OURS) is None]


def totals(results):
    """Return a table with one row for each set of rules. The first row has the titles."""
    blocked = [each for each in results if each.emergency == NO_WRITES]
    missing = [each for each in results if each.emergency not in {"", NO_WRITES}]
    harmless = [each for each in results if not each.emergency and not each.routine]
    routine = [each for each in results if not each.emergency and each.routine]
    titles = [
        "rules",
        *("pages for blocked writes", "median delay", "pages for a missing member", "median delay"),
        *("pages for other incidents", "pages for routine work", "all pages", "all tickets"),
    ]
    rows = [
        [
            name,
            *(_share(blocked, name), _median(blocked, name), _share(missing, name), _median(missing, name)),
            *(_share(harmless, name), _share(routine, name)),
            str(sum(page.rule_set == name for each in results for page in each.pages)),
            str(sum(ticket.rule_set == name for each in results for ticket in each.tickets)),
        ]
        for name in results[0].rule_sets
    ]
    return [titles, *rows]


def details(results):
    """Return a table with the delay of the first page, for each step and each set of rules."""
    names = results[0].rule_sets
    rows = [
        [each.step, each.emergency or "no", *map(_seconds, map(each.first_page, names))] for each in results
    ]
    return [["step", "needs a page", *names], *rows]


def _delays(results, rule_set):
    return [delay for each in results if (delay := each.first_page(rule_set)) is not None]


def _median(results, rule_set):
    delays = _delays(results, rule_set)
    return _seconds(median(delays) if delays else None)


def _share(results, rule_set):
    return f"{len(_delays(results, rule_set))} of {len(results)}"


def _seconds(delay):
    return "-" if delay is None else f"{delay:.0f} s"
