package observer_test

import (
	"context"
	"fmt"
	"io"
	"log"

	metrics "github.com/armon/go-metrics"
	"github.com/hashicorp/raft"

	"github.com/raft-exporter/raft-exporter/observer"
)

// A service without metrics of its own. One that already calls metrics.NewGlobal adds the sink to that call,
// in a metrics.FanoutSink.
func ExampleStart() {
	// 1. Give the sink to go-metrics, once in the process. Without a build tag, observer.Sink() is the same sink.
	metricsConfig := metrics.DefaultConfig("")
	metricsConfig.EnableRuntimeMetrics = false
	if _, err := metrics.NewGlobal(metricsConfig, observer.SinkFor[metrics.Label]()); err != nil {
		log.Fatal(err)
	}

	node := startRaft("n1")

	// 2. Start the observer, and keep it for as long as the node runs.
	o, err := observer.Start(node, observer.Config{NodeID: "n1", Address: "n1"})
	if err != nil {
		log.Fatal(err)
	}

	// 3. Stop the observer where you stop Raft.
	o.Stop()
	if err := node.Shutdown().Error(); err != nil {
		log.Fatal(err)
	}
}

// workers returns the members that get background jobs, such as building reports. A wrong answer only costs a retry.
func workers(view observer.View) []raft.ServerID {
	var found []raft.ServerID
	for _, member := range view.Members {
		// A stale view knows no states. Use all members then, as the service would without a sidecar.
		if view.Stale || member.State == observer.Online {
			found = append(found, member.ID)
		}
	}
	return found
}

// This service sends background jobs only to the members that are online. No sidecar runs here, so the view is stale.
func ExampleObserver_Watch() {
	node := startRaft("n1", "n2", "n3")
	defer node.Shutdown()
	o, err := observer.Start(node, observer.Config{NodeID: "n1", Address: "n1", Socket: "unix:/nowhere/observer.sock"})
	if err != nil {
		log.Fatal(err)
	}
	defer o.Stop()

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	for view := range o.Watch(ctx) {
		fmt.Printf("stale: %t, workers: %v\n", view.Stale, workers(view))
		cancel() // a service would go on until it stops
	}
	// Output: stale: true, workers: [n1 n2 n3]
}

// startRaft stands for the code that your service already has. It starts the first of these members.
func startRaft(ids ...raft.ServerID) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput = ids[0], io.Discard
	var members raft.Configuration
	for _, id := range ids {
		members.Servers = append(members.Servers, raft.Server{ID: id, Address: raft.ServerAddress(id)})
	}
	_, transport := raft.NewInmemTransport(members.Servers[0].Address)
	store := raft.NewInmemStore()
	node, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
	if err == nil {
		err = node.BootstrapCluster(members).Error()
	}
	if err != nil {
		log.Fatal(err)
	}
	return node
}
