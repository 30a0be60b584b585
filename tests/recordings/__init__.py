"""Replays the recordings of real incidents. See docs/development/recordings.md."""
