"""``python -m bench.quality``."""

from bench.quality.command import main

main()
