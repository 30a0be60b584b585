"""What happens in the lab, and when."""

import threading
import time
from dataclasses import dataclass
from math import inf


@dataclass
class Span:
    """A time with a name, such as that of a server or of a fault."""

    name: str
    began: float
    ended: float = inf

    def overlaps(self, began, ended):
        return self.began <= ended and began <= self.ended


class Timeline:
    """Prints the progress line by line. The file and the timeline of a violation also have the details."""

    def __init__(self, path):
        self._path = path
        self._lines = []
        self._lock = threading.Lock()

    def say(self, text):
        """Print and record an event."""
        print(self.note(text), flush=True)  # noqa: T201

    def note(self, text):
        """Record an event, and return its line."""
        now = time.time()
        line = f"{time.strftime('%T', time.localtime(now))} {text}".rstrip().replace("\n", "\n         ")
        with self._lock, self._path.open("a") as file:
            self._lines.append((now, line))
            file.write(f"{line}\n")
        return line

    def since(self, began):
        """Return the lines since that time."""
        return [line for at, line in self._lines if at >= began]
