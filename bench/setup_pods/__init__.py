"""The time that ``setup-pods`` needs for large values."""
