"""The parts of the command ``setup``.

``processes.py`` finds the servers on this host. ``plan.py`` decides what their sidecars need, and changes
nothing. ``changes.py`` turns the plans into changes, and ``next_steps.py`` prints the result.
"""
