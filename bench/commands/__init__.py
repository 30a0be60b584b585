"""The CPU time of the commands, and the cost of a report about many events."""
