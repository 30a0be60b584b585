"""Compares our pages with those of rules on the metrics of the servers."""
