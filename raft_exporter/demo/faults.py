"""Faults of the demo cluster, and the commands with which the user causes them."""

import os
import random
import select
from collections.abc import Callable, Iterator
from typing import IO, Any, Final, cast

from msgspec import Struct

from raft_exporter.demo.cluster import DemoNode, RaftCluster, RaftNode
from raft_exporter.runtime.errors import DemoError


class Action(Struct, frozen=True):
    """The texts for one command of the demo, such as ``kill``: what it does, and what the sidecars report."""

    label: str
    result: str
    effect: str
    expected: str


ACTIONS: Final = {
    "kill": Action(
        "Kill",
        "killed",
        "The process ends.",
        "All sidecars report it as offline. If it was the leader, the others elect a new one. Kill a second "
        "node, and the cluster loses its quorum.",
    ),
    "freeze": Action(
        "Freeze",
        "frozen",
        "The process stops, but its host still answers.",
        "The other sidecars report it as stalled. If it was the leader, the others elect a new one.",
    ),
    "stall": Action(
        "Hang disk",
        "disk hangs",
        "The log store hangs, as with a broken disk (raftnode only).",
        "All sidecars report it as stalled. A leader stays leader, but commits no writes, and hashicorp/raft "
        "reports nothing.",
    ),
    "cut": Action(
        "Cut off",
        "cut off",
        "The node and its sidecar lose the connection to the others (raftnode only).",
        "The others report it as offline. Its own sidecar reports that it is isolated.",
    ),
    "heal": Action(
        "Heal",
        "healed",
        "All faults of the node end.",
        "All sidecars soon report it as online. Its alerts end some minutes later.",
    ),
}
"""The commands that the user can type, by name. Each is also a button on the demo's page."""

DRILL: Final = "drill"
ANSWER: Final = "answer"

ALL: Final = "all"
"""The word in ``heal all`` that stands for all nodes with a fault."""

HELP: Final = "\n".join(
    [
        "Commands, for example kill n3 or heal all (type one and press Enter):",
        *(f"  {name:<8}{action.effect} {action.expected}" for name, action in ACTIONS.items()),
        f"  {DRILL:<8}A hidden fault of any node begins. Find it. {ANSWER} names it.",
        "",
    ]
)


class NodeFaults:
    """Causes and ends the faults of the nodes."""

    def __init__(self, cluster: RaftCluster[Any]) -> None:
        self._cluster = cluster
        self._actions: dict[str, Callable[[RaftNode], str]] = {
            "kill": self._kill,
            "freeze": self._freeze,
            "stall": self._stall,
            "cut": self._cut,
            "heal": self._heal,
        }
        self._cut_off: set[RaftNode] = set()
        self.killed: set[RaftNode] = set()
        self._frozen: set[RaftNode] = set()
        self.faulty: dict[RaftNode, str] = {}
        """The nodes with a fault that the user knows of, each with the action that caused it last."""
        self._hidden: tuple[RaftNode, str, str] | None = None
        """During a drill, the fault that the user has to find: its node, its action, and its description."""

    @property
    def in_drill(self) -> bool:
        """Whether a drill is running: a node has a random fault, which the user has to find."""
        return self._hidden is not None

    def offered(self, node: RaftNode) -> tuple[str, ...]:
        """Return the actions, such as ``kill``, that make sense for a node.

        During a drill, in which the user has to find a hidden fault, there are none: they would reveal it.
        """
        if self.in_drill:
            return ()
        useless = self.faulty.get(node, "heal")
        return tuple(each for each in ACTIONS if each != useless and not self._refusal(each, node))

    def apply(self, command: str) -> str:
        """Run a command such as ``kill n3``, and return what happened. DemoError if that is not possible."""
        action, _, name = (part.strip() for part in command.strip().partition(" "))
        nodes: dict[str, RaftNode] = self._cluster.nodes
        if (action, name) == (DRILL, ""):
            return self._begin_drill()
        if (action, name) == (ANSWER, ""):
            return self._reveal()
        if (action, name) == ("heal", ALL):
            answer = [self._reveal()] if self._hidden else []
            healed = [self.apply(f"heal {each}") for each, node in nodes.items() if node in self.faulty]
            return ", ".join(answer + healed) or "no node has a fault"
        node = nodes.get(name)
        if action not in self._actions or node is None:
            expected = f"an action ({', '.join(self._actions)}) and a node ({', '.join(nodes)})"
            raise DemoError(f"expected {expected}, got {command.strip()!r}")
        if refusal := self._refusal(action, node):
            raise DemoError(refusal)
        happened = self._actions[action](node)
        if action == "heal":
            self.faulty.pop(node, None)
        else:
            self.faulty[node] = action
        return happened

    def _refusal(self, action: str, node: RaftNode) -> str:
        """Return why an action is not possible, empty if it is."""
        if action != "heal" and node in self.killed:
            return f"{node.id} is not running: heal it first"
        if action in {"freeze", "stall"} and node in self._frozen:
            return f"{node.id} is frozen: heal it first"
        if action in {"stall", "cut"} and not isinstance(node, DemoNode):
            return f"{action}: not supported with OpenBao"
        return ""

    def _begin_drill(self) -> str:
        """Cause a random fault at a random node. The returned text does not say which."""
        if self.faulty or self._hidden:
            raise DemoError("heal all nodes first")
        choose = random.SystemRandom().choice
        node = choose(list(self._cluster.nodes.values()))
        action = choose(self.offered(node))
        self._hidden = node, action, self._actions[action](node)
        return "a hidden fault began. What is wrong, at which node, and does the cluster accept writes?"

    def _reveal(self) -> str:
        if self._hidden is None:
            raise DemoError("no drill has begun")
        (node, action, happened), self._hidden = self._hidden, None
        self.faulty[node] = action
        return f"the hidden fault: {happened}"

    def _kill(self, node: RaftNode) -> str:
        node.kill()
        self.killed.add(node)
        return f"{node.id} is killed"

    def _freeze(self, node: RaftNode) -> str:
        node.freeze()
        self._frozen.add(node)
        return f"{node.id} is frozen"

    def _stall(self, node: RaftNode) -> str:
        cast("DemoNode", node).fault("log", "stall")
        return f"the log store of {node.id} stalls"

    def _cut(self, node: RaftNode) -> str:
        self._cut_off.add(node)
        self._cluster.cut_off(self._cut_off)
        return f"{node.id} is cut off from the others"

    def _heal(self, node: RaftNode) -> str:
        self._frozen.discard(node)
        if node in self._cut_off:
            self._cut_off.remove(node)
            self._cluster.cut_off(self._cut_off)
        if node in self.killed:
            node.restart()
            self.killed.remove(node)
            return f"{node.id} is started again"
        node.thaw()
        if isinstance(node, DemoNode):
            node.fault("log", "release")
        return f"{node.id} is healed"


class Typed:
    """The lines that the user types. ``file`` is None if there is no standard input."""

    def __init__(self, file: IO[str] | None) -> None:
        self._descriptor = -1 if file is None else file.fileno()
        self._text = ""
        # A background process must not read from the terminal, because the kernel would stop it.
        self._open = file is not None and (not file.isatty() or os.tcgetpgrp(file.fileno()) == os.getpgrp())

    def lines(self) -> Iterator[str]:
        """Yield each line that was typed since the last call."""
        while self._open and select.select([self._descriptor], [], [], 0)[0]:
            received = os.read(self._descriptor, 4096)
            self._open = bool(received)
            self._text += received.decode(errors="replace")
        *lines, self._text = self._text.split("\n")
        yield from filter(str.strip, lines)
