"""The limits of what another sidecar may send, and the types that enforce them."""

from typing import Annotated, Final, TypeVar

from msgspec import Meta

MAX_ENTRIES: Final = 1000
"""The maximum length of each list, such as the members, the servers and the overrides."""
MAX_ID: Final = 256
MAX_ADDRESS: Final = 1024
MAX_VOTERS: Final = 99
"""The largest number of voters that a setting or a report may state."""
MAX_COUNT: Final = 2**63 - 1

MAX_IDENTITY_IDS: Final = 64
"""The most ids in the identity of a cluster's data."""

_Row = TypeVar("_Row")
Rows = Annotated[tuple[_Row, ...], Meta(max_length=MAX_ENTRIES)]
Age = Annotated[float, Meta(ge=0, le=1e12)]
Count = Annotated[int, Meta(ge=0, le=MAX_COUNT)]
Id = Annotated[str, Meta(min_length=1, max_length=MAX_ID)]
Name = Annotated[str, Meta(max_length=MAX_ID)]
Address = Annotated[str, Meta(max_length=MAX_ADDRESS)]
Identity = Annotated[tuple[Id, ...], Meta(max_length=MAX_IDENTITY_IDS)]
