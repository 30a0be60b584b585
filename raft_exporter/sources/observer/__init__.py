"""Evidence from the observer, the Go module that runs inside a service with hashicorp/raft.

``source.py`` accepts its connection, ``stream.py`` parses its messages, and ``replies.py`` has the messages
that the sidecar sends back.
"""
