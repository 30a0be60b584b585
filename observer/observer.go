// Package observer sends the status and observations of a hashicorp/raft node to its
// raft-exporter sidecar, and returns the sidecar's view of the members. It never blocks Raft,
// uses bounded memory while the sidecar is down, and reconnects automatically.
//
// A service needs three steps, which the example of [Start] shows:
//
//  1. Give [Sink] to go-metrics, once in the process. hashicorp/raft reports its heartbeats and its
//     main loop only there. Without the sink, the sidecar may not detect a hung disk.
//  2. Call [Start] for each Raft node, and keep the [Observer].
//  3. Call [Observer.Stop] where the service shuts Raft down.
//
// [WrapFSM] also shows a blocked state machine. [Observer.Members] returns who is online.
package observer

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// settings are the limits of an Observer. Tests use smaller ones.
type settings struct {
	// channel is the buffer size of the channel from raft. When it is full, raft drops and counts observations.
	channel int
	// queue is the number of events that wait for the sidecar: some minutes at ten failed heartbeats a second.
	queue int
	// maxTick is the longest time between two "stats" messages.
	maxTick time.Duration
	// writeTimeout is the timeout of a write to the sidecar.
	writeTimeout time.Duration
	// configurationRepeat is the interval at which an unchanged configuration is sent again.
	configurationRepeat time.Duration
	// viewValid is the time after which a view is stale. The sidecar sends one each second.
	viewValid time.Duration
	backoff   backoff
}

func defaults() settings {
	return settings{
		channel:             1024,
		queue:               4096,
		maxTick:             time.Second,
		writeTimeout:        time.Second,
		configurationRepeat: 10 * time.Second,
		viewValid:           3 * time.Second,
		backoff:             backoff{first: 50 * time.Millisecond, last: 500 * time.Millisecond},
	}
}

// Config configures an Observer.
type Config struct {
	// NodeID is the server id of this node, as in raft.Config.LocalID. Required.
	NodeID string
	// Address is the Raft address of this node, as in the Raft configuration. Required.
	Address string
	// Socket is the address of the sidecar: "unix:/path" or "tcp:127.0.0.1:19640". Only
	// loopback addresses are allowed, because the stream is not encrypted. The default is
	// DefaultSocket, or else the socket of a sidecar that the same user runs without root.
	Socket string
	// ConfigurationIndex returns the log index of the last committed configuration. It must
	// not block. Optional. hashicorp/raft up to 1.7.3 does not report this index, but passes
	// it to an FSM that implements raft.ConfigurationStore.
	ConfigurationIndex func() uint64
	// Logger logs when the connection to the sidecar is established or lost. Optional.
	Logger *slog.Logger
	// FSM is the result of WrapFSM that was given to raft.NewRaft. Optional. Without it, the
	// wrapper has no effect.
	FSM raft.FSM
}

// Observer sends the observations of one Raft node to its sidecar.
type Observer struct {
	settings
	raft       *raft.Raft
	config     Config
	dial       func(context.Context) (conn, error)
	log        *slog.Logger
	registered *raft.Observer
	tally      *tally
	fsm        *fsmCalls
	views      *views
	events     *queue
	pairing    pairing
	// logInMemory is whether the node's log ends with its process.
	logInMemory bool
	// droppedSent is the number of dropped events that was reported to the sidecar. Only the writer uses it.
	droppedSent uint64

	stop    context.CancelFunc
	once    sync.Once
	running sync.WaitGroup
}

// Start registers a non-blocking observer with r and starts to send. It does not wait for
// the sidecar, and does not fail if the sidecar is down.
//
// Also give [Sink] to go-metrics. Otherwise, the sidecar gets no heartbeats and no sign of the
// main loop, and may not detect a hung disk.
//
// hashicorp/raft does not reveal its id or its FSM, so Start can't check that c has the same ones.
func Start(r *raft.Raft, c Config) (*Observer, error) {
	o, err := newObserver(r, c, defaults())
	if err != nil {
		return nil, err
	}
	o.start()
	return o, nil
}

func newObserver(r *raft.Raft, c Config, s settings) (*Observer, error) {
	if r == nil {
		return nil, errors.New("observer: the raft instance is nil")
	}
	if c.NodeID == "" {
		return nil, errors.New("observer: Config.NodeID is empty: expected the server id of this node")
	}
	if c.Address == "" {
		return nil, errors.New("observer: Config.Address is empty: expected the Raft address of this node")
	}
	dial, err := dialer(c.Socket)
	if err != nil {
		return nil, err
	}
	fsm, err := callsOf(c.FSM)
	if err != nil {
		return nil, err
	}
	o := &Observer{
		settings: s, raft: r, config: c, dial: dial, log: c.Logger, events: newQueue(s.queue),
		fsm: fsm, views: newViews(r), logInMemory: logInMemory(r),
	}
	if o.log == nil {
		o.log = slog.New(slog.NewTextHandler(io.Discard, nil))
	}
	return o, nil
}

func (o *Observer) start() {
	observations := make(chan raft.Observation, o.channel)
	o.registered = raft.NewObserver(observations, false, nil)
	o.raft.RegisterObserver(o.registered)
	o.tally = Sink().attach(func() bool { return o.raft.State() == raft.Leader })

	ctx, stop := context.WithCancel(context.Background())
	o.stop = stop
	o.running.Add(2)
	go func() {
		defer o.running.Done()
		o.pump(ctx, observations)
	}()
	go func() {
		defer o.running.Done()
		o.run(ctx)
	}()
}

// Stop stops the observer and waits until its goroutines have ended. Queued events are not
// sent, and the channels of Watch are closed. It can be called more than once, and before or after
// raft.Shutdown. On a nil Observer, it does nothing.
//
// Do not stop the observer of a node that keeps running: the sidecar may report that node as down.
func (o *Observer) Stop() {
	if o == nil {
		return
	}
	o.once.Do(func() {
		o.stop()
		o.running.Wait()
		o.raft.DeregisterObserver(o.registered)
		Sink().detach(o.tally)
		o.views.close()
	})
}

// pump moves observations from raft's channel to the queue, with their time. It also
// notices when the view becomes stale. It never blocks.
func (o *Observer) pump(ctx context.Context, observations <-chan raft.Observation) {
	check := time.NewTicker(o.viewValid / 6)
	defer check.Stop()
	for {
		select {
		case now := <-check.C:
			o.views.expireBefore(now.Add(-o.viewValid))
		case observation := <-observations:
			if e, ok := newEvent(observation.Data, time.Now()); ok {
				o.events.put(e)
			}
		case <-ctx.Done():
			return
		}
	}
}

// dropped returns the number of observations lost so far, in raft's channel or in the queue.
func (o *Observer) dropped() uint64 {
	return o.registered.GetNumDropped() + o.events.dropped()
}
