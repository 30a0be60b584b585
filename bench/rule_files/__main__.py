"""``python -m bench.rule_files``."""

from bench.rule_files.command import main

main()
