"""Divides the steps among ``make exam-short`` and the parts of ``make test-full``, and prints those parts."""

from tests.exam.steps import BASIC, STEPS, possible
from tests.lab.servers.systems import SYSTEMS
from tests.lab.servers.variants import VARIANTS, variants_of

SHORT = [
    (system, "getting-started", steps)
    for steps in ("rolling-restart,leader-disk-hangs", "follower-killed,majority-killed")
    for system in ("vault", "openbao", "nomad")
] + [("vault", "getting-started", "new-pod")]
"""Two steps share a cluster, so that all run at the same time."""
_IN_SHORT = {(system, variant, step) for system, variant, steps in SHORT for step in steps.split(",")}
PER_PART = 30
"""A step takes about five minutes. Seven run at the same time."""


def cases_of(system):
    """Yield each step once, with the first variant that allows it, and the basic steps with each variant."""
    done = set()
    for variant in variants_of(system):
        for step in possible(SYSTEMS[system], VARIANTS[variant]):
            if (step in BASIC or step not in done) and (system, variant, step) not in _IN_SHORT:
                yield system, variant, step
            done.add(step)


def parts_of(system):
    """Return the cases of a system by the name of their part."""
    cases = sorted(cases_of(system), key=lambda case: not STEPS[case[2]].is_long)
    starts = range(0, len(cases), PER_PART)
    return {f"{system}-{number}": cases[start : start + PER_PART] for number, start in enumerate(starts, 1)}


PARTS = {"short": SHORT} | {name: cases for system in SYSTEMS for name, cases in parts_of(system).items()}

if __name__ == "__main__":
    print(*(name for name in PARTS if name != "short"), sep="\n")  # noqa: T201
