"""Runs asynchronous measurements."""

from __future__ import annotations

import asyncio
import signal
import sys
from collections.abc import Coroutine
from typing import Any, TypeVar

_T = TypeVar("_T")


def run(measurement: Coroutine[Any, Any, _T]) -> _T:
    """Run a measurement. SIGTERM cancels it, so that it stops its processes, and ends with exit code 143."""

    async def cancellable() -> _T:
        task = asyncio.ensure_future(measurement)
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
        return await task

    try:
        return asyncio.run(cancellable())
    except asyncio.CancelledError:
        sys.exit(128 + signal.SIGTERM)
