"""``python -m bench.restart_time``."""

from bench.restart_time.command import main

main()
