"""``python -m bench.comparison``."""

from bench.comparison.command import main

main()
