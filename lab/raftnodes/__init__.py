"""Clusters of raftnode, the example service with the observer."""
