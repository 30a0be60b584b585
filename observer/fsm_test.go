//go:build go1.24

package observer

import (
	"io"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// plainFSM calls during for each call of raft.
type plainFSM struct {
	raft.FSM
	during func()
}

func (f plainFSM) Apply(entry *raft.Log) any { f.during(); return entry.Index }

type batching struct{ during func() }

func (b batching) ApplyBatch(entries []*raft.Log) []any { b.during(); return []any{entries[0].Index} }

type storing struct{ during func() }

func (s storing) StoreConfiguration(uint64, raft.Configuration) { s.during() }

func TestWrapperKeepsTheInterfacesAndShowsEachCall(t *testing.T) {
	var open *fsmCalls
	var shown int
	during := func() {
		if open.began.Load() > 0 {
			shown++
		}
	}
	plain, batch, store := plainFSM{during: during}, batching{during}, storing{during}
	for _, fsm := range []raft.FSM{
		plain,
		struct {
			plainFSM
			batching
		}{plain, batch},
		struct {
			plainFSM
			storing
		}{plain, store},
		struct {
			plainFSM
			batching
			storing
		}{plain, batch, store},
	} {
		wrapped := WrapFSM(fsm)
		open, _ = callsOf(wrapped)
		_, wantBatching := fsm.(raft.BatchingFSM)
		_, wantStore := fsm.(raft.ConfigurationStore)
		asBatching, isBatching := wrapped.(raft.BatchingFSM)
		asStore, isStore := wrapped.(raft.ConfigurationStore)
		if isBatching != wantBatching || isStore != wantStore {
			t.Fatalf("%T: batching %t, store %t", fsm, isBatching, isStore)
		}
		entry, calls := &raft.Log{Index: 7}, 1
		shown = 0
		if wrapped.Apply(entry) != entry.Index {
			t.Errorf("%T: the result of Apply is lost", fsm)
		}
		if isBatching {
			if calls++; asBatching.ApplyBatch([]*raft.Log{entry})[0] != entry.Index {
				t.Errorf("%T: the result of ApplyBatch is lost", fsm)
			}
		}
		if isStore {
			calls++
			asStore.StoreConfiguration(1, raft.Configuration{})
		}
		if shown != calls || open.applying() != 0 {
			t.Errorf("%T: %d of %d calls were shown, open at the end: %s", fsm, shown, calls, open.applying())
		}
	}
}

func TestFSMWithoutTheWrapperIsAnError(t *testing.T) {
	node := newTestNode(t, "n1", quick, quick)
	config := node.config("")
	config.FSM = node.fsm
	if _, err := Start(node.raft, config); err == nil || !strings.Contains(err.Error(), "observer.WrapFSM") {
		t.Errorf("%v", err)
	}
}

func TestBlockedApplyIsSentAlthoughNoEntryWaits(t *testing.T) {
	node := newCluster(t, 1)[0]
	s := newSidecar(t)
	observe(t, node.raft, node.config(s.socket), nil)
	release := node.fsm.hold()
	defer release()
	node.raft.Apply(nil, 0)
	s.await(t, "an open call", func(l line) bool {
		ms, _ := l["applying_ms"].(float64)
		return ms > 200 && l["stats"].(map[string]any)["fsm_pending"] == "0"
	})
	release()
	s.forget()
	s.await(t, "no open call", func(l line) bool { return l.is("stats") && l["applying_ms"] == nil })
}

func TestRestoreCountsAsInstallingOnAnyTransport(t *testing.T) {
	follower := newCluster(t, 2)[1]
	s := newSidecar(t)
	observe(t, follower.raft, follower.config(s.socket), nil)
	defer follower.fsm.hold()()
	go follower.wrapped.Restore(io.NopCloser(nil))
	s.await(t, "installing", func(l line) bool { return l["installing_snapshot"] == true })
}
