"""Creates the pictures and the command samples of the manual from a real incident."""
