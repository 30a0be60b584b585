"""Runs asynchronous measurements."""

import asyncio
import signal
import sys
from collections.abc import Coroutine
from typing import Any


def run[T](measurement: Coroutine[Any, Any, T]) -> T:
    """Run a measurement. SIGTERM cancels it, so that it stops its processes, and ends with exit code 143."""

    async def cancellable() -> T:
        task = asyncio.ensure_future(measurement)
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
        return await task

    try:
        return asyncio.run(cancellable())
    except asyncio.CancelledError:
        sys.exit(128 + signal.SIGTERM)
