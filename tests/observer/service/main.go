// Command service uses each name of the observer that the releases have, and go-metrics as their README describes.
// It runs two Raft nodes, and prints the first heartbeats that their observers send.
//
// Do not adapt it to a change of the observer: it stands for the programs of users.
package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"strings"
	"time"

	metrics "github.com/hashicorp/go-metrics/compat"
	"github.com/hashicorp/raft"

	"github.com/raft-exporter/raft-exporter/observer"
)

var (
	_ string                  = observer.DefaultSocket
	_ *observer.HeartbeatSink = observer.Sink()
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func start(transport *raft.InmemTransport, socket string) *observer.Observer {
	id := string(transport.LocalAddr())
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput = raft.ServerID(id), io.Discard
	config.HeartbeatTimeout, config.ElectionTimeout = 100*time.Millisecond, 100*time.Millisecond
	config.LeaderLeaseTimeout = 100 * time.Millisecond
	store := raft.NewInmemStore()
	node := must(raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport))
	node.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: "n1"}, {ID: "n2", Address: "n2"}}})
	return must(observer.Start(node, observer.Config{
		NodeID: id, Address: id, Socket: socket, ConfigurationIndex: func() uint64 { return 1 }, Logger: slog.Default(),
	}))
}

func main() {
	must(metrics.NewGlobal(metrics.DefaultConfig("my-service"), metrics.FanoutSink{&metrics.BlackholeSink{}, observer.Sink()}))
	sidecar := must(net.Listen("tcp", "127.0.0.1:0"))
	_, n1 := raft.NewInmemTransport("n1")
	_, n2 := raft.NewInmemTransport("n2")
	n1.Connect("n2", n2)
	n2.Connect("n1", n1)
	heartbeats := make(chan string)
	for _, transport := range []*raft.InmemTransport{n1, n2} {
		defer start(transport, "tcp:"+sidecar.Addr().String()).Stop()
		go func(lines *bufio.Scanner) {
			for lines.Scan() {
				if strings.Contains(lines.Text(), `"type":"heartbeats"`) {
					heartbeats <- lines.Text()
				}
			}
		}(bufio.NewScanner(must(sidecar.Accept())))
	}
	select {
	case line := <-heartbeats:
		fmt.Println(line)
	case <-time.After(20 * time.Second):
		log.Fatal("no heartbeats")
	}
}
