"""``python -m bench.paging``."""

from bench.paging.command import main

main()
