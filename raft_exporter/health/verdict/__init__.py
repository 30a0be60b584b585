"""Combines the reports of all sidecars into one verdict, and keeps each problem until its end is proven.

``ballot`` reads one report, ``vote`` counts the ballots, ``verdict`` draws the conclusions, and ``ledger``
remembers the problems. ``inference`` and ``write_meter`` supply the record of writes.
"""
