"""The wire format of hashicorp/raft's RPCs, and the two requests that the exporter sends.

A request is a type byte and a msgpack map. An answer is a msgpack string (the error, or empty) and a map or
nil. There is no length prefix. Sources: net_transport.go of hashicorp/raft v1.7.3, and the measurements in
docs/development/hashicorp-raft.md.
"""

import re
from collections import deque
from typing import Final

import msgpack
from msgspec import Struct

from raft_exporter.runtime.errors import GrpcError, WireError

PROBE: Final = b"\x00\x82\xafProtocolVersion\x03\xacPrevLogEntry\xcf\x7f\xff\xff\xff\xff\xff\xff\xff"
"""The probe: an AppendEntries request with term 0, and with a previous entry that no log has.

A node with a higher term rejects the request because of the term, before any side effect. A node at term 0
rejects it because of the entry, and so does not mistake it for contact with a leader. A request with a higher
term than the cluster's would depose the leader. The probe is a constant, so that no bug can give it such a
term.
"""

PING: Final = b"\x00\x81\xafProtocolVersion\x7f"
"""The request that replaces ``PROBE`` for a node at term 0, because ``PROBE`` disturbs such a node.

It has a protocol version that does not exist, so the main loop rejects it without any effect. The answer is
only an error, without id, term or log index.
"""

MAX_ANSWER: Final = 4096
"""The maximum size of an answer in bytes. A real one has 86, plus the lengths of its id and address."""

_HTTP2_SETTINGS: Final = re.compile(rb"\0\0.\x04\0{5}", re.DOTALL)
"""The frame that a gRPC server sends first: length, type, flags and stream (RFC 9113, 3.4)."""
_MAX_UINT64: Final = 2**64 - 1
_MAX_TEXT: Final = 1024


class RaftAnswer(Struct, frozen=True):
    """The answer of a node to :data:`PROBE`.

    An answer with an ``error`` has no term, but also comes from the main loop. ``id`` and ``address`` are
    those of the node. They are empty before hashicorp/raft v1.3.7.
    """

    error: str
    id: str = ""
    address: str = ""
    term: int | None = None
    last_log_index: int | None = None


class AnswerReader:
    """Reads the answers on one connection. :data:`MAX_ANSWER` limits the memory.

    Invalid data raises :class:`WireError`, and no other exception. After an error, the connection is
    unusable.
    """

    def __init__(self) -> None:
        # Arrays are refused, because a valid answer has none, and the unpacker would reserve memory for as
        # many items as an array announces.
        self._unpacker = msgpack.Unpacker(
            raw=True, strict_map_key=False, max_buffer_size=MAX_ANSWER, max_array_len=0
        )
        self._objects: deque[object] = deque()

    def feed(self, data: bytes) -> list[RaftAnswer]:
        """Add received bytes. Return the answers that are complete now."""
        if _HTTP2_SETTINGS.match(data):
            raise GrpcError("the port speaks gRPC")
        try:
            self._unpacker.feed(data)
            self._objects.extend(self._unpacker)
        except Exception as error:  # msgpack raises many types of exceptions
            raise WireError("expected msgpack, got something else") from error
        answers = []
        while len(self._objects) >= 2:
            answers.append(_answer(self._objects.popleft(), self._objects.popleft()))
        return answers


def _answer(error: object, body: object) -> RaftAnswer:
    if not isinstance(error, bytes):
        raise WireError(f"expected an error string, got {type(error).__name__}")
    message = _text(error, "error")
    if body is None:
        if not message:
            raise WireError("expected an answer or an error, got neither")
        return RaftAnswer(error=message)
    if not isinstance(body, dict):
        raise WireError(f"expected a map as answer, got {type(body).__name__}")
    if message:
        return RaftAnswer(error=message)
    return RaftAnswer(
        error="",
        id=_text(body.get(b"ID"), "ID"),
        address=_text(body.get(b"Addr"), "Addr"),
        term=_uint64(body.get(b"Term"), "Term"),
        last_log_index=_uint64(body.get(b"LastLog"), "LastLog"),
    )


def _text(value: object, key: str) -> str:
    if value is None:
        return ""
    if not isinstance(value, bytes) or len(value) > _MAX_TEXT:
        raise WireError(f"expected a string of at most {_MAX_TEXT} bytes as {key}")
    return value.decode("utf-8", "replace")


def _uint64(value: object, key: str) -> int:
    if type(value) is not int or not 0 <= value <= _MAX_UINT64:
        raise WireError(f"expected an unsigned integer as {key}")
    return value
