"""The times in the life of an alert, in seconds.

docs/development/architecture.md has an example, under "The life of an alert".
"""

from typing import Final

HELD: Final = 60.0
"""For how long an alert still fires after its problem has ended.

If the problem returns within this time, the alert has never stopped firing, and no new notification is sent.
A longer time would absorb slower relapses, but would delay each resolved notification.
"""
TICKET_WAIT: Final = 30.0
"""For how long a ticket about a member waits, because a page about the same fault may follow."""
NEW_STEP: Final = 45.0
"""For how long another problem must outlast that of an open page, until it pages with its own first step.

A repair passes through other problems. For example, a hung leader is killed, the others elect a new one, and
the old one starts again.
"""

# The next three times are what the sidecar assumes about Prometheus. The others follow from them.

USUAL_SCRAPE: Final = 15.0
"""The scrape interval of the job that ``setup`` prints."""
SLOWEST_SCRAPE: Final = 60.0
"""The longest scrape interval that the alerts allow for. It is the default of Prometheus."""
EVALUATION: Final = 5.0
"""The interval at which Prometheus evaluates the rules of the health checks."""

WAIT_FOR_DETAILS: Final = SLOWEST_SCRAPE
"""For how long a sidecar delays a ticket whose details only another sidecar knows: 60 s.

Alertmanager sends a ticket with its first text. Within this time, Prometheus scrapes the other sidecar. A
page waits only for ``USUAL_SCRAPE``.
"""
SURELY_SCRAPED: Final = SLOWEST_SCRAPE + EVALUATION
"""For how long a suspected outage must last until the sidecar assumes that it has paged: 65 s.

An outage is only suspected if too few other sidecars confirm it. Prometheus needs up to one slow scrape and
one evaluation to notice the suspicion, so it can miss a shorter one. A proven outage counts as having paged
at once, because its alert is exported for longer than a scrape interval.
"""
_SAMPLE_TOO_OLD: Final = SLOWEST_SCRAPE + USUAL_SCRAPE
"""The age of a sample at which the rules regard its sidecar as silent: the slowest scrape and 15 s."""
_NO_REPORTERS_DELAY: Final = _SAMPLE_TOO_OLD + 60 + 60
"""The longest time from the last sample of a cluster until RaftNoReporters fires: 195 s.

After the sample is too old, that rule needs up to a minute for its next evaluation, and a minute of ``for``.
"""
PAGE_RANGE: Final = int(_NO_REPORTERS_DELAY + USUAL_SCRAPE)
"""For how long the rule of a page keeps the last sample of a silent sidecar: 210 s.

If all sidecars go silent, the page then lasts until RaftNoReporters has taken over, with a margin of 15 s.
"""
TICKET_RANGE: Final = 180
"""The same for a ticket: a sidecar restarts, finds the problem again, and waits for ``TICKET_WAIT``."""
