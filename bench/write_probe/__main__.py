"""``python -m bench.write_probe``."""

from bench.write_probe.command import main

main()
