//go:build !hashicorpmetrics

package observer_test

import (
	"log"

	metrics "github.com/armon/go-metrics"
	"github.com/hashicorp/raft"

	"github.com/raft-exporter/raft-exporter/observer"
)

// The service's own metrics sink and Raft node.
var (
	ownSink = metrics.MetricSink(&metrics.BlackholeSink{})
	node    *raft.Raft
)

func Example() {
	metrics.NewGlobal(metrics.DefaultConfig("my-service"), metrics.FanoutSink{ownSink, observer.Sink()})
	o, err := observer.Start(node, observer.Config{NodeID: "n1", Address: "10.0.0.1:7000"})
	if err != nil {
		log.Fatal(err)
	}
	defer o.Stop()
}
