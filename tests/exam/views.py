"""What the reader of a page finds behind its link, while hosts have no power."""

import re

from raft_exporter.health.verdict.effect import EFFECT_NUMBERS, Effect

_FIRST_LINES = 3
"""The status, the effect, and the first problem."""


def follow_link(exam, dead, *, have_majority):
    """Complain about each mistake in the views of a survivor. The dead voters can ``have_majority``."""
    survivor = next(each for each in exam.cluster.servers if each not in dead)
    sidecar, hosts = exam.cluster.sidecars[survivor.id], {each.host for each in dead}
    members = sidecar.view()["members"]
    names = [each["name"] for each in members if each["address"].rpartition(":")[0] in hosts]
    text = exam.command(survivor, "health").stdout
    for mistake in mistakes(text, sidecar.metrics(), names, is_outage=have_majority):
        exam.complain(f"on {survivor.name}, {mistake}")


def mistakes(health, metrics, dead, *, is_outage):
    """Compare the output of ``health`` and a scrape with the names of the dead voters."""
    lines = [line for line in health.splitlines() if not line.startswith("measured: ")]
    first = " ".join(lines[:_FIRST_LINES])
    effect = "Writes may be blocked" if is_outage else "One more failure stops writes"
    yield from (f"the first lines lack {words}" for words in (effect, *dead) if words not in first)
    value = re.search(r"(?m)^raft_cluster_effect (\S+)$", metrics)[1]
    if not (value == "NaN" if is_outage else float(value) == EFFECT_NUMBERS[Effect.AT_RISK]):
        yield f"raft_cluster_effect is {value}"
