//go:build go1.24

package observer

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	armon "github.com/armon/go-metrics"
	hashicorp "github.com/hashicorp/go-metrics"
	"github.com/hashicorp/raft"
)

// deadline is the timeout of eventually and await.
const deadline = 30 * time.Second

const (
	// quick is the HeartbeatTimeout of a single node, which can't lose its lease. It is also the tick of each observer.
	quick = 100 * time.Millisecond
	// patient is the HeartbeatTimeout in a cluster, and the leader's lease. A busy machine pauses a process for less.
	patient = 5 * time.Second
)

// TestMain adds the sink to each go-metrics. The version of raft and the build tags select the one that raft reports to.
func TestMain(m *testing.M) {
	if _, err := armon.NewGlobal(&armon.Config{ServiceName: "service", TimerGranularity: time.Millisecond, FilterDefault: true},
		SinkFor[armon.Label]()); err != nil {
		panic(err)
	}
	if _, err := hashicorp.NewGlobal(&hashicorp.Config{ServiceName: "service", TimerGranularity: time.Millisecond, FilterDefault: true},
		SinkFor[hashicorp.Label]()); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// eventually polls until a condition holds.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(deadline); !ok(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not within %s: %s", deadline, what)
		}
	}
}

// testFSM counts applied entries and stores the configuration index.
type testFSM struct {
	gate
	mu      sync.Mutex
	applied int
	index   uint64
}

func (f *testFSM) Apply(*raft.Log) any {
	f.pass()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.applied++
	return nil
}

func (f *testFSM) StoreConfiguration(index uint64, _ raft.Configuration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.index = index
}

func (f *testFSM) configurationIndex() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.index
}

func (f *testFSM) Snapshot() (raft.FSMSnapshot, error) { return nil, fmt.Errorf("not in this test") }
func (f *testFSM) Restore(source io.ReadCloser) error  { f.pass(); return source.Close() }

// gate blocks the calls of pass while it is held.
type gate struct{ lock sync.RWMutex }

func (g *gate) pass() {
	g.lock.RLock()
	defer g.lock.RUnlock()
}

// hold closes the gate, and returns a function that opens it.
func (g *gate) hold() func() {
	g.lock.Lock()
	return sync.OnceFunc(g.lock.Unlock)
}

type testStore struct {
	*raft.InmemStore
	gate
}

func (s *testStore) StoreLogs(entries []*raft.Log) error {
	s.pass()
	return s.InmemStore.StoreLogs(entries)
}

type testNode struct {
	id        string
	raft      *raft.Raft
	fsm       *testFSM
	wrapped   raft.FSM
	store     *testStore
	transport *raft.InmemTransport
}

func newTestNode(t *testing.T, id string, timeout, lease time.Duration) *testNode {
	t.Helper()
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(id)
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, lease
	config.LogOutput = io.Discard
	_, transport := raft.NewInmemTransportWithTimeout(raft.ServerAddress("addr-"+id), deadline)
	n := &testNode{id: id, fsm: &testFSM{}, transport: transport}
	n.store, n.wrapped = &testStore{InmemStore: raft.NewInmemStore()}, WrapFSM(n.fsm)
	var err error
	n.raft, err = raft.NewRaft(config, n.wrapped, n.store, n.store, raft.NewInmemSnapshotStore(), transport)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		n.raft.Shutdown().Error()
		// Otherwise, the other nodes wait for the timeout of their requests when they stop.
		go func() {
			for rpc := range transport.Consumer() {
				rpc.Respond(new(raft.AppendEntriesResponse), raft.ErrRaftShutdown) // a pipeline needs this type even with an error
			}
		}()
	})
	return n
}

// newCluster starts n1..nN and returns them. n1 leads until the test starts an election.
func newCluster(t *testing.T, size int) []*testNode {
	t.Helper()
	var nodes []*testNode
	var servers []raft.Server
	for i := range size {
		timeout, lease := patient, patient
		if size == 1 {
			timeout, lease = quick, quick/2
		} else if i > 0 {
			lease = quick // raft accepts no timeout below the lease, and a test may shorten that of a follower
		}
		n := newTestNode(t, fmt.Sprintf("n%d", i+1), timeout, lease)
		nodes = append(nodes, n)
		servers = append(servers, raft.Server{ID: raft.ServerID(n.id), Address: n.transport.LocalAddr()})
	}
	connect(nodes...)
	if err := nodes[0].raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error(); err != nil {
		t.Fatal(err)
	}
	if size > 1 {
		// n1 starts an election at once, as in a transfer of the leadership.
		request := raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
		err := nodes[1].transport.TimeoutNow(servers[0].ID, servers[0].Address, &request, new(raft.TimeoutNowResponse))
		if err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "every node knows the leader", func() bool {
		for _, n := range nodes {
			if _, leader := n.raft.LeaderWithID(); leader != servers[0].ID {
				return false
			}
		}
		return nodes[0].raft.State() == raft.Leader
	})
	// A heartbeat can name the leader before the first entry arrives.
	for _, n := range nodes {
		eventually(t, "every node knows the members", func() bool {
			return len(n.raft.GetConfiguration().Configuration().Servers) == size
		})
	}
	return nodes
}

