"""A new process of the server shows in its listening socket."""

import socket

from raft_exporter.sources.restarts import RestartWatch


async def test_only_a_new_socket_at_the_same_port_is_a_restart():
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = server.getsockname()
        watch = RestartWatch(lambda: address[1], lambda: 1000.0)
        await watch.measure()
        with socket.create_server(("127.0.0.1", 0)), socket.create_connection(address):
            await watch.measure()
        await watch.measure()
        assert watch.restarted_at == 0.0
    with socket.create_server(address):
        await watch.measure()
    assert watch.restarted_at == 1000.0


async def test_the_end_of_the_watch_is_no_restart():
    with socket.create_server(("127.0.0.1", 0)) as server:
        ports = iter([server.getsockname()[1], None])
        watch = RestartWatch(lambda: next(ports), lambda: 1000.0)
        await watch.measure()
        await watch.measure()
    assert watch.restarted_at == 0.0
