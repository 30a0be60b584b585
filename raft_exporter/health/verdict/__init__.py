"""What the status page, the commands and the metrics show: the present moment, its problems, and one word."""
