"""What ``doctor`` reads on its host: what has changed, and what the server log says.

A log can hold secrets. So the command reads the log itself, with the operator's rights. The command prints
the log, and sends it nowhere.
"""
