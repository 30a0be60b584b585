"""Evidence from the other sidecars, which each sidecar fetches as reports over HTTP.

``others.py`` runs one fetcher (``fetcher.py``) for each other member. ``report.py`` has the wire format, and
``proof.py`` the authentication.
"""
