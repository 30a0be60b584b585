"""Decides what is wrong with the cluster, what that means, and what to do about it.

    evidence -> observation -> log -> moment -> past -> problems -> alerts -> series
                                                     -> verdict -> status, restart advice

Each layer after the log is a pure function of the ones before it. So sidecars with the same log say the same,
and a new sidecar only plays the log again. ``pipeline.py`` connects the layers. Like ``cluster``, this
package does no I/O and reads no clock.
"""
