"""``python -m bench.samples``."""

from bench.samples.command import main

main()
