"""The clients of the cluster: a writer through every server, and an import."""

import base64
import itertools
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass

import requests

from lab.timeline import Span
from raft_exporter.runtime.errors import DemoError

WRITE_INTERVAL = 0.4
WRITE_TIMEOUT = 3.0
BLOCKED = 2.0
"""Seconds without an acknowledged write after which writes are blocked."""
_KEYS = 500
"""The keys of each server. They are used again after three minutes, so that the data stays small."""


@dataclass
class Write(Span):
    """One attempt to write through the server ``name``. The values of a key increase."""

    acknowledged: bool = False
    key: str = ""
    value: int = 0
    is_redirected: bool = False
    """Whether the server sent the writer to another one, as a Vault standby does if it can't forward."""


class Writer:
    """Writes through each server in a thread of its own, and appends every attempt to ``writes``."""

    def __init__(self, writes, timeline):
        self._writes, self._timeline = writes, timeline
        self.timeout = WRITE_TIMEOUT
        """Seconds after which a write counts as failed."""
        self._threads = {}
        self._lock = threading.Lock()
        self._acknowledged_at = None

    def add(self, server):
        """Start to write through a server."""
        stopped = threading.Event()
        thread = threading.Thread(target=self._write, args=(server, stopped), daemon=True)
        self._threads[server] = thread, stopped
        thread.start()

    def remove(self, server):
        """Stop to write through a server."""
        if server in self._threads:
            thread, stopped = self._threads.pop(server)
            stopped.set()
            thread.join()

    def close(self):
        for server in list(self._threads):
            self.remove(server)

    def _write(self, server, stopped):
        values, count, worked = itertools.count(1), 0, True
        responses = []
        with server.new_session() as session:
            session.hooks["response"].append(lambda response, **_: responses.append(response))
            while not stopped.wait(WRITE_INTERVAL):
                key, value, began = f"{server.name}-{count % _KEYS}", next(values), time.time()
                responses.clear()
                error = _put(server, session, key, str(value), self.timeout)
                if server.variant.clients_reconnect:
                    session.close()
                write = Write(server.name, began, acknowledged=not error, key=key, value=value)
                write.is_redirected = any(response.is_redirect for response in responses)
                self._record(write)
                # A write that hangs locks its key in Vault. Further writes to that key would not reach Raft.
                count += error in {"", "ReadTimeout"}
                if worked == bool(error):
                    self._timeline.note(
                        f"writes through {server.name} {f'fail: {error}' if error else 'work'}"
                    )
                worked = not error

    def _record(self, write):
        with self._lock:
            write.ended = time.time()
            self._writes.append(write)
            if write.acknowledged:
                pause = write.ended - (self._acknowledged_at or write.ended)
                self._acknowledged_at = write.ended
                if pause >= BLOCKED:
                    self._timeline.say(f"  writes resume after {pause:.1f} s")


def _put(server, session, key, value, timeout):
    """Write a value. Return why that failed, empty if the write was acknowledged."""
    method, path, body = server.write_request(value, key)
    try:
        response = session.request(
            method, server.url + path, json=body, headers=server.headers, timeout=timeout
        )
    except OSError as error:
        return type(error).__name__ if isinstance(error, requests.RequestException) else str(error)
    return "" if server.acknowledged(response) else f"{response.status_code} {response.text.strip()[:100]}"


def _value(size):
    """Return a text that can't be compressed much."""
    return base64.b64encode(random.randbytes(size * 3 // 4)).decode()


def fill(server, prefix, count, size):
    """Write ``count`` keys with values of ``size`` bytes. DemoError if a key fails again and again."""

    def write(numbers):
        with server.new_session() as session:
            for number in numbers:
                for _ in range(30):
                    if not (error := _put(server, session, f"{prefix}-{number}", _value(size), 10.0)):
                        break
                    time.sleep(1)
                else:
                    raise DemoError(f"can't write through {server.name}: {error}")

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(write, [range(first, count, 4) for first in range(4)]))


@contextmanager
def importing(server, clients, size, pause=0.1):
    """Let clients write values of ``size`` bytes. Each waits for the answer, and then ``pause`` seconds."""
    stopped = threading.Event()

    def write(number):
        with server.new_session() as session:
            while not stopped.wait(pause):
                _put(server, session, f"import-{number}", _value(size), 10.0)

    with ThreadPoolExecutor(clients) as pool:
        try:
            done = [pool.submit(write, number) for number in range(clients)]
            yield
        finally:
            stopped.set()
    for each in done:
        each.result()
