"""``python -m bench.detection``."""

from bench.detection.command import main

main()
