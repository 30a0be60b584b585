"""Evidence from the HTTP API of the node beside this sidecar.

``source.py`` polls the API usually once per second. In each poll, the adapter of the node's system
(``adapter.py``) sends its requests, and converts the answers to evidence. ``registry.py`` lists the adapters.
Many pauses in this folder are counted in polls.
"""
