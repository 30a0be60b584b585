"""The programs that write the reference pages and the pictures in docs/. They are not shipped."""
