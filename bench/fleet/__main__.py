"""``python -m bench.fleet``."""

from bench.fleet.command import main

main()
