"""A model of the way from the sidecars to the receiver, with a driven clock.

``exports`` reads a sidecar, ``rules`` is Prometheus, ``alertmanager`` follows the shipped file, and
``setups`` connects them. The alerts that only Prometheus raises are missing.
"""
