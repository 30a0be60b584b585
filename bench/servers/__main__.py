"""``python -m bench.servers``."""

from bench.servers.command import main

main()
