"""Creates the pictures of the README from a real incident."""
