"""The shape of a cluster: its version, size, autopilot, write probe and scrape interval."""

from functools import cache
from itertools import product

import msgspec
from msgspec.structs import asdict, replace

from lab.guide import GUIDE
from lab.servers.systems import EXAMINED, OLDEST, server_class
from lab.servers.variants import VARIANTS
from tests.exam import steps

_VOTERS = (3, 3, 3, 4, 5, 6)
_SCRAPE_INTERVALS = (15, 15, 15, 5, 5, 60)
"""The usual values are more likely."""


class Shape(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """``Variant`` describes the fields. As a text, it is the value of ``--shape``."""

    oldest: bool = False
    voters: int = 3
    non_voters: int = 0
    cleanup: bool = False
    wal: bool = False
    write_probe: bool = False
    scrape_interval: int = GUIDE.scrape_interval

    def __str__(self):
        return ",".join(f"{key}={value:d}" for key, value in asdict(self).items())

    def of(self, variant):
        """Return the variant of this name in this shape."""
        fields = {key: value for key, value in asdict(self).items() if key != "scrape_interval"}
        return replace(VARIANTS[variant], **fields)


def usual(system):
    """Return three voters of the newest version, with the default autopilot."""
    return Shape(cleanup=EXAMINED[system].removes_dead_servers)


@cache
def possible(system, variant, shape):
    """Return the names of the steps that a cluster allows."""
    return steps.possible(server_class(system, shape.of(variant)), shape.of(variant))


def allowing(system, variant, names, **given):
    """Return the shapes that allow all these steps. A more likely one is listed several times."""
    kind = EXAMINED[system]
    choices = {
        "oldest": (False, True) if system in OLDEST else (False,),
        "voters": _VOTERS if VARIANTS[variant].three_voters else (VARIANTS[variant].voters,),
        "non_voters": (0, 1) if kind.has_non_voters else (0,),
        "cleanup": (False, True) if kind.cleanup_settings else (False,),
        "wal": (False, True) if system == "vault" else (False,),
        "write_probe": (False, True) if VARIANTS[variant].reads_api else (False,),
    }
    shapes = (Shape(*values) for values in product(*choices.values()))
    fitting = (
        each for each in shapes if all(getattr(each, key) == given[key] for key in choices.keys() & given)
    )
    return [
        each
        for each in fitting
        if server_class(system, each.of(variant)).has_write_probe or not each.write_probe
        if all(name in possible(system, variant, each) for name in names)
    ]


def drawn(system, variant, names, random, text=""):
    """Return a random shape that allows these steps, and has the values in a text. Else ValueError."""
    values = {key: value for key, _, value in (each.partition("=") for each in text.split(",") if each)}
    parsed = msgspec.convert(values, Shape, strict=False)
    given = {key: getattr(parsed, key) for key in values}
    if not (shapes := allowing(system, variant, names, **given)):
        raise ValueError(f"no cluster of {system} ({variant}) allows {' with '.join([*names, *values])}")
    interval = given.get("scrape_interval") or random.choice(_SCRAPE_INTERVALS)
    return replace(random.choice(shapes), scrape_interval=interval)
