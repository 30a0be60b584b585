"""Waits that leave the CPU to the servers."""

import time
from contextlib import suppress

from raft_exporter.runtime.errors import DemoError

PATIENCE = 180.0
"""Seconds for anything that the servers do. It is no rule, so it allows for a very busy machine."""


def within(seconds, ask, interval=0.5):
    """Return the first true result of ``ask``, or None after some seconds. A DemoError counts as false."""
    end = time.monotonic() + seconds
    while True:
        with suppress(DemoError):
            if answer := ask():
                return answer
        if time.monotonic() > end:
            return None
        time.sleep(interval)


def require(what, ask, interval=1.0, seconds=PATIENCE):
    """Return the first true result of ``ask``. DemoError if there is none: the step can't continue."""
    if answer := within(seconds, ask, interval):
        return answer
    raise DemoError(f"expected within {seconds:g} s: {what}")
