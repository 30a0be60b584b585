module github.com/raft-exporter/raft-exporter/observer

// Go raises the versions of a service to these. Keep each at the lowest that works: log/slog needs Go 1.21, and the
// others are those of hashicorp/raft 1.3.9. cmd/raftnode is a module of its own, and has the newer versions.
// The tests need Go 1.24, and have a build constraint for it.
go 1.21

require (
	github.com/armon/go-metrics v0.0.0-20190430140413-ec5e00d3c878
	github.com/hashicorp/go-metrics v0.5.0
	github.com/hashicorp/raft v1.3.9
)

require (
	github.com/hashicorp/go-hclog v0.9.1 // indirect
	github.com/hashicorp/go-immutable-radix v1.0.0 // indirect
	github.com/hashicorp/go-msgpack v0.5.5 // indirect
	github.com/hashicorp/golang-lru v0.5.0 // indirect
)
