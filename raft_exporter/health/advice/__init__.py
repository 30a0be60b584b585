"""Decides from the verdict whether a restart is safe, and how to recover a lost quorum.

Neither a restart nor a recovery can be undone, so the advice needs proof, and refuses if the sidecar can't
tell.
"""
