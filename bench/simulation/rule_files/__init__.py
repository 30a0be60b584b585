"""Compares the pages of two rule files on the same scrapes."""
