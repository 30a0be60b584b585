"""Whether the restart time delays the pages that must not wait."""
