// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"
	"golang.org/x/time/rate"

	"github.com/quorate/quorate/internal/atomicfile"
)

// Limits on connections that have not authenticated yet. When a limit is reached, the
// oldest connection is closed, so that idle connections cannot lock out a cluster node.
const (
	maxUnauthenticated = 256
	maxPerAddress      = 16
)

// DoorConfig configures the remote node's side of the connection.
type DoorConfig struct {
	Files Files
	// HoldFile is the file that records which cluster node controls this remote node. The file must survive a restart
	// of the daemon, but not a reboot.
	HoldFile string
	// The Take function is called for each stream that the connected cluster node opens.
	Take func(Service, net.Conn)
	// The Released function is called when a cluster node sends a [Release] request to give up control of this
	// remote node. It is called just before the reply to that request is sent.
	Released func()
	// The Busy function reports whether any resource may be active. It may be nil.
	Busy func() bool
	Log  *slog.Logger
}

// A Door is the server on a remote node that accepts connections from cluster nodes. It
// is safe for concurrent use.
type Door struct {
	cfg      DoorConfig
	logLimit rate.Sometimes
	// The field named published is a copy of the server's state, which the State method can read without locking mu.
	// Locking mu in State could cause a deadlock, because the Released callback runs with mu held and might wait for a
	// goroutine that is calling State.
	published atomic.Pointer[state]

	mu              sync.Mutex
	hold            Hold       // guarded by mu
	claimedAt       time.Time  // when the controlling node began to send its claim, if known; guarded by mu
	grantedOn       uint64     // sequence number of the connection that last claimed or attached; guarded by mu
	accepted        uint64     // how many connections have been accepted; guarded by mu
	session         *Session   // guarded by mu
	closing         bool       // guarded by mu
	expectsClaim    bool       // see [Door.ExpectsClaim]; guarded by mu
	unauthenticated []net.Conn // guarded by mu; oldest first
}

type state struct {
	hold    Hold
	session *Session
	changed chan struct{}
}

// NewDoor returns the server for a remote node. It reads HoldFile to learn which cluster node controlled the remote
// node before the daemon restarted.
func NewDoor(cfg DoorConfig) *Door {
	if _, err := cfg.Files.serverConfig(); err != nil {
		cfg.Log.Warn("no cluster node can connect until this node has a usable key", "error", err)
	}
	d := &Door{cfg: cfg, hold: ReadHold(cfg.HoldFile), logLimit: rate.Sometimes{First: 10, Interval: 10 * time.Second}}
	d.published.Store(&state{hold: d.hold, changed: make(chan struct{})})
	return d
}

// ReadHold reads the file that records which cluster node controls this remote node. It returns the zero Hold if the
// file does not exist.
func ReadHold(file string) Hold {
	text, _ := os.ReadFile(file)
	node, host, _ := strings.Cut(string(text), "\n")
	return Hold{Node: node, Host: host}
}

// WriteHold records in a file which cluster node controls this remote node. If h is the zero Hold, it removes the file.
func WriteHold(file string, h Hold) error {
	if h == (Hold{}) {
		return os.RemoveAll(file)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o750); err != nil {
		return err
	}
	return atomicfile.WriteFile(file, []byte(h.Node+"\n"+h.Host), 0o644)
}

// State returns the cluster node that controls this remote node, and the session with that cluster node, if any. It
// also returns a channel that is closed when the controlling node or the session changes.
func (d *Door) State() (Hold, *Session, <-chan struct{}) {
	s := d.published.Load()
	return s.hold, s.session, s.changed
}

// ExpectsClaim reports whether the daemon should wait for another [Claim] request before it exits. That is the case if
// two conditions hold. First, the last [Release] request was sent because the connection is restarting or moving.
// Second, that request has left resources running.
func (d *Door) ExpectsClaim() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.expectsClaim
}

// Closing records that the daemon is shutting down. Once the cluster has released this remote node, the server refuses
// all further [Claim] requests, and the daemon exits. Neither happens while [Door.ExpectsClaim] is true.
func (d *Door) Closing() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closing = true
}

// Serve accepts connections on lis until ctx is done.
func (d *Door) Serve(ctx context.Context, lis net.Listener) {
	var wg sync.WaitGroup
	defer wg.Wait()
	defer context.AfterFunc(ctx, func() { lis.Close() })()
	for {
		conn, err := lis.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			d.logLimit.Do(func() { d.cfg.Log.Warn("cannot accept a connection", "error", err) })
			<-time.After(retryPause)
			continue
		}
		number := d.admit(conn)
		wg.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() {
				d.mu.Lock() // wait until the reply to the final release has been sent
				defer d.mu.Unlock()
				conn.Close()
			})()
			if err := d.handle(conn, number); err != nil {
				d.logLimit.Do(func() {
					d.cfg.Log.Warn("refused an incoming connection",
						"from", conn.RemoteAddr().String(), "error", err)
				})
			}
		})
	}
}

