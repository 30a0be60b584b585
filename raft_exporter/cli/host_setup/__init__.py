"""The parts of the command ``setup``. ``plan.py`` decides what a host needs, and ``changes.py`` does it."""
