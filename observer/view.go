package observer

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// State is the state of a member, as the sidecar detects it. A later sidecar may send other values.
type State string

// The states of a member.
const (
	// Unknown means that the sidecar can't tell, or that the view is stale.
	Unknown State = "unknown"
	// Online means that the member has answered lately.
	Online State = "online"
	// Suspect means that the member has not answered lately. It may be restarting.
	Suspect State = "suspect"
	// Stalled means that the member's process or main loop hangs.
	Stalled State = "stalled"
	// Asymmetric means that the member runs, but is unreachable from this node.
	Asymmetric State = "asymmetric"
	// Recovering means that the member was offline, and has not answered for long enough yet.
	Recovering State = "recovering"
	// Offline means that the member has failed.
	Offline State = "offline"
)

// The values of Member.Reason, as in the sidecar's API. A later sidecar may send other values.
const (
	ReasonNoEvidence         = "no_evidence"
	ReasonJoined             = "joined"
	ReasonRestored           = "restored"
	ReasonIsolated           = "isolated"
	ReasonFresh              = "fresh"
	ReasonInstallingSnapshot = "installing_snapshot"
	ReasonRefused            = "refused"
	ReasonProcessGone        = "process_gone"
	ReasonRecovering         = "recovering"
	ReasonMainLoopSilent     = "main_loop_silent"
	ReasonProcessSilent      = "process_silent"
	ReasonBadAnswer          = "bad_answer"
	ReasonHeardByOthers      = "heard_by_others"
	ReasonSilent             = "silent"
	ReasonSilentForAll       = "silent_for_all"
)

// Effect is what all problems together mean for the cluster. A later sidecar may send other values.
type Effect string

// The values of View.Effect.
const (
	// EffectUnknown means that the sidecar can't tell, or that the view is stale.
	EffectUnknown Effect = "unknown"
	// EffectHealthy means that the sidecars have proof that nothing is wrong.
	EffectHealthy Effect = "healthy"
	// EffectNeedsAttention means that there is a problem, but not an urgent one.
	EffectNeedsAttention Effect = "needs_attention"
	// EffectRestarting means that a member is away, within its restart time or its maintenance.
	EffectRestarting Effect = "restarting"
	// EffectAtRisk means that one more failure stops writes, or that another problem is critical.
	EffectAtRisk Effect = "at_risk"
	// EffectWritesBlocked means that writes through most servers fail.
	EffectWritesBlocked Effect = "writes_blocked"
)

// Member is a server of the Raft configuration, with its state.
type Member struct {
	raft.Server
	// State is the detected state, or the state of an operator's override.
	State State
	// Reason is the reason for the detected state, such as ReasonRefused. It is empty in a stale view.
	Reason string
	// Since is when the detected state began.
	Since time.Time
	// LastContact is the last contact of this node or its sidecar with the member. It is zero if there was none.
	LastContact time.Time
	// Overridden is whether an operator has set an override for the member.
	Overridden bool
}

// View is what the sidecar knows about the members. It is late by seconds, and it can be wrong. Do not
// base a safety decision on it, such as a lease, a lock, or a read without raft.VerifyLeader.
type View struct {
	// Members is sorted by id.
	Members []Member
	// Leader is empty if no leader is known.
	Leader raft.ServerID
	// At is when the sidecar created the view. It is zero in a stale view.
	At time.Time
	// Stale means that no sidecar sends views. Members and Leader are then those of the Raft
	// node, and each state is Unknown.
	Stale bool
	// Effect is the effect on the whole cluster. It is EffectUnknown in a stale view.
	Effect Effect
}

// Members returns the latest view. It does not wait for Raft or for the sidecar.
func (o *Observer) Members() View { return o.views.get() }

// Watch returns a channel with the current view, and then a view after each change. A new contact
// alone is no change. A slow reader gets only the latest view, and delays nothing. The channel is
// closed when ctx ends, or when the observer stops.
func (o *Observer) Watch(ctx context.Context) <-chan View { return o.views.watch(ctx) }

