"""Chooses the problem that stands for an incident in a list. The others are folded into it.

One incident often causes several problems. The views show the most urgent one, and list or omit the others
below it.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Final

from raft_exporter.health.checks import causes
from raft_exporter.health.checks.check import Key
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.node import DISK_FULL
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.problems.problem import Phase, Problem

RELATED: Final = "related"
"""Marks a folded problem that adds information to the problem that is shown for its incident."""
REPEATED: Final = "repeated"
"""Marks a folded problem that only repeats the problem that is shown for its incident."""


def folds_of(
    problems: Sequence[Problem], incidents: Mapping[Key, Key], *, is_blocked: bool
) -> dict[Key, str]:
    """Return the problems that a list folds away, each marked as ``RELATED`` or ``REPEATED``.

    The list shows the most urgent problem of each incident, and folds all others into it. ``incidents`` maps
    each problem to the main problem of its incident.

    ``is_blocked`` is whether writes are blocked. ``quorum_at_risk`` is then marked as ``REPEATED``, because
    its warning that one more failure would stop writes is out of date.
    """
    shown: dict[Key, Problem] = {}
    folds = {}
    for problem in sorted(problems, key=lambda each: _urgency(each, is_blocked=is_blocked)):
        first = shown.setdefault(incidents[problem.key], problem)
        if first is not problem:
            is_outdated = is_blocked and problem.check is QUORUM_AT_RISK
            folds[problem.key] = REPEATED if is_outdated or _is_named(problem, first) else RELATED
        elif any(other is not problem and other.title == problem.title for other in shown.values()):
            # For example, each server has a problem that says "All servers reject the sidecars' token".
            folds[problem.key] = REPEATED
    return folds


def repetitions(
    problems: Sequence[Problem], incidents: Mapping[Key, Key], folds: Mapping[Key, str]
) -> set[Key]:
    """Return the ``RELATED`` problems whose member and cause the entry of their incident has already named.

    For example, "n2 and n3 have a full disk" already says "n3's disk is full". A terminal leaves those out.
    So it does with equal summaries, which several members get if one fault of the network explains them all.
    """
    named: dict[Key, set[tuple[str, str]]] = defaultdict(set)
    repeated, summaries = set(), set()
    for problem in sorted(problems, key=lambda each: each.key in folds):
        if folds.get(problem.key) == REPEATED:
            continue
        said, facts = named[incidents[problem.key]], _facts(problem)
        if facts <= said or problem.summary in summaries:
            repeated.add(problem.key)
        said |= facts
        summaries.add(problem.summary)
    return repeated


def _facts(problem: Problem) -> set[tuple[str, str]]:
    """Return each member of a problem, with the name of the cause, or else of the check."""
    cause = causes.FULL_DISK if problem.check is DISK_FULL else problem.cause
    return {(peer, (cause or problem.check).name) for peer in problem.members or [""]}


def _urgency(problem: Problem, *, is_blocked: bool) -> tuple[bool, ...]:
    """While writes are blocked, the outage comes first, even if it is still being confirmed."""
    is_beside_outage = is_blocked and not problem.check.affects_writes
    is_pending = problem.phase is Phase.PENDING
    return problem.muted, is_beside_outage, is_pending, not problem.pages, problem.part_of is not None


def _is_named(part: Problem, whole: Problem) -> bool:
    """Return whether the title of ``whole`` already names the member and the cause of ``part``."""
    return (part.check is PEER_OFFLINE and part.peer in whole.members) or part.title in whole.title
