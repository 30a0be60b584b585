"""The size of the quorum."""


def majority(voters: int) -> int:
    """Return the number of voters that is a majority."""
    return voters // 2 + 1
