module github.com/raft-exporter/raft-exporter/observer

// Go raises the versions of a service to these. Keep each at the lowest that works: log/slog needs Go 1.21, and the
// others are those of hashicorp/raft 1.7.0. cmd/raftnode is a module of its own, and has the newer versions.
// The tests need Go 1.24, and have a build constraint for it.
go 1.21

require (
	github.com/armon/go-metrics v0.4.1
	github.com/hashicorp/go-hclog v1.6.2
	github.com/hashicorp/go-metrics v0.5.0
	github.com/hashicorp/raft v1.7.0
)

require (
	github.com/fatih/color v1.13.0 // indirect
	github.com/hashicorp/go-immutable-radix v1.0.0 // indirect
	github.com/hashicorp/go-msgpack/v2 v2.1.1 // indirect
	github.com/hashicorp/golang-lru v0.5.0 // indirect
	github.com/mattn/go-colorable v0.1.12 // indirect
	github.com/mattn/go-isatty v0.0.14 // indirect
	golang.org/x/sys v0.13.0 // indirect
)
