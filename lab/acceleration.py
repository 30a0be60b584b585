"""The shipped rules and Alertmanager configuration with shorter durations."""

import re
from typing import Final

_MILLISECONDS: Final = {"s": 1000, "m": 60_000, "h": 3_600_000}
_DURATION: Final = r"(\d+)([smh])\b"
_SETTING: Final = re.compile(rf"^(\s*(?:- )?(?:\w+_)?(?:interval|for|wait): ){_DURATION}", re.MULTILINE)
_WINDOW: Final = re.compile(rf"(\[|\[\w+:|\boffset ){_DURATION}")


def accelerated(text: str, speed: float) -> str:
    """Divide all durations by ``speed``: settings, windows of range vectors and subqueries, offsets."""

    def divided(match: re.Match[str]) -> str:
        return f"{match[1]}{round(int(match[2]) * _MILLISECONDS[match[3]] / speed)}ms"

    if speed == 1:
        return text
    return _WINDOW.sub(divided, _WINDOW.sub(divided, _SETTING.sub(divided, text)))
