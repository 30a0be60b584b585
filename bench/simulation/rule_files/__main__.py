"""``python -m bench.simulation.rule_files``."""

from bench.simulation.rule_files.command import main

main()
