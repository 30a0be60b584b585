"""Faults that several tests cause in a cluster of ``Sidecars``."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import ServerOpinion

FAILS = ServerOpinion(cannot_forward=True, requests_fail=True)

GIB = 2**30


def set_free_disk(sidecars, free):
    sidecars["n3"].sidecar = replace(sidecars["n3"].sidecar, free_disk=free)
    return sidecars
