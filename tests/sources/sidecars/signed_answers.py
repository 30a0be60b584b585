"""The answers of a sidecar that knows the shared secret."""

import re

from raft_exporter.sources.sidecars.proof import HEADER
from tests.sources.fakes import Script, http


def to_question(*answers):
    """Answer in turn with functions of the request's Authorization header."""

    def to_request(answer):
        return lambda request: answer(re.search("\r\nAuthorization: (.*)\r\n", request.decode())[1])

    return Script(*map(to_request, answers))


def proved(body, proof):
    return http(body, extra=f"{HEADER}: {proof}\r\nDate: Tue, 14 Nov 2023 22:13:20 GMT\r\n")
