"""The times in the life of an alert, and how they follow from the settings of Prometheus and Alertmanager.

The sidecar can't ask Prometheus what it has scraped, or Alertmanager what it has sent. It predicts both from
the six settings at the top of this module, which are those of the shipped rules and examples. The other
times follow from them, except for the last three, which are choices.

docs/development/architecture.md draws the states of an alert, under "The life of an alert". All times are in
seconds.
"""

from __future__ import annotations

from typing import Final

# The next six times are what the sidecar assumes about the settings of Prometheus and Alertmanager.

USUAL_SCRAPE: Final = 15.0
"""The scrape interval of the job that ``setup`` prints."""
SLOWEST_SCRAPE: Final = 60.0
"""The longest scrape interval that the alerts allow for. It is the default of Prometheus."""
EVALUATION: Final = 5.0
"""The interval at which Prometheus evaluates the rules of the health checks."""
EXPORTER_DOWN_EVALUATION: Final = 30.0
"""The interval at which Prometheus evaluates RaftExporterDown.

Prometheus raises that alert without a sidecar, so it can end this much later than the alerts that inhibit it.
"""
GROUP_WAIT: Final = 30.0
"""Alertmanager's ``group_wait`` for tickets: the time from the start of an alert to its notification.

So a ticket counts as sent when it has fired for this long without being inhibited. A page counts as sent at
once, because its ``group_wait`` is 1 s.
"""
GROUP_INTERVAL: Final = 10.0
"""Alertmanager's ``group_interval`` for pages: the longest delay of a resolved notification."""

# The times in this group follow from the scrape interval of Prometheus.

OUTAGE_HELD: Final = USUAL_SCRAPE + EVALUATION
"""For how long the alert of an outage is still exported after the outage has ended: 20 s.

That is enough for one usual scrape and one evaluation, which give the alert its text for the resolved
notification. The time is not longer than that, because this page inhibits the other alerts, and their advice
is needed as soon as writes work.
"""
RESOLVED_WITHIN: Final = USUAL_SCRAPE + EVALUATION + GROUP_INTERVAL
"""For how long the pager can take to hear that an alert has stopped firing: 30 s.

If the alert returns within this time, the pager may get only one resolved notification for both.
"""
SHORTEST_OUTAGE_ALERT: Final = SLOWEST_SCRAPE
"""For how long the alert of an outage is exported at least, so that no scrape misses it: 60 s.

The alert ends sooner if another page is waiting for its end.
"""
WAIT_FOR_DETAILS: Final = SLOWEST_SCRAPE
"""For how long a sidecar delays a ticket whose details only another sidecar knows: 60 s.

Alertmanager sends a ticket with its first text. Within this time, Prometheus scrapes the other sidecar.
"""
SURELY_SCRAPED: Final = SLOWEST_SCRAPE + EVALUATION
"""For how long a suspected outage must last until the sidecar assumes that it has paged: 65 s.

An outage is only suspected if too few other sidecars confirm it. Prometheus needs up to one slow scrape and
one evaluation to notice the suspicion, so it can miss a shorter one. A proven outage counts as having paged
at once, because its alert is exported for ``SHORTEST_OUTAGE_ALERT``.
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
The rule of a ticket keeps the sample for a shorter time.
"""

# The time in this group follows from the order in which alerts must end. Alertmanager sends an inhibited
# alert as soon as the inhibiting alert has ended, even if the cluster is well by then. So the inhibiting
# alert must end last.

MUTED_HELD: Final = EXPORTER_DOWN_EVALUATION + EVALUATION
"""For how long an alert that can inhibit others is still exported after an override has muted it: 35 s.

The same override ends the inhibited alerts. RaftExporterDown is the slowest of them to end.
"""

# The times in this group are our own choices. Nothing in Prometheus or Alertmanager dictates them.

HELD: Final = 60.0
"""For how long an alert that was sent is still exported after its problem has ended.

If the problem returns within this time, the alert has never stopped firing, and no new notification is sent.
A longer time would absorb slower relapses, but would delay each resolved notification.
"""
QUIET_AFTER_OUTAGE: Final = 30.0
"""For how long voters that are still rejoining raise no new page after the alert of an outage has ended.

The operator has just repaired them, and has nothing more to do.
"""
QUIET_AFTER_MUTE: Final = 10.0
"""For how long a problem starts no new alert after its mute has ended.

The member may be back already, and the problem about to end.
"""
