"""What the texts of a sidecar claim about the leader, the writes and the voters. Both judges use this."""

import re

from lab.judges.bad_time import CALLS_BLOCKED
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.write_sentences import WriteEffect

_NUMBERS = (
    r"needs (?P<quorum>\d+) of its (?P<voters>\d+) voters, and has (?P<voters_online>\d+)",
    r"with \d+ of (?P<seats>\d+) voters",
    r"There (?:is|are) (?P<voters>\d+) voters?\b",
)


def _texts(view):
    """An unverified problem says that it may have ended."""
    problems = (each for each in view["health"]["checks"] if not each.get("unverified"))
    return [" ".join(each.get(part, "") for part in ("summary", "effect", "text")) for each in problems]


def denies_writes(view):
    """Return whether the answer of /api/v1/cluster says that no server accepts writes."""
    return not view["health"].get("alone") and any(WriteEffect.NONE_POSSIBLE in text for text in _texts(view))


def calls_blocked(view):
    """Return whether a text in the answer of /api/v1/cluster states an outage."""
    return any(CALLS_BLOCKED.search(text) for text in _texts(view))


def contradictions(view):
    """Yield each text in the answer of /api/v1/cluster that contradicts the evidence in the same answer."""
    health, quorum = view["health"], view["quorum"]
    quorum = quorum | {
        "seats": quorum["voters"] and max(quorum["voters"], quorum.get("expected_voters") or 0)
    }
    for text in _texts(view):
        if NO_LEADER.summary in text and health.get("leader"):
            yield f"{NO_LEADER.summary} stands beside the leader {health['leader']}"
        for claim, truth in ((WriteEffect.NONE_POSSIBLE, False), ("Writes still work", True)):
            if claim in text and health.get("writes") is (not truth):
                yield f"{claim} stands beside writes={health['writes']}"
        for found in filter(None, (re.search(pattern, text) for pattern in _NUMBERS)):
            for name, number in found.groupdict().items():
                if quorum[name] not in {None, int(number)}:
                    yield f"{found[0]} stands beside {name}={quorum[name]}"
