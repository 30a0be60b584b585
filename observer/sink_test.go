//go:build go1.24

package observer

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"

	armon "github.com/armon/go-metrics"
	hashicorp "github.com/hashicorp/go-metrics"

	"github.com/raft-exporter/raft-exporter/observer/internal/metrics"
)

func peerLabel(id string) []metrics.Label {
	return []metrics.Label{{Name: "peer_id", Value: id}}
}

func rpcLabel(kind string) []metrics.Label {
	return []metrics.Label{{Name: "rpcType", Value: kind}}
}

func following() bool { return false }
func leading() bool   { return true }

func TestSinkCountsOnlyLabelledHeartbeats(t *testing.T) {
	s := new(HeartbeatSink)
	reader := s.attach(following)
	s.AddSampleWithLabels([]string{"raft", "replication", "heartbeat"}, 1, peerLabel("plain"))
	s.AddSampleWithLabels([]string{"service", "timer", "raft", "replication", "heartbeat"}, 1, peerLabel("prefixed"))
	s.AddSampleWithLabels([]string{"raft", "replication", "heartbeat"}, 1, append(rpcLabel("x"), peerLabel("second")...))
	// None of these count: the old form, no label, other timers, invalid values.
	s.AddSampleWithLabels([]string{"raft", "replication", "heartbeat", "legacy"}, 1, nil)
	s.AddSampleWithLabels([]string{"raft", "replication", "heartbeat", "legacy"}, 1, peerLabel("legacy"))
	s.AddSampleWithLabels([]string{"raft", "replication", "heartbeat"}, 1, nil)
	s.AddSampleWithLabels([]string{"raft", "replication", "appendEntries"}, 1, peerLabel("other"))
	s.AddSampleWithLabels([]string{"replication", "heartbeat"}, 1, peerLabel("short"))
	s.AddSampleWithLabels(nil, 1, peerLabel("none"))
	for _, value := range []float64{math.NaN(), math.Inf(1), -1} {
		s.AddSampleWithLabels([]string{"raft", "replication", "heartbeat"}, float32(value), peerLabel("nonsense"))
	}
	s.AddSample([]string{"raft", "replication", "heartbeat"}, 1)
	s.SetGauge(nil, 1)
	s.SetGaugeWithLabels(nil, 1, nil)
	s.EmitKey(nil, 1)
	s.IncrCounter(nil, 1)
	s.IncrCounterWithLabels(nil, 1, nil)

	taken := s.take(reader)
	if len(taken) != 3 || taken["plain"].count != 1 || taken["prefixed"].count != 1 || taken["second"].count != 1 {
		t.Errorf("counted %v", taken)
	}
}

func TestSinkWithinEachGoMetrics(t *testing.T) {
	s := new(HeartbeatSink)
	reader := s.attach(following)
	key := []string{"raft", "replication", "heartbeat"}
	a, err := armon.New(&armon.Config{ServiceName: "service", EnableTypePrefix: true, FilterDefault: true}, LabelSink[armon.Label]{s})
	if err != nil {
		t.Fatal(err)
	}
	h, err := hashicorp.New(&hashicorp.Config{FilterDefault: true}, LabelSink[hashicorp.Label]{s})
	if err != nil {
		t.Fatal(err)
	}
	a.AddSampleWithLabels(key, 7, []armon.Label{{Name: "peer_id", Value: "n2"}})
	a.AddSample(append(key, "n2"), 7)
	h.AddSampleWithLabels(key, 2, []hashicorp.Label{{Name: "peer_id", Value: "n2"}})
	if got := s.take(reader)["n2"]; got == nil || got.count != 2 || got.sum != 9 {
		t.Errorf("%+v", got)
	}
}

