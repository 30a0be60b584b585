"""Divides the steps among the parts of the tiers."""

import random
import zlib
from collections import defaultdict
from typing import NamedTuple

from msgspec.structs import replace

from lab.judges.judge import FLAPS
from lab.servers.systems import SYSTEMS
from lab.servers.variants import VARIANTS, variants_of
from tests.exam import claimed, shapes
from tests.exam.steps import STEPS

PER_CLUSTER = 3
"""A step takes about four minutes, and the start of a cluster one more."""
_PACKAGED = ("vault", "openbao", "nomad")
_ON_EACH_SYSTEM = (
    "reboot-beside-dead-voter",
    "refresh-beside-dead-voter",
    "removed-voter-stays-dead",
    "revoked-token",
    "bad-patch",
    "all-certificates-expire",
)
"""Each autopilot treats a dead voter in its own way, and each system shows other things without a token.

Only some systems use the certificate of their API for Raft too.
"""
_OTHER_SOURCES = {
    "no-token": ("follower-killed", "leader-frozen"),
    "probe.tls": ("follower-frozen", "leader-disk-hangs"),
}
"""No claim needs these variants, but their sidecars see a fault through other sources."""


class Case(NamedTuple):
    """Steps that share a cluster."""

    system: str
    variant: str
    shape: shapes.Shape
    steps: tuple[str, ...]

    def __str__(self):
        return f"{self.system}-{self.variant}-{','.join(self.steps)}"

    @property
    def options(self):
        """The arguments of the examination. The seed gives each case its own disturbances."""
        values = self._asdict() | {
            "steps": ",".join(self.steps),
            "seed": zlib.crc32(str(self).encode()) % 1000,
        }
        return [f"--{key}={value}" for key, value in values.items()]


def _short(system, *steps, **shape):
    return Case(system, "getting-started", replace(shapes.usual(system), **shape), steps)


PAGE = [_short("vault", "majority-killed", write_probe=True)]
NIGHTLY = [
    *(_short(system, "rolling-restart", "leader-disk-hangs") for system in _PACKAGED),
    _short("vault", "follower-killed", wal=True),
    _short("openbao", "standbys-cannot-forward", "majority-killed"),
    _short("nomad", "refresh-beside-dead-voter", voters=5),
    _short("vault", "new-pod"),
    _short("vault", "leaders-pause"),
    _short("openbao", "leaders-reboot", "measured-power-failure", write_probe=True),
    Case(
        "vault",
        "company",
        shapes.Shape(voters=5, cleanup=True, write_probe=True),
        ("all-certificates-expire", "bad-patch"),
    ),
]
ALONE = [_short("nomad", "host-loses-packets")]
"""Beside other clusters, the busy CPU makes answers late without a fault."""
SHORT = PAGE + NIGHTLY + ALONE


def _first_allowed(system, steps, cell=None):
    """Return the first of the steps that a system allows, with its variant. None if there is none."""
    variants = [each for each in variants_of(system) if claimed.is_met(cell, VARIANTS[each])]
    allowed = ((each, step) for step in steps for each in variants if shapes.allowing(system, each, [step]))
    return next(allowed, None)


def claims_of(system):
    """Return the variant and the step for each claim that a step can prove on a system."""
    found = {words: _first_allowed(system, steps) for words, steps in claimed.IN_README.items()}
    for check, steps in claimed.IN_TABLE.items():
        found[check] = _first_allowed(system, steps, claimed.condition(check, system))
    return {claim: run for claim, run in found.items() if run}


def _runs():
    """Return the variants and steps by system: its claims, and its share of the other steps."""
    runs = {}
    for system in SYSTEMS:
        runs[system] = [
            *claims_of(system).values(),
            *filter(None, (_first_allowed(system, [step]) for step in _ON_EACH_SYSTEM)),
            *((each, step) for each in variants_of(system) for step in _OTHER_SOURCES.get(each, ())),
        ]
    done = {step for system in _PACKAGED for _, step in runs[system]} | {"new-pod"}
    for step in (each for each in STEPS if each not in done):
        allowed = {system: run for system in SYSTEMS if (run := _first_allowed(system, [step]))}
        system = min(
            [each for each in _PACKAGED if each in allowed] or allowed, key=lambda each: len(runs[each])
        )
        runs[system].append(allowed[system])
    return runs


def _may_follow(steps, step):
    """No member may flap. Nothing follows a step that changes the members, or that needs its own cluster."""
    last, kind = STEPS[steps[-1]], STEPS[step]
    stops = kind.stops + sum(STEPS[each].stops for each in steps)
    is_last = last.shrinks or last.splits or last.is_alone or len(steps) == PER_CLUSTER
    return stops < FLAPS and not (is_last or kind.is_alone)


def _cost(shape):
    """Each server needs CPU time. A slow scrape delays the start and the end of each alert."""
    return (shape.voters + shape.non_voters) * (120 + shape.scrape_interval)


def _sharing(system, variant, left):
    """Yield cases for these steps. The first step of each draws two shapes, and takes the cheaper one."""
    generator = random.Random(f"{system} {variant}")
    while left:
        steps = [left.pop(0)]
        shape = min((shapes.drawn(system, variant, steps, generator) for _ in range(2)), key=_cost)
        for step in list(left):
            if _may_follow(steps, step) and step in shapes.possible(system, variant, shape):
                steps.append(step)
                left.remove(step)
        yield Case(system, variant, shape, tuple(steps))


def _cases(system, runs):
    """Return the cases of a system for the release tier, the longest first."""
    in_short = {(each.variant, step) for each in SHORT if each.system == system for step in each.steps}
    by_variant = defaultdict(list)
    for variant, step in dict.fromkeys(run for run in runs if run not in in_short):
        by_variant[variant].append(step)
    cases = [case for variant, steps in by_variant.items() for case in _sharing(system, variant, steps)]
    return sorted(cases, key=lambda case: (not STEPS[case.steps[0]].is_alone, -len(case.steps)))


PARTS = {"page": PAGE, "exam": NIGHTLY, "alone": ALONE} | {
    system: _cases(system, runs) for system, runs in _runs().items()
}
