"""``python -m bench.simulation.gate``."""

from bench.simulation.gate.command import main

main()
