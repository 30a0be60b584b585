"""The colours of all dashboards.

They follow the colour-blind safe palette of Okabe and Ito (https://jfly.uni-koeln.de/color/). Each one is
light or dark enough that the text which Grafana writes on it has a contrast of 4.5.
tests/grafana/test_colours.py checks that they differ enough under simulated protanopia and deuteranopia.
Panels always show the state as text or in a legend, too.
"""

from typing import Final

from raft_exporter.health.verdict.effect import Effect
from raft_exporter.views.colours import EFFECT_COLOURS

GREEN: Final = "#008060"
YELLOW: Final = "#F0E442"
ORANGE: Final = "#FFB055"
VERMILION: Final = "#C24A00"
SKY: Final = "#80C8FF"
BLUE: Final = "#0072B2"
PURPLE: Final = "#992288"
PINK: Final = "#FF9CA0"
PALE: Final = "#D8D8D8"
DARK: Final = "#404040"
NONE: Final = "#00000000"

STATES: Final[dict[str, str]] = {
    "online": GREEN,
    "suspect": YELLOW,
    "asymmetric": SKY,
    "stalled": ORANGE,
    "recovering": PINK,
    "offline": VERMILION,
    "unknown": PALE,
    "no data": DARK,
}
"""Colours of member states. ``no data``: no informed sidecar answers."""

ROLES: Final[dict[str, str]] = {
    "leader": BLUE,
    "follower": SKY,
    "candidate": YELLOW,
    "shutdown": VERMILION,
    "unknown": PALE,
    "no data": DARK,
}
GOOD: Final = GREEN
DOUBTFUL: Final = YELLOW
IN_DANGER: Final = ORANGE
BAD: Final = VERMILION
OUTAGE: Final = EFFECT_COLOURS[Effect.WRITES_BLOCKED]
NEUTRAL: Final = PALE
THRESHOLD: Final = PURPLE
