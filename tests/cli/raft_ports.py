"""Raft ports that answer a probe in a fixed way."""

import msgpack

from tests.serving import answering


def raft_port(reply):
    """Open a port that sends ``reply`` to one client, or closes the connection if it is empty."""

    def answer(connection):
        connection.recv(100)
        connection.sendall(reply)
        if reply:
            connection.recv(100)

    return answering(answer)


def node(peer, address):
    """Open the Raft port of a node."""
    body = {"ID": peer.encode(), "Addr": address.encode(), "Term": 3, "LastLog": 7}
    return raft_port(b"\xa0" + msgpack.packb(body, use_bin_type=False))
