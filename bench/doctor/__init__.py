"""The time and the memory that ``doctor`` needs for a large journal."""
