package observer

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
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
//
// A sample does not name its Raft node. If a process has several observers, the sink drops each
// sample that more than one of their nodes can have reported.
type HeartbeatSink struct {
	// heard is whether raft has reported any sample since the last call of takeMainLoop.
	heard atomic.Bool

	mu      sync.Mutex
	readers []*tally
}

// tally has the samples of one Raft node that its Observer has not sent yet.
type tally struct {
	leads      func() bool
	peers      map[string]*heartbeats
	timers     map[string]*timer
	installing int
	// mainLoopAt is the time of the last sample that only the main loop reports.
	mainLoopAt time.Time
}

// origin is which nodes report a sample.
type origin int

const (
	anyNode origin = iota
	leaders
	followers
)

// timer summarizes the samples of one timer of raft.
type timer struct {
	count uint64
	sum   float64
}

// timerName returns the name under which a timer is sent, or "" if it is not. The key may have a prefix.
func timerName(key []string) (string, origin) {
	switch n := len(key); {
	case n >= 2 && key[n-2] == "raft" && key[n-1] == "commitTime":
		return "commit", leaders
	// The next two exist with every log store.
	case n >= 3 && key[n-3] == "raft" && key[n-2] == "leader" && key[n-1] == "dispatchLog":
		return "store_logs", leaders
	case n >= 4 && key[n-4] == "raft" && key[n-2] == "appendEntries" && key[n-1] == "storeLogs":
		return "store_logs", followers
	case n >= 4 && key[n-4] == "raft" && key[n-3] == "thread" && key[n-1] == "saturation":
		return key[n-2], anyNode
	}
	return "", anyNode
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

// attach returns the tally of a node. leads must not block.
func (s *HeartbeatSink) attach(leads func() bool) *tally {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, other := range s.readers {
		// The next sign of its main loop, and the end of its transfer, may be dropped.
		other.mainLoopAt, other.installing = time.Time{}, 0
	}
	t := &tally{leads: leads, peers: make(map[string]*heartbeats), timers: make(map[string]*timer)}
	s.readers = append(s.readers, t)
	return t
}

func (s *HeartbeatSink) detach(t *tally) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readers = slices.DeleteFunc(s.readers, func(other *tally) bool { return other == t })
}

// groups returns the number of Raft nodes in this process that have an observer.
func (s *HeartbeatSink) groups() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.readers)
}

// owner returns the tally of the only node that can have reported a sample, or nil. The caller holds the lock.
func (s *HeartbeatSink) owner(from origin) *tally {
	if len(s.readers) == 1 {
		return s.readers[0]
	}
	var found *tally
	for _, t := range s.readers {
		if from == anyNode || t.leads() == (from == leaders) {
			if found != nil {
				return nil
			}
			found = t
		}
	}
	return found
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

// takeMainLoop returns when the main loop last worked, or zero if that is unknown. It also returns
// whether raft has reported anything since the last call.
func (s *HeartbeatSink) takeMainLoop(t *tally) (at time.Time, heard bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return t.mainLoopAt, s.heard.Swap(false)
}

func (s *HeartbeatSink) installingSnapshot(t *tally) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return t.installing > 0
}

// AddSampleWithLabels implements metrics.MetricSink. The value of a timer is in milliseconds.
func (s *HeartbeatSink) AddSampleWithLabels(key []string, val float32, labels []metrics.Label) {
	addSample(s, key, val, labels)
}

func addSample[L anyLabel](s *HeartbeatSink, key []string, val float32, labels []L) {
	if !s.heard.Load() && slices.Contains(key, "raft") {
		s.heard.Store(true)
	}
	if name, from := timerName(key); name != "" {
		s.timer(name, from, float64(val))
		return
	}
	// The key may have a prefix: a service name, a host name or a type.
	if len(key) < 3 || key[len(key)-3] != "raft" {
		return
	}
	switch family, name := key[len(key)-2], key[len(key)-1]; {
	case family == "replication" && name == "heartbeat":
		s.heartbeat(label(labels, "peer_id"), float64(val))
	case family == "leader" && name == "lastContact":
		s.leaseChecked()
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
	t := s.owner(leaders)
	if t == nil {
		return
	}
	if t.peers[peer] == nil {
		if len(t.peers) >= maxPeers {
			return
		}
		t.peers[peer] = new(heartbeats)
	}
	t.peers[peer].add(ms, now)
}

func (s *HeartbeatSink) timer(name string, from origin, value float64) {
	if value < 0 || math.IsNaN(value) || math.IsInf(value, 0) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.owner(from)
	if t == nil {
		return
	}
	sum := t.timers[name]
	if sum == nil {
		sum = new(timer)
		t.timers[name] = sum
	}
	sum.count++
	sum.sum += value
	if name == "main" {
		t.mainLoopAt = time.Now()
	}
}

// leaseChecked adds a sign of the leader's main loop, which comes more often than its saturation. It counts
// only after a sample of the saturation: without these, the signs would end when the leader steps down.
func (s *HeartbeatSink) leaseChecked() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.owner(anyNode); t != nil && !t.mainLoopAt.IsZero() {
		t.mainLoopAt = time.Now()
	}
}

// install counts the current transfers. The transport reports rpcEnqueue when the main loop
// receives the request, and rpcRespond when it responds, even if the transfer failed.
func (s *HeartbeatSink) install(delta int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.owner(followers); t != nil {
		t.installing = max(0, t.installing+delta)
		return
	}
	for _, t := range s.readers {
		t.installing = 0 // this can be the end of its transfer
	}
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
