"""A simulated cluster with the core of the product, for bench.quality and bench.simulation."""
