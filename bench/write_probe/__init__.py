"""Measures what the write probe costs a real Vault and its sidecars."""
