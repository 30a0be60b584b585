package observer

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// eventBurst is the number of observations that are sent before a due tick is handled.
	eventBurst = 256
	// heartbeatsPerLine keeps lines shorter than maxLine.
	heartbeatsPerLine = 128
	// maxViewLine is enough for the largest configuration that the sidecar accepts.
	maxViewLine = 4 * maxLine
	// lastWords is how long the observer still reads after a write has failed.
	lastWords = 20 * time.Millisecond
)

// refusal is the reason for which the sidecar does not accept this node.
type refusal string

func (r refusal) Error() string { return string(r) }

// run connects to the sidecar, and reconnects until ctx ends.
func (o *Observer) run(ctx context.Context) {
	var reported bool
	var refused refusal
	for {
		c, err := o.dial(ctx)
		if err == nil {
			began := time.Now()
			// After a refusal, the first view shows that the sidecar has accepted the connection.
			connected := sync.OnceFunc(func() {
				o.log.Info("observer connected to the sidecar")
				reported, refused = false, ""
			})
			if refused == "" {
				connected()
			}
			err = o.serve(ctx, c, connected)
			// Keep the backoff if the sidecar closes connections immediately.
			if time.Since(began) > o.backoff.last {
				o.backoff.reset()
			}
		}
		if ctx.Err() != nil {
			return
		}
		if !errors.As(err, &refused) && !reported {
			o.log.Warn("observer can't reach the sidecar, retrying", "error", err)
		} else if !reported {
			o.log.Error("observer was refused by the sidecar, retrying", "reason", err)
		}
		reported = true
		if !o.backoff.wait(ctx) {
			return
		}
	}
}

// serve uses one connection until it fails or ctx ends, then closes it. It calls viewed for each view.
func (o *Observer) serve(ctx context.Context, c conn, viewed func()) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watchers sync.WaitGroup
	watchers.Add(2)
	go func() {
		defer watchers.Done()
		// Close also unblocks a pending write.
		<-ctx.Done()
		c.Close()
	}()
	go func() {
		defer watchers.Done()
		cancel(o.receive(c, viewed))
		o.views.expire()
	}()
	s := &stream{o: o, c: c}
	err := s.run(ctx)
	// A write can fail before the reason for it is read.
	select {
	case <-ctx.Done():
	case <-time.After(lastWords):
	}
	cancel(err)
	watchers.Wait()
	return context.Cause(ctx)
}

// receive reads the messages of the sidecar, and returns why they have ended. It skips those that it does not know.
func (o *Observer) receive(c conn, viewed func()) error {
	lines := bufio.NewScanner(c)
	lines.Buffer(nil, maxViewLine)
	for lines.Scan() {
		var message sidecarMessage
		if json.Unmarshal(lines.Bytes(), &message) != nil {
			continue
		}
		switch message.Type {
		case "view":
			viewed()
			o.views.set(message.view(time.Now()))
		case "refused":
			return refusal(message.Reason)
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return fmt.Errorf("the sidecar sent a line of more than %d bytes", maxViewLine)
	}
	return errors.New("the sidecar closed the connection")
}

// stream is the state of one connection.
type stream struct {
	o      *Observer
	c      conn
	buffer bytes.Buffer

	wasLeader bool
	sent      []serverEntry
	sentIndex uint64
	sentAt    time.Time
}

func (s *stream) run(ctx context.Context) error {
	if err := s.hello(); err != nil {
		return err
	}
	if err := s.configuration(); err != nil {
		return err
	}
	if err := s.stats(); err != nil {
		return err
	}
	tick := time.NewTimer(s.tick())
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.o.events.ready:
			if err := s.events(); err != nil {
				return err
			}
		case <-tick.C:
			for _, send := range []func() error{s.configuration, s.stats, s.heartbeats, s.dropped} {
				if err := send(); err != nil {
					return err
				}
			}
			tick.Reset(s.tick())
		}
	}
}

// tick returns the interval T of the protocol. The timeout can change while Raft runs.
func (s *stream) tick() time.Duration {
	return min(s.o.raft.ReloadableConfig().HeartbeatTimeout, s.o.maxTick)
}

var errTooLong = errors.New("message too long")

func (s *stream) write(message any) error {
	if err := encode(&s.buffer, message); err != nil {
		s.o.log.Error("observer skipped a message", "error", err)
		return errTooLong
	}
	if err := s.c.SetWriteDeadline(time.Now().Add(s.o.writeTimeout)); err != nil {
		return err
	}
	_, err := s.c.Write(s.buffer.Bytes())
	return err
}

// writeOptional is like write, but skips a message that is too long.
func (s *stream) writeOptional(message any) error {
	if err := s.write(message); !errors.Is(err, errTooLong) {
		return err
	}
	return nil
}

