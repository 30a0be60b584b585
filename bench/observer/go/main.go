// Command go runs three Raft nodes and clients that write all the time. For each round, it prints the commits with
// the observer, its wrapper and a Watch without a reader, divided by the commits without them.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	metrics "github.com/armon/go-metrics"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/raft-exporter/raft-exporter/observer"
)

const (
	clients = 16
	// turn is short, so that the load of the machine is the same for both halves of a round.
	turn = 100 * time.Millisecond
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// emptyFSM does no work, so that the wrapper's share is as large as possible.
type emptyFSM struct{ raft.MockFSM }

func (*emptyFSM) Apply(*raft.Log) any { return nil }

// switchedFSM uses the wrapper while observed is set.
type switchedFSM struct {
	raft.FSM
	wrapped  raft.FSM
	observed *atomic.Bool
}

func (f switchedFSM) Apply(entry *raft.Log) any {
	if f.observed.Load() {
		return f.wrapped.Apply(entry)
	}
	return f.FSM.Apply(entry)
}

type store interface {
	raft.LogStore
	raft.StableStore
}

// startCluster returns the leader. With a folder, the logs are on disk.
func startCluster(fsm raft.FSM, folder string) *raft.Raft {
	var nodes []*raft.Raft
	var members raft.Configuration
	for i := range 3 {
		config := raft.DefaultConfig()
		config.LocalID, config.LogOutput, config.SnapshotInterval = raft.ServerID(fmt.Sprint(i)), io.Discard, time.Second
		transport := must(raft.NewTCPTransport("127.0.0.1:0", nil, 3, 10*time.Second, io.Discard))
		var logs store = raft.NewInmemStore()
		if folder != "" {
			logs = must(raftboltdb.NewBoltStore(filepath.Join(folder, fmt.Sprint(i))))
		}
		config.LeaderLeaseTimeout = config.HeartbeatTimeout
		nodes = append(nodes, must(raft.NewRaft(config, fsm, logs, logs, raft.NewInmemSnapshotStore(), transport)))
		members.Servers = append(members.Servers, raft.Server{ID: config.LocalID, Address: transport.LocalAddr()})
	}
	must(0, nodes[0].BootstrapCluster(members).Error())
	<-nodes[0].LeaderCh()
	return nodes[0]
}

// sidecar reads the stream, and sends a different view ten times as often as a real sidecar.
func sidecar(listener net.Listener) {
	for {
		c := must(listener.Accept())
		go io.Copy(io.Discard, c)
		go func() {
			defer c.Close()
			for i := 0; ; i++ {
				if _, err := fmt.Fprintf(c, `{"type":"view","leader_id":"%d","members":[{"id":"0"}]}`+"\n", i); err != nil {
					return
				}
				time.Sleep(100 * time.Millisecond)
			}
		}()
	}
}

func main() {
	rounds := flag.Int("rounds", 200, "number of rounds")
	kind := flag.String("store", "disk", "log store: disk or memory")
	flag.Parse()
	home := must(os.MkdirTemp("", "observer"))
	defer os.RemoveAll(home)
	socket := filepath.Join(home, "s")
	go sidecar(must(net.Listen("unix", socket)))

	plain := new(emptyFSM)
	fsm := switchedFSM{plain, observer.WrapFSM(plain), new(atomic.Bool)}
	leader := startCluster(fsm, map[string]string{"disk": home}[*kind])
	var commits atomic.Int64
	for range clients {
		go func() {
			for {
				must(0, leader.Apply(make([]byte, 64), 0).Error())
				commits.Add(1)
			}
		}()
	}

	perSecond := func(observed bool) float64 {
		// The zero configuration is that of a service that never calls NewGlobal.
		config, sink := new(metrics.Config), metrics.MetricSink(new(metrics.BlackholeSink))
		if observed {
			config, sink = metrics.DefaultConfig(""), observer.Sink()
			config.EnableRuntimeMetrics = false
			o := must(observer.Start(leader, observer.Config{NodeID: "0", Address: "0", Socket: "unix:" + socket, FSM: fsm.wrapped}))
			defer o.Stop()
			o.Watch(context.Background())
		}
		must(metrics.NewGlobal(config, sink))
		fsm.observed.Store(observed)
		before, began := commits.Load(), time.Now()
		time.Sleep(turn)
		return float64(commits.Load()-before+1) / time.Since(began).Seconds()
	}
	for round := range *rounds {
		first := round%2 == 0
		rates := map[bool]float64{first: perSecond(first), !first: perSecond(!first)}
		fmt.Println(rates[true] / rates[false])
	}
}
