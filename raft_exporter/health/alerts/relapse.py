"""Keeps the page about an outage open until there is proof that writes are really back.

Writes often fail again during a repair. For example, they work for 30 s, and then the next server stops. The
pager should get one page for both outages, and must not hear that writes work in the middle of the second.

The cause of an outage can also vanish with its only witness. For example, only the leader's sidecar sees that
a follower hangs, and that sidecar dies. The state of writes is then unknown, which is no repair.

An open page can inhibit the next one. So the wait ends as soon as a different page is in sight.
"""

from __future__ import annotations

from collections.abc import Iterable

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alert_timers import OUTAGE_HELD
from raft_exporter.health.alerts.notifications import Notices
from raft_exporter.health.checks.leader import FAILOVER, LEADER_UNRESPONSIVE
from raft_exporter.health.history.write_record import CALM, WriteRecord
from raft_exporter.health.problems.inhibition import is_inhibited
from raft_exporter.health.problems.problem import Problem


def awaits_relapse_until(page: Problem, notices: Notices, writes: WriteRecord) -> float:
    """Return until when the alert of a problem stays, in case writes fail again. ``NEVER`` if it need not.

    The alert stays until the write probes have worked for ``CALM``, and while the record can't tell whether
    writes work. Then it stays for the usual ``OUTAGE_HELD``.
    """
    if not page.check.is_about_writes:
        return NEVER
    calm_at = NEVER if _is_other_page_near(page, notices, writes) else writes.outages.measured_until + CALM
    unknown_at = NEVER if _is_other_page_due(page, notices) else writes.unproven.lacked_at
    return max(calm_at, unknown_at) + OUTAGE_HELD


def _is_other_page_due(page: Problem, notices: Notices) -> bool:
    """Return whether a different page fires, or one about an outage is pending.

    A pending warning about the failure tolerance does not count, because any repair has one for a moment.
    """
    outages = (each for each in notices.pending if each.check.affects_writes)
    return _has_other_page(page, (*notices.problems, *notices.suspected, *outages), within=0.0)


def _is_other_page_near(page: Problem, notices: Notices, writes: WriteRecord) -> bool:
    """Return whether a different page is due, or may be due within the time that ``page`` needs to end."""
    problems = (*notices.problems, *notices.pending, *notices.suspected)
    if any(each.key == page.key for each in problems):
        return False  # the problem of this page is back
    if _has_other_page(page, problems, within=OUTAGE_HELD):
        return True
    # The page about failing probes is never pending, so look at the probes themselves.
    since = writes.probes.failing_since
    is_near = since is not None and writes.latest.at - since >= FAILOVER - OUTAGE_HELD
    return is_near and is_inhibited((LEADER_UNRESPONSIVE.name, ""), page.key)


def _has_other_page(page: Problem, problems: Iterable[Problem], *, within: float) -> bool:
    """Return whether another problem pages, and its wait for a restart ends ``within`` these seconds."""
    return any(each.pages and each.waits_for <= within and each.key != page.key for each in problems)
