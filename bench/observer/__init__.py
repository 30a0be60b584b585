"""What the observer costs a Go service: its commits per second with and without it."""
