"""``python -m bench.doctor``."""

from bench.doctor.command import main

main()