// view converts the message "view", which has arrived at now.
func (m sidecarMessage) view(now time.Time) View {
	at := before(now, m.AgeMS)
	view := View{Leader: raft.ServerID(m.LeaderID), At: at, Effect: m.Effect}
	if view.Effect == "" {
		view.Effect = EffectUnknown
	}
	for _, entry := range m.Members {
		member := Member{
			Server: raft.Server{ID: raft.ServerID(entry.ID), Address: raft.ServerAddress(entry.Address), Suffrage: suffrage(entry.Suffrage)},
			State:  entry.State, Reason: entry.Reason, Since: before(at, entry.SinceAgeMS), Overridden: entry.Overridden,
		}
		if entry.LastContactAgeMS != nil {
			member.LastContact = before(at, *entry.LastContactAgeMS)
		}
		view.Members = append(view.Members, member)
	}
	return view
}

func suffrage(name string) raft.ServerSuffrage {
	switch name {
	case "Voter":
		return raft.Voter
	case "Staging":
		return raft.Staging
	}
	return raft.Nonvoter
}

// staleView returns what the node knows without a sidecar. Neither call uses the main loop.
func staleView(r *raft.Raft) View {
	view := View{Stale: true, Effect: EffectUnknown}
	_, view.Leader = r.LeaderWithID()
	for _, server := range r.GetConfiguration().Configuration().Servers {
		view.Members = append(view.Members, Member{Server: server, State: Unknown})
	}
	return view
}

// differs reports whether two views differ in more than their times.
func (v View) differs(other View) bool {
	if v.Leader != other.Leader || v.Stale != other.Stale || v.Effect != other.Effect {
		return true
	}
	return !slices.EqualFunc(v.Members, other.Members, func(a, b Member) bool {
		return a.Server == b.Server && a.State == b.State && a.Reason == b.Reason && a.Overridden == b.Overridden
	})
}

// clone returns a view that its receiver can change.
func (v View) clone() View {
	v.Members = slices.Clone(v.Members)
	return v
}

// views has the latest view, and passes its changes to the watchers.
type views struct {
	raft *raft.Raft

	mu     sync.Mutex
	latest View
	// watchers has the function that ends the wait for the context of each channel. It is nil after close.
	watchers map[chan View]func() bool
}

func newViews(r *raft.Raft) *views {
	v := &views{raft: r, watchers: make(map[chan View]func() bool)}
	v.expire()
	return v
}

func (v *views) get() View {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.latest.clone()
}

func (v *views) set(view View) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.publish(view)
}

// expire makes the view stale.
func (v *views) expire() { v.set(staleView(v.raft)) }

// expireBefore makes the view stale if it is from before the limit. It also updates a view that is stale.
func (v *views) expireBefore(limit time.Time) {
	stale := staleView(v.raft)
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.latest.At.Before(limit) {
		v.publish(stale)
	}
}

// publish replaces the view. The caller holds the lock, so no other sender can fill a channel.
func (v *views) publish(view View) {
	slices.SortFunc(view.Members, func(a, b Member) int { return strings.Compare(string(a.ID), string(b.ID)) })
	changed := view.differs(v.latest)
	v.latest = view
	for watcher := range v.watchers {
		select {
		case <-watcher:
			watcher <- view.clone()
		default:
			if changed {
				watcher <- view.clone()
			}
		}
	}
}

func (v *views) watch(ctx context.Context) <-chan View {
	watcher := make(chan View, 1)
	v.mu.Lock()
	defer v.mu.Unlock()
	watcher <- v.latest.clone()
	if v.watchers == nil {
		close(watcher)
		return watcher
	}
	v.watchers[watcher] = context.AfterFunc(ctx, func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		if _, open := v.watchers[watcher]; open {
			delete(v.watchers, watcher)
			close(watcher)
		}
	})
	return watcher
}

// close closes the channels of all watchers.
func (v *views) close() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for watcher, stop := range v.watchers {
		stop()
		close(watcher)
	}
	v.watchers = nil
}
