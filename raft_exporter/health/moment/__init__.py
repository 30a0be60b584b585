"""What one second of the log says: who leads, which members and links fail, and whether writes work."""
