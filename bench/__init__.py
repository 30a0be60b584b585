"""Benchmarks. ``python -m bench.NAME`` prints a table, and one JSON object as its last line.

Because the speed of a machine varies, each benchmark measures the compared things side by side and reports
their ratio. Each benchmark is a package, and starts in its ``command.py``. It imports no other benchmark.
What several of them use is in ``shared``.
"""
