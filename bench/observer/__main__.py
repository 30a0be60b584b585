"""``python -m bench.observer``."""

from bench.observer.command import main

main()