func connect(nodes ...*testNode) {
	for _, a := range nodes {
		for _, b := range nodes {
			if a != b {
				a.transport.Connect(b.transport.LocalAddr(), b.transport)
			}
		}
	}
}

func (n *testNode) config(socket string) Config {
	return Config{NodeID: n.id, Address: string(n.transport.LocalAddr()), Socket: socket, FSM: n.wrapped}
}

func (n *testNode) apply(t *testing.T) {
	t.Helper()
	if err := n.raft.Apply([]byte("x"), deadline).Error(); err != nil {
		t.Fatal(err)
	}
}

// observe starts an Observer and stops it at the end of the test.
func observe(t *testing.T, r *raft.Raft, c Config, change func(*Observer)) *Observer {
	t.Helper()
	s := defaults()
	s.maxTick, s.writeTimeout = quick, deadline
	s.backoff = backoff{first: 2 * time.Millisecond, last: 20 * time.Millisecond}
	o, err := newObserver(r, c, s)
	if err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(o)
	}
	o.start()
	t.Cleanup(o.Stop)
	return o
}

type line map[string]any

func (l line) is(messageType string) bool { return l["type"] == messageType }
func (l line) kind(kind string) bool      { return l.is("observation") && l["kind"] == kind }

// sidecar listens like a real sidecar, and keeps all lines.
type sidecar struct {
	socket   string
	listener net.Listener

	mu          sync.Mutex
	lines       []line
	raw         []string
	conns       []net.Conn
	connections int
	arrived     chan struct{}
}

func socketPath(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "observer")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return filepath.Join(dir, "s")
}

func newSidecar(t *testing.T) *sidecar {
	t.Helper()
	return listen(t, "unix", socketPath(t), true)
}

func listen(t *testing.T, network, address string, read bool) *sidecar {
	t.Helper()
	listener, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	s := &sidecar{
		socket: network + ":" + listener.Addr().String(), listener: listener,
		arrived: make(chan struct{}, 1),
	}
	go func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			s.mu.Lock()
			s.conns = append(s.conns, c)
			s.connections++
			s.mu.Unlock()
			if read {
				go s.read(c)
			}
		}
	}()
	t.Cleanup(s.close)
	return s
}

func (s *sidecar) read(c net.Conn) {
	scanner := bufio.NewScanner(c)
	scanner.Buffer(nil, maxLine)
	for scanner.Scan() {
		var l line
		if err := json.Unmarshal(scanner.Bytes(), &l); err != nil {
			l = line{"type": "malformed", "text": scanner.Text()}
		}
		s.mu.Lock()
		s.lines = append(s.lines, l)
		s.raw = append(s.raw, scanner.Text())
		s.mu.Unlock()
		select {
		case s.arrived <- struct{}{}:
		default:
		}
	}
}

// send writes a line to the latest connection.
func (s *sidecar) send(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fmt.Fprintln(s.conns[len(s.conns)-1], text)
}

// hangUp closes the connections, but keeps listening.
func (s *sidecar) hangUp() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.conns {
		c.Close()
	}
	s.conns = nil
}

func (s *sidecar) close() {
	s.listener.Close()
	s.hangUp()
}

func (s *sidecar) connected() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.connections
}

// await returns the first matching line, and waits for it if necessary.
func (s *sidecar) await(t *testing.T, what string, fits func(line) bool) line {
	t.Helper()
	timeout := time.After(deadline)
	for seen := 0; ; {
		s.mu.Lock()
		lines := s.lines[seen:]
		s.mu.Unlock()
		for _, l := range lines {
			seen++
			if fits(l) {
				return l
			}
		}
		select {
		case <-s.arrived:
		case <-timeout:
			t.Fatalf("not within %s: %s; the sidecar has %v", deadline, what, s.all())
		}
	}
}

// forget deletes the received lines, so that await only returns later ones.
func (s *sidecar) forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lines, s.raw = nil, nil
}

func (s *sidecar) all() []line {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]line(nil), s.lines...)
}

// ids returns the servers of a configuration as id/suffrage.
func ids(l line) string {
	var out []string
	servers, _ := l["servers"].([]any)
	for _, s := range servers {
		server := s.(map[string]any)
		out = append(out, fmt.Sprintf("%s/%s", server["id"], server["suffrage"]))
	}
	return strings.Join(out, " ")
}

// ourGoroutines returns the goroutines that run code of this package.
func ourGoroutines() []string {
	buffer := make([]byte, 1<<22)
	buffer = buffer[:runtime.Stack(buffer, true)]
	var ours []string
	for _, stack := range strings.Split(string(buffer), "\n\n") {
		if strings.Contains(stack, "observer.(*Observer).") || strings.Contains(stack, "observer.(*stream).") {
			ours = append(ours, stack)
		}
	}
	return ours
}

func expectNoGoroutines(t *testing.T) {
	t.Helper()
	// A goroutine is listed for a short time after its last statement.
	eventually(t, "no goroutine of an observer is left", func() bool { return len(ourGoroutines()) == 0 })
}
