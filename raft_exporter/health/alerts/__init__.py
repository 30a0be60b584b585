"""Decides which problems a person hears of, and exports them as the series that the rules read."""
