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

// Bounds of connections that have not proven anything yet. The oldest make room, so that
// silent ones lock nobody out.
const (
	maxStrangers  = 256
	maxPerAddress = 16
)

// DoorConfig is what the remote machine's side works with.
type DoorConfig struct {
	Files Files
	// HoldFile keeps the holder over a restart of the daemon. It must not outlast a boot.
	HoldFile string
	// Take is given the streams that the holder opens.
	Take func(Service, net.Conn)
	// Released is called before a release is answered.
	Released func()
	Log      *slog.Logger
}

// A Door lets the nodes of a cluster in at a remote machine. It is safe for concurrent
// use.
type Door struct {
	cfg      DoorConfig
	complain rate.Sometimes
	// shown is read without mu: what Released waits for may ask for it.
	shown atomic.Pointer[state]

	mu        sync.Mutex
	hold      Hold       // guarded by mu
	session   *Session   // guarded by mu
	closing   bool       // guarded by mu
	strangers []net.Conn // guarded by mu; the oldest first
}

type state struct {
	hold    Hold
	session *Session
	changed chan struct{}
}

// NewDoor returns the door of a machine, held by whoever held it when the daemon died.
func NewDoor(cfg DoorConfig) *Door {
	if _, err := cfg.Files.server(); err != nil {
		cfg.Log.Warn("no cluster node can connect yet", "error", err)
	}
	d := &Door{cfg: cfg, hold: ReadHold(cfg.HoldFile), complain: rate.Sometimes{First: 10, Interval: 10 * time.Second}}
	d.shown.Store(&state{hold: d.hold, changed: make(chan struct{})})
	return d
}

// ReadHold returns what a hold file says, nobody where there is none.
func ReadHold(file string) Hold {
	text, _ := os.ReadFile(file)
	node, host, _ := strings.Cut(string(text), "\n")
	return Hold{Node: node, Host: host}
}

// WriteHold stores a hold; for nobody it removes the file.
func WriteHold(file string, h Hold) error {
	if h == (Hold{}) {
		return os.RemoveAll(file)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o750); err != nil {
		return err
	}
	return atomicfile.WriteFile(file, []byte(h.Node+"\n"+h.Host), 0o644)
}

// State returns the holder and its session, if any, and a channel that is closed when
// either changes.
func (d *Door) State() (Hold, *Session, <-chan struct{}) {
	s := d.shown.Load()
	return s.hold, s.session, s.changed
}

// Closing says that the daemon ends once it is released: nobody can claim it after that.
func (d *Door) Closing() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closing = true
}

// Serve answers on lis until ctx ends.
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
			d.complain.Do(func() { d.cfg.Log.Warn("connection not accepted", "error", err) })
			<-time.After(retryPause)
			continue
		}
		d.admit(conn)
		wg.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() {
				d.mu.Lock() // the answer to the last release goes out first
				defer d.mu.Unlock()
				conn.Close()
			})()
			if err := d.talk(conn); err != nil {
				d.complain.Do(func() { d.cfg.Log.Warn("connection refused", "from", conn.RemoteAddr().String(), "error", err) })
			}
		})
	}
}

func (d *Door) admit(conn net.Conn) {
	d.mu.Lock()
	defer d.mu.Unlock()
	from := hostOf(conn)
	crowd := slices.DeleteFunc(slices.Clone(d.strangers), func(c net.Conn) bool { return hostOf(c) != from })
	if len(crowd) >= maxPerAddress {
		d.dropLocked(crowd[0]).Close()
	} else if len(d.strangers) >= maxStrangers {
		d.dropLocked(d.strangers[0]).Close()
	}
	d.strangers = append(d.strangers, conn)
}

func (d *Door) dropLocked(conn net.Conn) net.Conn {
	d.strangers = slices.DeleteFunc(d.strangers, func(c net.Conn) bool { return c == conn })
	return conn
}

func hostOf(c net.Conn) string {
	host, _, _ := net.SplitHostPort(c.RemoteAddr().String())
	return host
}

// talk answers one request, and serves the session where it was for one.
func (d *Door) talk(raw net.Conn) error {
	conn := tls.Server(raw, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return d.cfg.Files.server() }})
	var req request
	err := conn.SetDeadline(time.Now().Add(greetLimit))
	if err == nil {
		err = receive(conn, &req)
	}
	var s *Session
	d.mu.Lock()
	if d.dropLocked(raw); err == nil {
		s, err = d.answerLocked(conn, req)
	}
	d.mu.Unlock()
	if s == nil {
		return err
	}
	s.Serve(d.cfg.Take)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.session == s {
		d.cfg.Log.Info("the cluster node is gone; resources run on", "host", d.hold.Host)
		d.setSessionLocked(nil)
	}
	return nil
}

func (d *Door) answerLocked(conn net.Conn, req request) (*Session, error) {
	a := answer{Hold: d.hold}
	var err error
	switch {
	case req.Hold.Node == "" || req.Hold.Host == "" || strings.Contains(req.Hold.Node, "\n"):
		err = errors.New("the request names no node")
	case req.Verb == Claim && d.closing && d.hold == Hold{}:
		return nil, nil // as if the daemon were gone already
	case req.Verb == Claim && (d.session == nil || d.hold.Node == req.Hold.Node):
		err = d.setHoldLocked(req.Hold)
		a.Hold = d.hold
	case !d.hold.is(req.Hold), req.Verb == Check:
	case req.Verb == Release:
		if err = d.setHoldLocked(Hold{}); err == nil {
			d.cfg.Released()
		}
	case req.Verb == attach:
		if err := send(conn, a); err != nil {
			return nil, err
		}
		s, err := newSession(conn, yamux.Server)
		d.setSessionLocked(s)
		return s, err
	default:
		err = fmt.Errorf("this release does not know the request %.40q", req.Verb)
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
		return err
	}
	d.cfg.Log.Info("holder changed", "node", cmp.Or(h.Node, d.hold.Node), "from", d.hold.Host, "to", h.Host)
	d.hold = h
	d.setSessionLocked(nil)
	return nil
}

func (d *Door) setSessionLocked(s *Session) {
	if d.session != nil {
		d.session.Close()
	}
	d.session = s
	close(d.shown.Swap(&state{d.hold, s, make(chan struct{})}).changed)
}
