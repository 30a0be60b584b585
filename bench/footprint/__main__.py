"""``python -m bench.footprint``."""

from bench.footprint.command import main

main()
