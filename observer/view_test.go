//go:build go1.24

package observer

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// viewLine returns a view in which n2 has this state.
func viewLine(state string) string {
	return `{"type":"view","age_ms":0,"leader_id":"n1","members":[` +
		`{"id":"n2","address":"b:1","suffrage":"Nonvoter","state":"` + state + `","reason":"refused",` +
		`"since_age_ms":60000,"last_contact_age_ms":null,"overridden":true},` +
		`{"id":"n1","address":"a:1","suffrage":"Voter","state":"online","reason":"fresh",` +
		`"since_age_ms":0,"last_contact_age_ms":250,"overridden":false}]}`
}

// watched returns the observer of a follower that is connected to a sidecar.
func watched(t *testing.T, change func(*Observer)) (*Observer, *sidecar, []*testNode) {
	t.Helper()
	nodes, s := newCluster(t, 2), newSidecar(t)
	o := observe(t, nodes[1].raft, nodes[1].config(s.socket), change)
	s.await(t, "stats", func(l line) bool { return l.is("stats") })
	return o, s, nodes
}

func next(t *testing.T, views <-chan View) View {
	t.Helper()
	select {
	case view := <-views:
		return view
	case <-time.After(deadline):
		t.Fatal("no view")
		return View{}
	}
}

func states(view View) string {
	text := fmt.Sprintf("stale=%t", view.Stale)
	for _, member := range view.Members {
		text += fmt.Sprintf(" %s=%s", member.ID, member.State)
	}
	return text
}

const staleStates = "stale=true n1=unknown n2=unknown"

func TestViewIsStaleWhileTheSidecarSendsNone(t *testing.T) {
	o, _, nodes := watched(t, nil)
	if view := o.Members(); states(view) != staleStates || string(view.Leader) != nodes[0].id || !view.At.IsZero() {
		t.Errorf("%+v", view)
	}
}

func TestANewEffectIsAChangeAndAMissingOneIsUnknown(t *testing.T) {
	o, s, _ := watched(t, nil)
	s.send(viewLine("online"))
	eventually(t, "a view", func() bool { return !o.Members().Stale })
	before := o.Members()
	s.send(`{"effect":"writes_blocked",` + viewLine("online")[1:])
	eventually(t, "the effect", func() bool { return o.Members().Effect == EffectWritesBlocked })
	if before.Effect != EffectUnknown || !before.differs(o.Members()) {
		t.Errorf("%+v", before)
	}
}

func TestViewHasEachFieldOfTheMessage(t *testing.T) {
	o, s, _ := watched(t, nil)
	for _, skipped := range []string{"not JSON", `{"type":"later"}`, `{"type":"view","members":7}`} {
		s.send(skipped)
	}
	s.send(viewLine("offline"))
	eventually(t, "a view", func() bool { return !o.Members().Stale })
	view := o.Members()
	want := []Member{
		{raft.Server{Suffrage: raft.Voter, ID: "n1", Address: "a:1"}, Online, "fresh", view.At, view.At.Add(-250 * time.Millisecond), false},
		{raft.Server{Suffrage: raft.Nonvoter, ID: "n2", Address: "b:1"}, Offline, "refused", view.At.Add(-time.Minute), time.Time{}, true},
	}
	if view.Leader != "n1" || len(view.Members) != 2 || view.Members[0] != want[0] || view.Members[1] != want[1] || s.connected() != 1 {
		t.Errorf("%+v", view)
	}
	view.Members[0].State = Offline
	if o.Members().Members[0].State != Online {
		t.Error("a caller has changed the view of the others")
	}
}

func TestWatchHasTheCurrentViewAndThenOnlyChanges(t *testing.T) {
	o, s, _ := watched(t, func(o *Observer) { o.viewValid = time.Hour })
	views := o.Watch(t.Context())
	expect := func(want string) {
		t.Helper()
		if got := states(next(t, views)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	expect(staleStates)
	s.send(viewLine("online"))
	expect("stale=false n1=online n2=online")

	first := o.Members().At
	s.send(viewLine("online"))
	eventually(t, "the same view again", func() bool { return o.Members().At != first })
	if len(views) > 0 {
		t.Error("a new time is a change")
	}
	s.send(viewLine("offline"))
	expect("stale=false n1=online n2=offline")
	s.close()
	expect(staleStates)
}

func TestViewBecomesStaleWhenTheSidecarIsSilentOrSendsTooMuch(t *testing.T) {
	for valid, line := range map[time.Duration]string{60 * time.Millisecond: "", time.Hour: strings.Repeat("x", maxViewLine)} {
		o, s, _ := watched(t, func(o *Observer) { o.viewValid = valid })
		views := o.Watch(t.Context())
		next(t, views)
		s.send(viewLine("online"))
		view := next(t, views)
		s.send(line)
		for !view.Stale {
			view = next(t, views)
		}
		if states(view) != staleStates {
			t.Errorf("%+v", view)
		}
	}
}

func TestWatchWithoutAReaderDelaysNothingAndKeepsTheLatest(t *testing.T) {
	o, s, nodes := watched(t, func(o *Observer) { o.viewValid = time.Hour })
	views := o.Watch(t.Context())
	for range 500 {
		s.send(viewLine("suspect"))
		s.send(viewLine("online"))
	}
	s.send(viewLine("stalled"))
	nodes[0].apply(t)
	eventually(t, "the last view", func() bool { return o.Members().Members[1].State == Stalled })
	if got := states(next(t, views)); got != "stale=false n1=online n2=stalled" {
		t.Errorf("got %s", got)
	}
}

func TestViewDoesNotWaitForAHungMainLoop(t *testing.T) {
	node := newCluster(t, 1)[0]
	// A new leader first stores an empty entry. If the store hung at that entry, Apply would never return.
	if err := node.raft.Barrier(deadline).Error(); err != nil {
		t.Fatal(err)
	}
	defer node.store.hold()()
	node.raft.Apply(nil, 0)
	o := observe(t, node.raft, node.config("unix:/nowhere/s"), nil)
	if got := states(next(t, o.Watch(t.Context()))); got != "stale=true n1=unknown" {
		t.Errorf("got %s", got)
	}
}

func TestWatchEndsWithItsContextOrTheObserver(t *testing.T) {
	o, _, _ := watched(t, nil)
	drain := func(views <-chan View) {
		t.Helper()
		for next(t, views).Members != nil {
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancelled, stopped := o.Watch(ctx), o.Watch(t.Context())
	cancel()
	drain(cancelled)
	o.Stop()
	drain(stopped)
	drain(o.Watch(t.Context()))
	expectNoGoroutines(t)
}
