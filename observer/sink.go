package observer

import (
	"math"
	"sync"
	"time"

	"github.com/raft-exporter/raft-exporter/observer/internal/metrics"
)

// maxPeers is the maximum number of peers in a tally.
const maxPeers = 1024

// bucketBounds are the upper bounds of the heartbeat histogram in milliseconds. One more bucket has no bound.
var bucketBounds = [14]float64{0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000}

var processSink HeartbeatSink

// Sink returns the go-metrics sink of this process. Combine it with the service's own sink in a
// metrics.FanoutSink. It is a sink of armon/go-metrics or, with the build tag hashicorpmetrics, of
// hashicorp/go-metrics. SinkFor does not depend on the tag.
func Sink() *HeartbeatSink { return &processSink }

// HeartbeatSink collects what raft only reports through go-metrics: successful heartbeats, the
// duration of commits and writes, how busy the threads are, and whether the node is installing a
// snapshot. It ignores other metrics. It is safe for concurrent use.
type HeartbeatSink struct {
	mu         sync.Mutex
	readers    map[*tally]struct{}
	installing int
}

// tally has the heartbeats that one Observer has not sent yet. Each Observer in a process has
// its own.
type tally struct {
	peers  map[string]*heartbeats
	timers map[string]*timer
}

// timer summarizes the samples of one timer of raft.
type timer struct {
	count uint64
	sum   float64
}

// timerName returns the name under which a timer is sent, or "" if it is not. The key may have a prefix.
func timerName(key []string) string {
	switch n := len(key); {
	case n >= 2 && key[n-2] == "raft" && key[n-1] == "commitTime":
		return "commit"
	case n >= 3 && key[n-3] == "raft" && key[n-2] == "leader" && key[n-1] == "dispatchLog",
		n >= 4 && key[n-4] == "raft" && key[n-2] == "appendEntries" && key[n-1] == "storeLogs":
		return "store_logs" // these exist with every log store
	case n >= 4 && key[n-4] == "raft" && key[n-3] == "thread" && key[n-1] == "saturation":
		return key[n-2]
	}
	return ""
}

// heartbeats summarizes the successful heartbeats to one peer.
type heartbeats struct {
	count   uint64
	last    time.Time
	sum     float64
	max     float64
	buckets [len(bucketBounds) + 1]uint64
}

func (h *heartbeats) add(ms float64, at time.Time) {
	h.count++
	h.last = at
	h.sum += ms
	h.max = max(h.max, ms)
	for i, bound := range bucketBounds {
		if ms <= bound {
			h.buckets[i]++
			return
		}
	}
	h.buckets[len(bucketBounds)]++
}

func (s *HeartbeatSink) attach() *tally {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.readers) == 0 {
		s.readers = make(map[*tally]struct{})
		// If an earlier Raft stopped during a transfer, the end of the transfer was never reported.
		s.installing = 0
	}
	t := &tally{peers: make(map[string]*heartbeats), timers: make(map[string]*timer)}
	s.readers[t] = struct{}{}
	return t
}

func (s *HeartbeatSink) detach(t *tally) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.readers, t)
}

// take returns the heartbeats since the last call.
func (s *HeartbeatSink) take(t *tally) map[string]*heartbeats {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := t.peers
	t.peers = make(map[string]*heartbeats, len(taken))
	return taken
}

// takeTimers returns the samples of the timers since the last call.
func (s *HeartbeatSink) takeTimers(t *tally) map[string]*timer {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := t.timers
	t.timers = make(map[string]*timer, len(taken))
	return taken
}

func (s *HeartbeatSink) installingSnapshot() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.installing > 0
}

// AddSampleWithLabels implements metrics.MetricSink. The value of a timer is in milliseconds.
func (s *HeartbeatSink) AddSampleWithLabels(key []string, val float32, labels []metrics.Label) {
	addSample(s, key, val, labels)
}

func addSample[L anyLabel](s *HeartbeatSink, key []string, val float32, labels []L) {
	if name := timerName(key); name != "" {
		s.timer(name, float64(val))
		return
	}
	// The key may have a prefix: a service name, a host name or a type.
	if len(key) < 3 || key[len(key)-3] != "raft" {
		return
	}
	switch family, name := key[len(key)-2], key[len(key)-1]; {
	case family == "replication" && name == "heartbeat":
		s.heartbeat(label(labels, "peer_id"), float64(val))
	case family == "net" && name == "rpcEnqueue" && label(labels, "rpcType") == "InstallSnapshot":
		s.install(1)
	case family == "net" && name == "rpcRespond" && label(labels, "rpcType") == "InstallSnapshot":
		s.install(-1)
	}
}

func (s *HeartbeatSink) heartbeat(peer string, ms float64) {
	if peer == "" || ms < 0 || math.IsNaN(ms) || math.IsInf(ms, 0) {
		return
	}
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for t := range s.readers {
		h, known := t.peers[peer]
		if !known {
			if len(t.peers) >= maxPeers {
				continue
			}
			h = new(heartbeats)
			t.peers[peer] = h
		}
		h.add(ms, now)
	}
}

func (s *HeartbeatSink) timer(name string, value float64) {
	if value < 0 || math.IsNaN(value) || math.IsInf(value, 0) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for t := range s.readers {
		if t.timers[name] == nil {
			t.timers[name] = new(timer)
		}
		t.timers[name].count++
		t.timers[name].sum += value
	}
}

// install counts the current transfers. The transport reports rpcEnqueue when the main loop
// receives the request, and rpcRespond when it responds, even if the transfer failed.
func (s *HeartbeatSink) install(delta int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.installing = max(0, s.installing+delta)
}

func label[L anyLabel](labels []L, name string) string {
	for _, each := range labels {
		if l := struct{ Name, Value string }(each); l.Name == name {
			return l.Value
		}
	}
	return ""
}

// SetGauge implements metrics.MetricSink. It ignores the value.
func (s *HeartbeatSink) SetGauge([]string, float32) {}

// SetGaugeWithLabels implements metrics.MetricSink. It ignores the value.
func (s *HeartbeatSink) SetGaugeWithLabels([]string, float32, []metrics.Label) {}

// EmitKey implements metrics.MetricSink. It ignores the value.
func (s *HeartbeatSink) EmitKey([]string, float32) {}

// IncrCounter implements metrics.MetricSink. It ignores the value.
func (s *HeartbeatSink) IncrCounter([]string, float32) {}

// IncrCounterWithLabels implements metrics.MetricSink. It ignores the value.
func (s *HeartbeatSink) IncrCounterWithLabels([]string, float32, []metrics.Label) {}

// AddSample implements metrics.MetricSink. It ignores the value, because it has no peer label.
func (s *HeartbeatSink) AddSample([]string, float32) {}