// admit registers a new connection, and returns its sequence number.
func (d *Door) admit(conn net.Conn) uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	from := hostOf(conn)
	sameHost := slices.DeleteFunc(slices.Clone(d.unauthenticated), func(c net.Conn) bool { return hostOf(c) != from })
	if len(sameHost) >= maxPerAddress {
		d.dropLocked(sameHost[0]).Close()
	} else if len(d.unauthenticated) >= maxUnauthenticated {
		d.dropLocked(d.unauthenticated[0]).Close()
	}
	d.unauthenticated = append(d.unauthenticated, conn)
	d.accepted++
	return d.accepted
}

func (d *Door) dropLocked(conn net.Conn) net.Conn {
	d.unauthenticated = slices.DeleteFunc(d.unauthenticated, func(c net.Conn) bool { return c == conn })
	return conn
}

func hostOf(c net.Conn) string {
	host, _, _ := net.SplitHostPort(c.RemoteAddr().String())
	return host
}

// handle answers one request. For an attach request, it also serves the session until the
// session ends.
func (d *Door) handle(raw net.Conn, number uint64) error {
	conn := tls.Server(raw, &tls.Config{
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return d.cfg.Files.serverConfig() },
	})
	var req request
	err := conn.SetDeadline(time.Now().Add(handshakeTimeout))
	if err == nil {
		err = receive(conn, &req)
	}
	var s *Session
	d.mu.Lock()
	d.dropLocked(raw)
	if err == nil {
		s, err = d.answerLocked(conn, number, req)
	}
	d.mu.Unlock()
	if s == nil {
		return err
	}
	s.Serve(d.cfg.Take)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.session == s {
		d.cfg.Log.Info("lost the connection to the cluster node; resources keep running", "host", d.hold.Host)
		d.setSessionLocked(nil)
	}
	return nil
}

func (d *Door) answerLocked(conn net.Conn, number uint64, req request) (*Session, error) {
	a, began := answer{Hold: d.hold}, req.began()
	var err error
	switch {
	case req.Hold.Node == "" || req.Hold.Host == "" || strings.Contains(req.Hold.Node, "\n"):
		err = errors.New("the request has no valid node name")
	case req.Verb != Check && number < d.grantedOn:
		// This request is stale, because a newer request has already been granted. TCP can
		// deliver a request after its sender has given up, and a stale Release request must
		// not end a new session. Close the connection without a reply. If the sender is still
		// waiting, it will retry.
		return nil, nil
	case req.Verb == Claim && d.closing && d.hold == Hold{} && !d.expectsClaim:
		return nil, nil // behave as if the daemon had already exited
	case req.Verb == Claim && d.hold != Hold{} && !began.IsZero() && began.Before(d.claimedAt):
		// Refuse this claim, because it is older than the claim of the cluster node that now
		// controls this remote node. The sender might have been cut off from the cluster while
		// its claim was delayed.
	case req.Verb == Claim && (d.session == nil || d.hold.Node == req.Hold.Node):
		if err = d.setHoldLocked(req.Hold); err == nil {
			d.claimedAt, d.grantedOn = began, number
		}
		a.Hold = d.hold
	case !d.hold.is(req.Hold), req.Verb == Check:
	case req.Verb == Release:
		if err = d.setHoldLocked(Hold{}); err == nil {
			d.expectsClaim = req.Reconnects && d.cfg.Busy != nil && d.cfg.Busy()
			d.cfg.Released()
		}
	case req.Verb == attach:
		if err := send(conn, a); err != nil {
			return nil, err
		}
		s, err := newSession(conn, yamux.Server)
		d.grantedOn = number
		d.setSessionLocked(s)
		return s, err
	default:
		err = fmt.Errorf("this release does not support the request %.40q", req.Verb)
	}
	if err != nil {
		a.Fault = err.Error()
	}
	return nil, errors.Join(err, send(conn, a))
}

func (d *Door) setHoldLocked(h Hold) error {
	if d.hold.is(h) {
		return nil
	}
	if err := WriteHold(d.cfg.HoldFile, h); err != nil {
		// Refusing the claim would get this node fenced. It is enough that a restarted daemon does not find the old holder.
		if WriteHold(d.cfg.HoldFile, Hold{}) != nil {
			return err
		}
		d.cfg.Log.Warn("cannot record which cluster node controls this remote node; a restart of this daemon will look like a reboot",
			"file", d.cfg.HoldFile, "error", err)
	}
	d.cfg.Log.Info("the cluster node that controls this remote node has changed",
		"node", cmp.Or(h.Node, d.hold.Node), "from", d.hold.Host, "to", h.Host)
	d.hold = h
	d.setSessionLocked(nil)
	return nil
}

func (d *Door) setSessionLocked(s *Session) {
	if d.session != nil {
		d.session.Close()
	}
	d.session = s
	close(d.published.Swap(&state{d.hold, s, make(chan struct{})}).changed)
}
