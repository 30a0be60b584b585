"""How fast faults of real nodes are detected."""
