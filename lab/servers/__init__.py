"""Servers of the supported systems, set up as the docs say."""
