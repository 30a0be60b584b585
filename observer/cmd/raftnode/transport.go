package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// raftByte begins each Raft connection on a shared port.
const raftByte = 7

// layer is a raft.StreamLayer.
type layer struct {
	net.Listener
	dial func(dialer *net.Dialer, address string) (net.Conn, error)
}

func (l layer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return l.dial(&net.Dialer{Timeout: timeout}, string(address))
}

// listenRaft opens the Raft port with the protocol of -transport.
func listenRaft(o options) (raft.StreamLayer, error) {
	port, err := net.Listen("tcp", o.raft)
	if err != nil {
		return nil, err
	}
	var opened raft.StreamLayer = layer{port, func(d *net.Dialer, address string) (net.Conn, error) { return d.Dial("tcp", address) }}
	switch {
	case port.Addr().(*net.TCPAddr).IP.IsUnspecified():
		err = errors.New("expected an address at which the other nodes reach this one")
	case o.transport == "tls":
		opened, err = withTLS(port, o.pem)
	case o.transport == "shared":
		opened = shareWithHTTP(port)
	}
	if err != nil {
		return nil, errors.Join(err, port.Close())
	}
	if o.named {
		opened = named{opened}
	}
	return opened, nil
}

// named is a layer whose addresses are names. A sidecar can't probe them.
type named struct{ raft.StreamLayer }

func nameOf(address string) string { return strings.ReplaceAll(address, ":", "/") }
func addressOf(name string) string { return strings.ReplaceAll(name, "/", ":") }

func (n named) Addr() net.Addr { return &net.UnixAddr{Name: nameOf(n.StreamLayer.Addr().String())} }

func (n named) Dial(name raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return n.StreamLayer.Dial(raft.ServerAddress(addressOf(string(name))), timeout)
}

// withTLS adds mutual TLS. All nodes have the same certificate, and trust only that one.
func withTLS(port net.Listener, file string) (raft.StreamLayer, error) {
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(pem, pem)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(certificate.Leaf)
	config := &tls.Config{
		Certificates: []tls.Certificate{certificate}, ServerName: "localhost",
		// By default, a client only sends a certificate whose issuer the server trusts.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificate, nil },
		RootCAs:              trusted, ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert,
	}
	return layer{tls.NewListener(port, config), func(d *net.Dialer, address string) (net.Conn, error) {
		return tls.DialWithDialer(d, "tcp", address, config)
	}}, nil
}

// shareWithHTTP gives Raft the connections that begin with raftByte, and net/http all others.
func shareWithHTTP(port net.Listener) raft.StreamLayer {
	closed := make(chan struct{})
	forRaft, forHTTP := branch{port, make(chan net.Conn), closed}, branch{port, make(chan net.Conn), closed}
	go http.Serve(forHTTP, http.NotFoundHandler())
	go func() {
		defer close(closed)
		for {
			c, err := port.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			} else if err == nil {
				go route(peeked{c, bufio.NewReader(c)}, forRaft, forHTTP)
			}
		}
	}()
	return layer{forRaft, func(d *net.Dialer, address string) (net.Conn, error) {
		c, err := d.Dial("tcp", address)
		if err == nil {
			_, err = c.Write([]byte{raftByte})
		}
		return c, err
	}}
}

func route(c peeked, forRaft, forHTTP branch) {
	first, err := c.reader.Peek(1)
	if err != nil {
		c.Close()
		return
	}
	target := forHTTP
	if first[0] == raftByte {
		target = forRaft
		_, _ = c.reader.Discard(1)
	}
	select {
	case target.accepted <- c:
	case <-target.closed:
		c.Close()
	}
}

// branch is a listener that gets some of the connections of a shared port.
type branch struct {
	net.Listener
	accepted chan net.Conn
	closed   <-chan struct{}
}

func (b branch) Accept() (net.Conn, error) {
	select {
	case c := <-b.accepted:
		return c, nil
	case <-b.closed:
		return nil, net.ErrClosed
	}
}

// peeked is a connection whose first bytes are in a buffer.
type peeked struct {
	net.Conn
	reader *bufio.Reader
}

func (p peeked) Read(into []byte) (int, error) { return p.reader.Read(into) }
