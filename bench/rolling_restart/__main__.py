"""``python -m bench.rolling_restart``."""

from bench.rolling_restart.command import main

main()
