"""Completes the problems that this sidecar knows only from the reports of the others.

A report has only the names of a check and a cause. But Prometheus may first scrape a sidecar that has not
found the problem itself, and then sends that sidecar's text. So each sidecar adds what it has observed.
``findings.py`` feeds :class:`RelayedProblems`, and ``verdict.py`` passes each agreed problem through it.
"""

from collections.abc import Iterator
from itertools import chain, product
from typing import TypeAlias

from msgspec.structs import replace

from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import Finding, Key
from raft_exporter.health.checks.connections import BLOCKED, LARGE_PACKETS
from raft_exporter.health.checks.failed_links import OF_TICKETS, FailedLinks
from raft_exporter.health.checks.members import PEER_OFFLINE, PEER_UNREACHABLE
from raft_exporter.health.history.trends import Trends
from raft_exporter.health.problems.problem import Problem

_KeyAndCause: TypeAlias = tuple[Key, str]


class RelayedProblems:
    """Adds this sidecar's details to the problems that only other sidecars have found."""

    def __init__(self) -> None:
        self._diagnosed: dict[_KeyAndCause, Finding] = {}
        """This sidecar's texts for the problems that a network fault explains."""

    def update(self, links: FailedLinks) -> None:
        """Take the texts from the present diagnosis of the network, which is the same at all sidecars."""
        # After a repair, the diagnosis ends some seconds before the reports do. The last texts then stay.
        self._diagnosed = {
            key: self._diagnosed.get(key, found)
            if found.cause is BLOCKED and not links.diagnosis.failed
            else found
            for key, found in chain(_reported_faults(links), _possible_tickets(links))
        }

    def completed(self, problem: Problem, leader: str | None, trends: Trends) -> Problem:
        """Return a problem with the details that its reports lack. An ``own`` problem is unchanged.

        The diagnosis of the network supplies them if it explains the problem, and otherwise the check does.
        """
        if problem.own:
            return problem
        if problem.cause and (found := self._diagnosed.get((problem.key, problem.cause.name))):
            return replace(
                problem,
                specific_summary=found.specific_summary,
                specific_step=found.specific_step,
                diagnosis=found.diagnosis,
                detail=found.detail,
            )
        if problem.cause is LARGE_PACKETS:
            return replace(problem, diagnosis=LARGE_PACKETS.name)
        if complete := problem.check.detection.complete_relayed:
            found = complete(
                Finding(peer=problem.peer, cause=problem.cause, members=problem.members), leader, trends
            )
            return replace(problem, cause=found.cause, members=found.members, detail=found.detail)
        return problem


def _reported_faults(links: FailedLinks) -> Iterator[tuple[_KeyAndCause, Finding]]:
    """Yield each problem and cause in the others' reports that a network fault explains, with its texts."""
    inputs = links.inputs
    reports = inputs.voter_input.reports_within(inputs.state.thresholds.gone_after).values()
    for name, peer, cause_name in {row for received in reports for row in received.report.causes}:
        check = BY_NAME.get(name)
        cause = next((each for each in check.causes if each.name == cause_name), None) if check else None
        if check and cause:
            found = links.with_texts(check, Finding(peer=peer, cause=cause, members=tuple(inputs.absent)))
            if found.specific_summary:
                yield ((name, peer), cause_name), found


def _possible_tickets(links: FailedLinks) -> Iterator[tuple[_KeyAndCause, Finding]]:
    """Yield the texts for each ticket that another sidecar can open about an end of a failed link."""
    if ends := set(chain(*links.diagnosis.failed)):
        summary, step = links.ticket_texts()
        for check, peer, cause in product((PEER_OFFLINE, PEER_UNREACHABLE), ends, OF_TICKETS):
            yield ((check.name, peer), cause.name), Finding(specific_summary=summary, specific_step=step)
