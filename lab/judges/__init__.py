"""The rules that the examination, the simulation and the chaos campaign share."""
