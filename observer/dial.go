package observer

import (
	"context"
	"fmt"
	"math/rand"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// DefaultSocket is the default address of the sidecar.
	DefaultSocket = "unix:/run/raft-exporter/observer.sock"

	dialTimeout = time.Second
	// maxUnixPath is the maximum length of a Unix socket path on Linux.
	maxUnixPath = 107
)

// conn has the methods of net.Conn that the stream uses.
type conn interface {
	Read([]byte) (int, error)
	Write([]byte) (int, error)
	SetWriteDeadline(time.Time) error
	Close() error
}

// dialer validates Config.Socket and returns a function that connects to it.
func dialer(socket string) (func(context.Context) (conn, error), error) {
	if socket == "" {
		return func(ctx context.Context) (conn, error) { return dialDefault(ctx, DefaultSocket, userFolder()) }, nil
	}
	network, address, _ := strings.Cut(socket, ":")
	switch network {
	case "unix":
		if address == "" || len(address) > maxUnixPath {
			return nil, fmt.Errorf("observer: Config.Socket %q: expected a path of 1 to %d bytes after unix:", socket, maxUnixPath)
		}
	case "tcp":
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, fmt.Errorf("observer: Config.Socket %q: expected tcp:host:port: %w", socket, err)
		}
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return nil, fmt.Errorf("observer: Config.Socket %q: expected a port from 1 to 65535", socket)
		}
		if ip, err := netip.ParseAddr(host); host != "localhost" && (err != nil || !ip.IsLoopback()) {
			return nil, fmt.Errorf("observer: Config.Socket %q: expected a loopback address, because the stream is not encrypted", socket)
		}
	default:
		return nil, fmt.Errorf("observer: Config.Socket %q: expected unix:/path or tcp:host:port", socket)
	}
	d := net.Dialer{Timeout: dialTimeout, Control: onlyLocal}
	return func(ctx context.Context) (conn, error) { return d.DialContext(ctx, network, address) }, nil
}

// userFolder has the socket of a sidecar that this user runs without root. It does not depend on the
// environment, which can differ between the service and the sidecar.
func userFolder() string { return fmt.Sprintf("/tmp/raft-exporter-%d", os.Geteuid()) }

// dialDefault connects to socket, or else to the socket in folder, unless another user can have put it there.
func dialDefault(ctx context.Context, socket, folder string) (conn, error) {
	d := net.Dialer{Timeout: dialTimeout}
	c, err := d.DialContext(ctx, "unix", strings.TrimPrefix(socket, "unix:"))
	if err == nil {
		return c, nil
	}
	info, missing := os.Lstat(folder)
	if missing != nil {
		return nil, err
	}
	if !info.IsDir() || !isOwn(info) || info.Mode().Perm()&0o022 != 0 {
		return nil, fmt.Errorf("%w; %s: expected a directory that only this user can write", err, folder)
	}
	c, userErr := d.DialContext(ctx, "unix", filepath.Join(folder, "observer.sock"))
	if userErr != nil {
		return nil, fmt.Errorf("%w; %w", err, userErr)
	}
	return c, nil
}

// onlyLocal rejects connections if localhost does not resolve to a loopback address.
func onlyLocal(network, address string, _ syscall.RawConn) error {
	if network == "unix" {
		return nil
	}
	if a, err := netip.ParseAddrPort(address); err != nil || !a.Addr().IsLoopback() {
		return fmt.Errorf("%s is not a loopback address", address)
	}
	return nil
}

// backoff is an exponential backoff with jitter.
type backoff struct {
	first, last time.Duration
	next        time.Duration
}

// wait waits for the next delay. It returns false if ctx ends.
func (b *backoff) wait(ctx context.Context) bool {
	b.next = min(max(2*b.next, b.first), b.last)
	// Half of the delay is fixed, the other half is random.
	timer := time.NewTimer(b.next/2 + time.Duration(rand.Int63n(int64(b.next/2)+1)))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

func (b *backoff) reset() { b.next = 0 }
