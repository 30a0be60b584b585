"""Runs blocking calls, such as name lookups and file reads, in threads that do not delay the process's exit.

asyncio and the interpreter wait for all threads of an ordinary executor before the process ends. A name
lookup can take half a minute if the name server does not answer. A read can take longer if the disk hangs.
"""

import socket
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Final

MAX_LOOKUPS: Final = 64
"""The most name lookups that may run at the same time. Further lookups fail at once."""


class LookupThreads(ThreadPoolExecutor):
    """A default executor for an event loop. It runs each call in a daemon thread of its own.

    Only name lookups are limited in number, so that file reads also work while no name server answers.
    """

    def __init__(self) -> None:
        super().__init__(max_workers=1)
        self._free = threading.Semaphore(MAX_LOOKUPS)

    def submit[**P, T](self, call: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Start ``call`` in a new thread."""
        future: Future[T] = Future()
        is_lookup = call is socket.getaddrinfo
        if is_lookup and not self._free.acquire(blocking=False):
            future.set_exception(
                socket.gaierror(socket.EAI_AGAIN, f"{MAX_LOOKUPS} name lookups are already running")
            )
            return future
        future.set_running_or_notify_cancel()  # the future can't be cancelled after this call

        def run() -> T:
            try:
                return call(*args, **kwargs)
            finally:
                if is_lookup:
                    self._free.release()

        def work() -> None:
            try:
                result = run()
            except BaseException as error:
                future.set_exception(error)
            else:
                future.set_result(result)

        threading.Thread(target=work, name="lookup" if is_lookup else "worker", daemon=True).start()
        return future

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Return at once: threads that still run end with the process."""
        super().shutdown(wait=False, cancel_futures=cancel_futures)
