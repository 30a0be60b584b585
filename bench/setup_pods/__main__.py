"""``python -m bench.setup_pods``."""

from bench.setup_pods.command import main

main()
