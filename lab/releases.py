"""The releases, which all other files name by their version.

This version opens the stored data of each, and runs beside the last one.
"""

from typing import Final

RELEASES: Final = {
    "0.1.0-1": "d4fa789",
    "0.1.0-2": "407e67b",
    "0.1.0-3": "37eb3cf",
    "0.2.0": "1e329783",
    "0.3.0": "20d5cbbe",
    "0.4.0": "f4fbe21a",
    "0.5.0": "c761314f",
    "0.6.0": "d671c190",
    "0.7.0": "977ca7da",
    "0.8.0": "b5375264",
    "0.9.0": "84087e5f",
    "0.10.0": "89c4b1e3",
    "0.11.0": "dc4cce77",
}
"""The commit or tag of each version, oldest first. The first three all call themselves 0.1.0."""

*_, LAST_RELEASE = RELEASES


def commit_of(name: str) -> str:
    """Return the commit of a released version. Any other name already is a commit."""
    return RELEASES.get(name, name)
