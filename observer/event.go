package observer

import (
	"reflect"
	"time"

	"github.com/hashicorp/raft"
)

// event is an observation in the queue. It has no references to data of Raft.
type event struct {
	at          time.Time
	kind        string
	peer        string
	address     string
	leader      string
	candidate   string
	suffrage    string
	state       string
	removed     bool
	term        uint64
	lastContact time.Time
}

// membership reports whether the configuration may have changed with this event.
func (e event) membership() bool {
	return e.kind == "peer" || e.kind == "leader" || e.kind == "state"
}

// newEvent converts an observation to an event. It returns false for an unknown kind.
func newEvent(data any, at time.Time) (event, bool) {
	switch d := data.(type) {
	case raft.FailedHeartbeatObservation:
		return event{at: at, kind: "failed_heartbeat", peer: string(d.PeerID), lastContact: d.LastContact}, true
	case raft.ResumedHeartbeatObservation:
		return event{at: at, kind: "resumed_heartbeat", peer: string(d.PeerID)}, true
	case raft.LeaderObservation:
		return event{at: at, kind: "leader", leader: string(d.LeaderID), address: string(d.LeaderAddr)}, true
	case raft.RaftState:
		return event{at: at, kind: "state", state: d.String()}, true
	case raft.PeerObservation:
		return event{
			at: at, kind: "peer", removed: d.Removed, peer: string(d.Peer.ID),
			address: string(d.Peer.Address), suffrage: d.Peer.Suffrage.String(),
		}, true
	case raft.RequestVoteRequest:
		return event{at: at, kind: "request_vote", term: d.Term, candidate: string(d.ID)}, true
	}
	return preVote(data, at)
}

// preVote converts a raft.RequestPreVoteRequest. It uses reflection, because the type is new in hashicorp/raft 1.7.
func preVote(data any, at time.Time) (event, bool) {
	request := reflect.ValueOf(data)
	if request.Kind() != reflect.Struct || request.Type().Name() != "RequestPreVoteRequest" {
		return event{}, false
	}
	term, id := request.FieldByName("Term"), request.FieldByName("ID")
	if !term.CanUint() || id.Kind() != reflect.Slice {
		return event{}, false
	}
	return event{at: at, kind: "request_pre_vote", term: term.Uint(), candidate: string(id.Bytes())}, true
}
