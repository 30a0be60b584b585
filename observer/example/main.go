// Command example is a service with one Raft node and the observer.
package main

import (
	"context"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"time"

	metrics "github.com/armon/go-metrics"
	"github.com/hashicorp/raft"

	"github.com/raft-exporter/raft-exporter/observer"
)

type service struct {
	node     *raft.Raft
	observer *observer.Observer
}

func open(id, address string) (*service, error) {
	// 1. Give the sink to go-metrics, once in the process.
	metricsConfig := metrics.DefaultConfig("")
	metricsConfig.EnableRuntimeMetrics = false
	if _, err := metrics.NewGlobal(metricsConfig, observer.Sink()); err != nil {
		return nil, err
	}

	node, err := newRaft(id, address)
	if err != nil {
		return nil, err
	}

	// 2. Start the observer, and keep it. "defer o.Stop()" would stop it when open returns.
	o, err := observer.Start(node, observer.Config{NodeID: id, Address: address, Logger: slog.Default()})
	if err != nil {
		return nil, err
	}
	return &service{node, o}, nil
}

func (s *service) close() error {
	// 3. Stop the observer where you stop Raft.
	s.observer.Stop()
	return s.node.Shutdown().Error()
}

// newRaft stands for the code that your service already has.
func newRaft(id, address string) (*raft.Raft, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(id)
	transport, err := raft.NewTCPTransport(address, nil, 3, 10*time.Second, os.Stderr)
	if err != nil {
		return nil, err
	}
	store := raft.NewInmemStore()
	node, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
	if err != nil {
		return nil, err
	}
	servers := []raft.Server{{ID: config.LocalID, Address: transport.LocalAddr()}}
	return node, node.BootstrapCluster(raft.Configuration{Servers: servers}).Error()
}

func main() {
	s, err := open("n1", "127.0.0.1:7000")
	if err != nil {
		log.Fatal(err)
	}
	interrupted, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	<-interrupted.Done()
	if err := s.close(); err != nil {
		log.Print(err)
	}
}
