"""The examination: routine work and faults on a secured cluster, judged by the history of a writer."""