func TestSinkSummarizesTimers(t *testing.T) {
	s := new(HeartbeatSink)
	reader := s.attach(following)
	for _, key := range [][]string{{"raft", "commitTime"}, {"service", "timer", "raft", "commitTime"}} {
		s.AddSampleWithLabels(key, 2.5, nil)
	}
	s.AddSampleWithLabels([]string{"raft", "leader", "dispatchLog"}, 4, nil)
	s.AddSampleWithLabels([]string{"raft", "rpc", "appendEntries", "storeLogs"}, 2, nil)
	s.AddSampleWithLabels([]string{"raft", "thread", "main", "saturation"}, 0.25, nil)
	s.AddSampleWithLabels([]string{"raft", "thread", "fsm", "saturation"}, 0.5, nil)
	// None of these count: other timers, another system, invalid values.
	s.AddSampleWithLabels([]string{"raft", "boltdb", "storeLogs"}, 1, nil)
	s.AddSampleWithLabels([]string{"kv", "commitTime"}, 1, nil)
	for _, value := range []float64{math.NaN(), math.Inf(1), -1} {
		s.AddSampleWithLabels([]string{"raft", "commitTime"}, float32(value), nil)
	}
	taken := s.takeTimers(reader)
	want := map[string]timer{"commit": {2, 5}, "store_logs": {2, 6}, "main": {1, 0.25}, "fsm": {1, 0.5}}
	if len(taken) != len(want) {
		t.Errorf("got %d timers, want %d", len(taken), len(want))
	}
	for name, expected := range want {
		if got := taken[name]; got == nil || *got != expected {
			t.Errorf("%s: got %v, want %v", name, got, expected)
		}
	}
	if len(s.takeTimers(reader)) != 0 {
		t.Error("samples are counted twice")
	}
}

func TestSinkBuckets(t *testing.T) {
	s := new(HeartbeatSink)
	reader := s.attach(following)
	for _, ms := range []float64{0, 0.5, 0.75, 2.5, 3, 10000, 10001} {
		s.heartbeat("n2", ms)
	}
	h := s.take(reader)["n2"]
	want := [15]uint64{2, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1}
	if h.buckets != want || h.max != 10001 || h.sum != 20007.75 || h.count != 7 || h.last.IsZero() {
		t.Errorf("%+v", h)
	}
}

func TestSinkGivesAReaderItsDeltas(t *testing.T) {
	s := new(HeartbeatSink)
	s.heartbeat("n2", 100) // before the first reader
	reader := s.attach(leading)
	s.heartbeat("n2", 9)
	if h := s.take(reader)["n2"]; h.count != 1 || h.max != 9 {
		t.Errorf("first read: %+v", h)
	}
	s.heartbeat("n2", 2)
	if h := s.take(reader)["n2"]; h.count != 1 || h.max != 2 {
		t.Errorf("second read: %+v", h)
	}
	s.detach(reader)
	s.heartbeat("n2", 1)
	if len(s.take(reader)) != 0 {
		t.Error("a reader that left goes on counting")
	}
}

func TestSinkCountsNoSampleForTheWrongGroup(t *testing.T) {
	const ofLeader, ofFollower = "commit heartbeat store_logs", "installing store_logs"
	for name, c := range map[string]struct {
		groups []func() bool
		want   []string
	}{
		"one leads":     {[]func() bool{leading, following}, []string{ofLeader, ofFollower}},
		"both lead":     {[]func() bool{leading, leading}, []string{"", ""}},
		"both follow":   {[]func() bool{following, following}, []string{"", ""}},
		"one of three":  {[]func() bool{following, leading, following}, []string{"", ofLeader, ""}},
		"two of three":  {[]func() bool{leading, following, leading}, []string{"", ofFollower, ""}},
		"a single node": {[]func() bool{leading}, []string{"commit fsm heartbeat installing main main_loop store_logs"}},
	} {
		s := new(HeartbeatSink)
		var readers []*tally
		for _, leads := range c.groups {
			readers = append(readers, s.attach(leads))
		}
		for _, key := range []string{
			"commitTime", "leader.dispatchLog", "leader.lastContact", "rpc.appendEntries.storeLogs",
			"thread.main.saturation", "thread.fsm.saturation", "replication.heartbeat", "net.rpcEnqueue",
		} {
			s.AddSampleWithLabels(strings.Split("raft."+key, "."), 1, append(peerLabel("n2"), rpcLabel("InstallSnapshot")...))
		}
		for i, reader := range readers {
			got := slices.Collect(maps.Keys(s.takeTimers(reader)))
			at, _ := s.takeMainLoop(reader)
			for what, has := range map[string]bool{
				"heartbeat": len(s.take(reader)) > 0, "installing": s.installingSnapshot(reader), "main_loop": !at.IsZero(),
			} {
				if has {
					got = append(got, what)
				}
			}
			if slices.Sort(got); strings.Join(got, " ") != c.want[i] {
				t.Errorf("%s: group %d has %q, want %q", name, i, got, c.want[i])
			}
		}
	}
}

