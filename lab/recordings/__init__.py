"""Recordings of real incidents, and their replay. See docs/development/recordings.md."""
