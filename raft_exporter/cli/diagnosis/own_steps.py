"""Rewords advice that would send the reader of ``doctor`` to ``doctor`` on the same host.

The advice is written for a notification, such as "Run raft-exporter doctor on n1 to see the log". On n1, the
reader has just done that.
"""

import re
from collections.abc import Set
from functools import partial
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.names import listed
from raft_exporter.views.api_types import CheckView, HealthView

_DOCTOR: Final = r"(?:sudo )?raft-exporter doctor(?: --system [^\s.]+)?"


def without_self_references(health: HealthView, own: Set[str], others: Set[str]) -> HealthView:
    """Return the health with advice that does not tell the reader to run ``doctor`` on this host.

    ``own`` has the names of this host, and ``others`` the names of the other members.
    """
    reword = partial(reworded, own=own, others=others)

    def of_check(check: CheckView) -> CheckView:
        return replace(check, action=reword(check.action, about=check.summary), text=reword(check.text))

    return replace(
        health,
        checks=tuple(map(of_check, health.checks)),
        suspected=health.suspected and of_check(health.suspected),
        unknown=reword(health.unknown),
    )


def reworded(text: str, *, own: Set[str], others: Set[str], about: str = "") -> str:
    """Reword the advice ``text``, so that it does not tell the user to run ``doctor`` on this host again.

    For example, on n1, "Run raft-exporter doctor on n1" becomes "Read the output below". ``own`` has the
    names of this host, and ``others`` the names of the other members.

    Some advice says "run raft-exporter doctor there". The word "there" is taken to mean the members named
    earlier in ``text``. If there are none, it means the members named in ``about``, the problem's summary.
    """
    names = "|".join(map(re.escape, sorted({*own, *others}, key=len, reverse=True)))
    name = re.compile(rf"(?<![\w.-])({names})(?![\w-]|\.\w)(?: \([^()]*\))?")
    place = rf"there|on its host|on {name.pattern}(?:(?:, | and ){name.pattern})*"

    def instead(step: re.Match[str]) -> str:
        meant = name.findall(step["place"]) or name.findall(text[: step.start()]) or name.findall(about)
        if own.isdisjoint(meant):
            return step[0]
        rest = [*dict.fromkeys(each for each in meant if each not in own)]
        run = f", and run {step['command']} on"
        more = f"{run} {listed(rest)}{step['more'] or ''}" if rest else run * bool(step["more"])
        return f"{step['r']}ead the output below{more}"

    in_own_pod = rf"kubectl exec (?:{'|'.join(map(re.escape, own))}) [^.]* -- raft-exporter doctor"
    text = re.sub(rf" Run: {in_own_pod}$|^Run {in_own_pod} first\. ", "", text)
    text = re.sub(
        rf"(?P<r>[Rr])un (?P<command>{_DOCTOR}) (?P<place>{place})(?P<more> and on)?", instead, text
    )
    return re.sub(rf"{_DOCTOR} names", "The output below names", text)
