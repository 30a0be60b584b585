"""Each folder converts the data of one source to evidence."""
