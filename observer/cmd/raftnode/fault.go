package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// gate can delay or block all calls of pass.
type gate struct {
	mu     sync.Mutex
	mode   string
	delay  time.Duration
	change chan struct{}
	closed bool
	// blocked is when the last stall blocked its first call, in Unix milliseconds. It is 0 before that.
	blocked int64
}

const (
	modeOff     = "off"
	modeStall   = "stall"
	modeSlow    = "slow"
	modeRelease = "release"

	maxSlow = time.Hour
)

// gateState is the state of a gate in GET /fault.
type gateState struct {
	Mode    string  `json:"mode"`
	MS      float64 `json:"ms"`
	Blocked int64   `json:"blocked_unix_ms,omitempty"`
}

func newGate() *gate { return &gate{mode: modeOff, change: make(chan struct{})} }

// pass blocks as long as the current mode requires. A change of the mode takes effect immediately.
func (g *gate) pass() {
	began := time.Now()
	for {
		g.mu.Lock()
		mode, delay, change := g.mode, g.delay, g.change
		if mode == modeStall && g.blocked == 0 {
			g.blocked = time.Now().UnixMilli()
		}
		g.mu.Unlock()
		var enough <-chan time.Time
		switch mode {
		case modeOff:
			return
		case modeSlow:
			rest := delay - time.Since(began)
			if rest <= 0 {
				return
			}
			enough = time.After(rest)
		}
		select {
		case <-change:
		case <-enough:
			return
		}
	}
}

func (g *gate) set(mode string, delay time.Duration) error {
	switch mode {
	case modeStall:
		delay = 0
	case modeSlow:
		if delay <= 0 || delay > maxSlow {
			return fmt.Errorf("ms: expected more than 0 and at most %d with mode slow", maxSlow.Milliseconds())
		}
	case modeRelease:
		mode, delay = modeOff, 0
	default:
		return fmt.Errorf("mode %q: expected stall, slow or release", mode)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return fmt.Errorf("the node is shutting down")
	}
	if mode == modeStall && g.mode != modeStall {
		g.blocked = 0
	}
	g.mode, g.delay = mode, delay
	close(g.change)
	g.change = make(chan struct{})
	return nil
}

// close opens the gate permanently, so that the node can shut down.
func (g *gate) close() {
	_ = g.set(modeRelease, 0)
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
}

func (g *gate) state() gateState {
	g.mu.Lock()
	defer g.mu.Unlock()
	return gateState{g.mode, float64(g.delay.Microseconds()) / 1000, g.blocked}
}

// gatedLogs is a log store with a gate for writes, to simulate a slow or stalled disk.
type gatedLogs struct {
	raft.LogStore
	gate *gate
}

func (l *gatedLogs) StoreLog(entry *raft.Log) error {
	l.gate.pass()
	return l.LogStore.StoreLog(entry)
}

func (l *gatedLogs) StoreLogs(entries []*raft.Log) error {
	l.gate.pass()
	return l.LogStore.StoreLogs(entries)
}

// gatedTransport has a gate for the log entries that this node sends to each other server. Heartbeats pass. So a
// follower can look healthy although its leader does not replicate (hashicorp/raft#612).
//
// The file cut contains the addresses of the servers that this node can't reach.
type gatedTransport struct {
	*raft.NetworkTransport
	gates    map[string]*gate
	cut      string
	timeout  time.Duration
	stopping <-chan struct{}
}

// cutPoll is the time until a request notices that the connection works again.
const cutPoll = 50 * time.Millisecond

// reach returns an error after the timeout if this node can't reach the server, as if all packets were lost.
func (t *gatedTransport) reach(target raft.ServerAddress) error {
	timeout := time.After(t.timeout)
	for t.isCut(target) {
		select {
		case <-time.After(cutPoll):
		case <-timeout:
			return fmt.Errorf("%s: timeout", target)
		case <-t.stopping:
			return fmt.Errorf("%s: the node is shutting down", target)
		}
	}
	return nil
}

func (t *gatedTransport) isCut(target raft.ServerAddress) bool {
	if t.cut == "" {
		return false
	}
	addresses, _ := os.ReadFile(t.cut) // without the file, all connections work
	return slices.Contains(strings.Fields(string(addresses)), addressOf(string(target)))
}

func (t *gatedTransport) pass(id raft.ServerID, target raft.ServerAddress, request *raft.AppendEntriesRequest) error {
	if g, ok := t.gates[string(id)]; ok && len(request.Entries) > 0 {
		g.pass()
	}
	return t.reach(target)
}

func (t *gatedTransport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse,
) error {
	if err := t.pass(id, target, request); err != nil {
		return err
	}
	return t.NetworkTransport.AppendEntries(id, target, request, response)
}

func (t *gatedTransport) RequestVote(
	id raft.ServerID, target raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse,
) error {
	if err := t.reach(target); err != nil {
		return err
	}
	return t.NetworkTransport.RequestVote(id, target, request, response)
}

func (t *gatedTransport) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse,
) error {
	if err := t.reach(target); err != nil {
		return err
	}
	return t.NetworkTransport.RequestPreVote(id, target, request, response)
}

func (t *gatedTransport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	pipeline, err := t.NetworkTransport.AppendEntriesPipeline(id, target)
	return &gatedPipeline{pipeline, t, id, target}, err
}

type gatedPipeline struct {
	raft.AppendPipeline
	transport *gatedTransport
	id        raft.ServerID
	target    raft.ServerAddress
}

func (p *gatedPipeline) AppendEntries(
	request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	if err := p.transport.pass(p.id, p.target, request); err != nil {
		return nil, err
	}
	return p.AppendPipeline.AppendEntries(request, response)
}

// IsMonotonic implements raft.MonotonicLogStore.
func (l *gatedLogs) IsMonotonic() bool {
	store, ok := l.LogStore.(raft.MonotonicLogStore)
	return ok && store.IsMonotonic()
}
