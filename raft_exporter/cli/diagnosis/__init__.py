"""What ``doctor`` reads on its host: what has changed, and what the server log says.

A log can hold secrets. So the command reads it with the operator's rights, and only prints it.
"""
