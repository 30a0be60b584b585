"""The profiles of the systems whose notifications the tests read."""

from raft_exporter.config.profiles import profile_of

KEYS = profile_of("vault", "2.0.1", auto_unseal=False)
PROFILES = {
    "": profile_of(None),
    "Vault with unseal keys": KEYS,
    "Vault with auto-unseal": profile_of("vault", "2.0.1", auto_unseal=True),
    "OpenBao, seal unknown": profile_of("openbao", "2.7.2"),
} | {name: profile_of(name) for name in ("consul", "nomad", "rqlite", "weaviate", "dkron")}
