"""``python -m bench.page_delay``."""

from bench.page_delay.command import main

main()