func (s *stream) hello() error {
	timeouts := s.o.raft.ReloadableConfig()
	return s.write(helloMessage{
		header:             header{Type: "hello"},
		StreamVersion:      streamVersion,
		NodeID:             s.o.config.NodeID,
		Address:            s.o.config.Address,
		HeartbeatTimeoutMS: milliseconds(timeouts.HeartbeatTimeout),
		ElectionTimeoutMS:  milliseconds(timeouts.ElectionTimeout),
		LibraryVersion:     libraryVersion(),
		Groups:             Sink().groups(),
		Views:              true,
	})
}

func (s *stream) stats() error {
	state := s.o.raft.State()
	address, id := s.o.raft.LeaderWithID()
	var timers []timerEntry
	for name, t := range Sink().takeTimers(s.o.tally) {
		timers = append(timers, timerEntry{name, t.count, t.sum})
	}
	installing := Sink().installingSnapshot(s.o.tally) || s.o.fsm.restoring.Load()
	return s.writeOptional(statsMessage{
		header:        header{Type: "stats"},
		Stats:         s.o.raft.Stats(),
		LeaderID:      string(id),
		LeaderAddress: string(address),
		// Leaders and stopped nodes do not receive snapshots.
		InstallingSnapshot: installing && state != raft.Leader && state != raft.Shutdown,
		Timers:             timers,
		Groups:             Sink().groups(),
		MainLoopAgeMS:      s.mainLoopAge(),
		ApplyingMS:         milliseconds(s.o.fsm.applying()),
		LogInMemory:        s.o.logInMemory,
	})
}

// mainLoopAge returns the milliseconds since the last sign of the main loop, or nil if the sink would not get one.
// Heartbeats cause samples even while the main loop hangs. Without any, the service may have replaced the sink.
func (s *stream) mainLoopAge() *float64 {
	at, heard := Sink().takeMainLoop(s.o.tally)
	if at.IsZero() || (!heard && len(s.sent) > 1) {
		return nil
	}
	ms := age(at, time.Now())
	return &ms
}

// servers returns the latest configuration, and its log index if raft reports it.
func (s *stream) servers() ([]serverEntry, uint64, error) {
	future := s.o.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return nil, 0, err
	}
	servers := make([]serverEntry, 0, len(future.Configuration().Servers))
	for _, server := range future.Configuration().Servers {
		servers = append(servers, serverEntry{string(server.ID), string(server.Address), server.Suffrage.String()})
	}
	return servers, future.Index(), nil
}

// configuration sends the configuration if it changed, or if configurationRepeat has passed.
func (s *stream) configuration() error {
	servers, index, err := s.servers()
	if err != nil {
		// Do not send an empty configuration: it would mean that all members left.
		return nil
	}
	if index == 0 && s.o.config.ConfigurationIndex != nil {
		index = s.o.pairing.index(servers, s.o.config.ConfigurationIndex())
	}
	now := time.Now()
	same := index == s.sentIndex && slices.Equal(servers, s.sent)
	if !s.sentAt.IsZero() && same && now.Sub(s.sentAt) < s.o.configurationRepeat {
		return nil
	}
	if err := s.writeOptional(configurationMessage{header{Type: "configuration"}, index, servers}); err != nil {
		return err
	}
	s.sent, s.sentIndex, s.sentAt = servers, index, now
	return nil
}

// heartbeats sends the heartbeats since the last tick if this node leads. The sink also counts
// those of a Raft node in the process that has no observer.
func (s *stream) heartbeats() error {
	taken := Sink().take(s.o.tally)
	isLeader := s.o.raft.State() == raft.Leader
	send := isLeader || s.wasLeader
	s.wasLeader = isLeader
	if !send {
		return nil
	}
	var entries []heartbeatEntry
	now := time.Now()
	for _, server := range s.sent {
		h, ok := taken[server.ID]
		if !ok || server.ID == s.o.config.NodeID {
			continue
		}
		entries = append(entries, heartbeatEntry{
			Peer: server.ID, Count: h.count, LastAgeMS: age(h.last, now),
			SumMS: h.sum, MaxMS: h.max, Buckets: h.buckets[:],
		})
	}
	for first := 0; first < len(entries); first += heartbeatsPerLine {
		chunk := entries[first:min(first+heartbeatsPerLine, len(entries))]
		if err := s.writeOptional(heartbeatsMessage{header{Type: "heartbeats"}, chunk}); err != nil {
			return err
		}
	}
	return nil
}

func (s *stream) dropped() error {
	total := s.o.dropped()
	if total == s.o.droppedSent {
		return nil
	}
	if err := s.write(droppedMessage{header{Type: "dropped"}, total - s.o.droppedSent}); err != nil {
		return err
	}
	s.o.droppedSent = total
	return nil
}

// events sends the queued events, oldest first. An event that fails goes back to the queue.
func (s *stream) events() error {
	changed := false
	for i := 0; i < eventBurst; i++ {
		e, ok := s.o.events.take()
		if !ok {
			break
		}
		if err := s.writeOptional(e.message(time.Now())); err != nil {
			s.o.events.putBack(e)
			return err
		}
		changed = changed || e.membership()
	}
	s.o.events.wakeIfAny()
	if changed {
		return s.configuration()
	}
	return nil
}
