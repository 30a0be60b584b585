package observer

import (
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// WrapFSM returns an FSM that shows the sidecar when a call of fsm blocks. Give the result to
// raft.NewRaft, and to Start as Config.FSM. It is a raft.BatchingFSM or a raft.ConfigurationStore
// if fsm is one.
//
// Without it, the sidecar only detects a blocked FSM when more entries wait behind the blocked one.
func WrapFSM(fsm raft.FSM) raft.FSM {
	w := &wrappedFSM{FSM: fsm}
	batching, isBatching := fsm.(raft.BatchingFSM)
	store, isStore := fsm.(raft.ConfigurationStore)
	switch {
	case isBatching && isStore:
		return &struct {
			*wrappedFSM
			batchCalls
			configurationCalls
		}{w, batchCalls{batching, &w.open}, configurationCalls{store, &w.open}}
	case isBatching:
		return &struct {
			*wrappedFSM
			batchCalls
		}{w, batchCalls{batching, &w.open}}
	case isStore:
		return &struct {
			*wrappedFSM
			configurationCalls
		}{w, configurationCalls{store, &w.open}}
	}
	return w
}

// fsmCalls has the calls of an FSM that have not returned. Raft makes one at a time.
type fsmCalls struct {
	// began is the time from epoch to the start of a call that applies entries, or 0.
	began     atomic.Int64
	restoring atomic.Bool
}

// epoch is before all calls. The time since then comes from the monotonic clock.
var epoch = time.Now().Add(-time.Second)

func (c *fsmCalls) begin() { c.began.Store(int64(time.Since(epoch))) }
func (c *fsmCalls) end()   { c.began.Store(0) }

// applying returns how long the open call has been applying entries, or 0 if none is open.
func (c *fsmCalls) applying() time.Duration {
	if began := c.began.Load(); began != 0 {
		return time.Since(epoch) - time.Duration(began)
	}
	return 0
}

// callsOf returns the open calls of Config.FSM. Without a wrapper, there are never any.
func callsOf(fsm raft.FSM) (*fsmCalls, error) {
	if fsm == nil {
		return new(fsmCalls), nil
	}
	wrapped, ok := fsm.(interface{ calls() *fsmCalls })
	if !ok {
		return nil, errors.New("observer: Config.FSM: expected the result of observer.WrapFSM")
	}
	return wrapped.calls(), nil
}

type wrappedFSM struct {
	raft.FSM
	open fsmCalls
}

func (w *wrappedFSM) calls() *fsmCalls { return &w.open }

func (w *wrappedFSM) Apply(entry *raft.Log) any {
	w.open.begin()
	defer w.open.end()
	return w.FSM.Apply(entry)
}

func (w *wrappedFSM) Restore(snapshot io.ReadCloser) error {
	w.open.restoring.Store(true)
	defer w.open.restoring.Store(false)
	return w.FSM.Restore(snapshot)
}

type batchCalls struct {
	fsm  raft.BatchingFSM
	open *fsmCalls
}

func (b batchCalls) ApplyBatch(entries []*raft.Log) []any {
	b.open.begin()
	defer b.open.end()
	return b.fsm.ApplyBatch(entries)
}

type configurationCalls struct {
	fsm  raft.ConfigurationStore
	open *fsmCalls
}

func (c configurationCalls) StoreConfiguration(index uint64, configuration raft.Configuration) {
	c.open.begin()
	defer c.open.end()
	c.fsm.StoreConfiguration(index, configuration)
}
