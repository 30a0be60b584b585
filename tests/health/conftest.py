from tests.cluster.conftest import story

__all__ = ["story"]
