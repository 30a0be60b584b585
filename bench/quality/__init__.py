"""Speed and mistakes of the failure detector in a simulation."""