func TestSinkKnowsTheMainLoopOnlyWhileItsSignsArrive(t *testing.T) {
	s := new(HeartbeatSink)
	reader := s.attach(leading)
	expect := func(why string, known, heard bool) {
		t.Helper()
		if at, was := s.takeMainLoop(reader); at.IsZero() == known || was != heard {
			t.Errorf("%s: at %v, heard %t", why, at, was)
		}
	}
	s.AddSampleWithLabels([]string{"http", "request"}, 1, nil)
	expect("a sample of the service", false, false)
	s.AddSampleWithLabels([]string{"raft", "leader", "lastContact"}, 1, nil)
	expect("a sign that only leaders have", false, true)
	s.AddSampleWithLabels([]string{"raft", "thread", "main", "saturation"}, 0, nil)
	expect("the saturation", true, true)
	expect("no further sample", true, false)
	s.detach(s.attach(following))
	expect("after a second group", false, false)
}

func TestSinkHoldsSoManyPeers(t *testing.T) {
	s := new(HeartbeatSink)
	reader := s.attach(following)
	for i := range 3 * maxPeers {
		s.heartbeat(fmt.Sprint(i), 1)
	}
	s.heartbeat("0", 1)
	taken := s.take(reader)
	if len(taken) != maxPeers || taken["0"].count != 2 {
		t.Errorf("%d peers", len(taken))
	}
}

func TestSinkTellsASnapshotInFlight(t *testing.T) {
	s := new(HeartbeatSink)
	reader := s.attach(following)
	begin := func(kind string) { s.AddSampleWithLabels([]string{"raft", "net", "rpcEnqueue"}, 1, rpcLabel(kind)) }
	end := func(kind string) { s.AddSampleWithLabels([]string{"raft", "net", "rpcRespond"}, 1, rpcLabel(kind)) }
	expect := func(want bool) {
		t.Helper()
		if s.installingSnapshot(reader) != want {
			t.Errorf("installing is %t", !want)
		}
	}
	expect(false)
	end("InstallSnapshot") // its begin came before the sink
	begin("AppendEntries")
	expect(false)
	begin("InstallSnapshot")
	end("AppendEntries")
	expect(true)
	begin("InstallSnapshot") // another Raft of the process
	end("InstallSnapshot")
	expect(true)
	end("InstallSnapshot")
	expect(false)

	begin("InstallSnapshot") // cut off by a shutdown: no end will come
	s.detach(reader)
	reader = s.attach(following)
	expect(false)

	// With two followers, the end of a transfer can't be assigned. It must not stay open forever.
	leads := true
	s.attach(func() bool { return leads })
	begin("InstallSnapshot")
	expect(true)
	leads = false
	end("InstallSnapshot")
	expect(false)
}

func TestSinkIsSafeForConcurrentUse(t *testing.T) {
	s := new(HeartbeatSink)
	reader := s.attach(leading)
	const writers, each = 8, 500
	var group sync.WaitGroup
	for range writers {
		group.Add(1)
		go func() {
			defer group.Done()
			for i := range each {
				s.AddSampleWithLabels([]string{"raft", "replication", "heartbeat"}, 1, peerLabel(fmt.Sprint(i%7)))
				s.AddSampleWithLabels([]string{"raft", "net", "rpcEnqueue"}, 1, rpcLabel("InstallSnapshot"))
				s.installingSnapshot(reader)
				s.detach(s.attach(following))
			}
		}()
	}
	done := make(chan struct{})
	go func() { group.Wait(); close(done) }()
	var total uint64
	for finished := false; !finished; {
		select {
		case <-done:
			finished = true
		default:
		}
		for _, h := range s.take(reader) {
			total += h.count
		}
	}
	if total != writers*each {
		t.Errorf("%d counted, want %d", total, writers*each)
	}
}

func BenchmarkSinkIgnoresAnotherSample(b *testing.B) {
	s := new(HeartbeatSink)
	s.attach(following)
	key := []string{"service", "raft", "fsm", "apply"}
	b.ReportAllocs()
	for b.Loop() {
		s.AddSampleWithLabels(key, 1, nil)
	}
}

func BenchmarkSinkHeartbeat(b *testing.B) {
	s := new(HeartbeatSink)
	s.attach(following)
	key, labels := []string{"service", "raft", "replication", "heartbeat"}, peerLabel("n2")
	b.ReportAllocs()
	for b.Loop() {
		s.AddSampleWithLabels(key, 1, labels)
	}
}
