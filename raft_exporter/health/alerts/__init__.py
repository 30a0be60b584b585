"""Turns the verdict into pages, tickets and the status, with mutes and texts."""
