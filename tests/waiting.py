"""Wait for a condition in the event loop."""

import asyncio
from collections.abc import Callable


async def until(ask: Callable[[], object], within: float = 10.0) -> None:
    """Run the event loop until ``ask`` returns a true value. Raise TimeoutError after ``within`` seconds."""
    async with asyncio.timeout(within):
        while not ask():
            await asyncio.sleep(0.001)
