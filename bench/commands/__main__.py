"""``python -m bench.commands``."""

from bench.commands.command import main

main()
