// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
	"github.com/quorate/quorate/messaging/qnet"
)

// Limits and timeouts.
const (
	eventQueue = 64
	writeLimit = time.Second
	pollLimit  = 5 * time.Second
)

// Config configures a Client.
type Config struct {
	Core qdevice.Config
	Addr string // host and port of the server
	// Network is tcp, tcp4 or tcp6.
	Network string
	// TLS returns the keys and certificates. It is called for each connection.
	TLS func() (*tls.Config, error)
	// Timeout is how long the engine keeps the device's vote without a renewal. The client renews the vote every
	// Timeout/2.
	Timeout time.Duration
	Checks  *heuristics.Runner
	// CheckLimit is the timeout for the heuristics when they run periodically. SyncCheckLimit is their timeout during a
	// membership change.
	CheckLimit, SyncCheckLimit time.Duration
	Clock                      clock.Clock
	Log                        *slog.Logger
}

// A Client is one node's arbitration client; it is an [engine.Arbiter].
type Client struct {
	cfg    Config
	events chan any
	wake   chan struct{}
	wg     sync.WaitGroup
	expiry atomic.Int64 // the latest result of Core.VoteExpiry

	mu      sync.Mutex
	view    engine.ArbiterView // guarded by mu; the latest view
	status  qdevice.Status     // guarded by mu
	changed time.Time          // guarded by mu; when status.State last changed
	polled  time.Time          // guarded by mu

	lastAddress  string // guarded by mu; the server's numeric address in the latest connection
	lookupFailed bool   // guarded by mu; the latest attempt to connect could not resolve the server's name

	// The remaining fields are owned by the goroutine that calls Run.
	core *qdevice.Core
	poll engine.Poll
	conn net.Conn
	gen  uint64 // generation of the connection, to detect stale events
	vote *qdevice.Vote
	seen engine.ArbiterView
	stop context.CancelFunc // cancels the current heuristics run
	tls  bool               // a TLS handshake was started in this step
}

var _ engine.Arbiter = (*Client)(nil)

// New creates a client.
func New(cfg Config) (*Client, error) {
	if cfg.Clock == nil || cfg.Log == nil || cfg.Checks == nil || cfg.Timeout <= 0 {
		return nil, errors.New("client: Config.Clock, Config.Log, Config.Checks and a positive Config.Timeout are required")
	}
	if cfg.Core.TLS != qnet.TLSUnsupported && cfg.TLS == nil {
		return nil, errors.New("client: TLS is enabled, but no certificate is configured")
	}
	return &Client{cfg: cfg, events: make(chan any, eventQueue), wake: make(chan struct{}, 1), core: qdevice.New(cfg.Core)}, nil
}

// Observe records the latest state of the ring.
func (c *Client) Observe(v engine.ArbiterView) {
	c.mu.Lock()
	c.view = v
	c.mu.Unlock()
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// VoteExpired reports whether this node's vote has expired, in which case the server may have given
// it to another partition. The method reads the clock instead of relying on a timer, because timers
// fire late after the process has been paused.
func (c *Client) VoteExpired() bool { return int64(c.cfg.Clock.Now()) >= c.expiry.Load() }

// These types are the connection events that the Run method handles. Each carries the generation
// number of its connection, so that events from an earlier connection can be ignored.
type (
	dialed struct {
		gen  uint64
		conn net.Conn
		err  error
	}
	secured struct {
		gen  uint64
		conn net.Conn
		err  error
	}
	read struct {
		gen       uint64
		message   *qnet.Message
		malformed bool
		err       error
	}
)

// Run runs the client until ctx is done.
func (c *Client) Run(ctx context.Context, poll engine.Poll) error {
	defer c.wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer c.hangUp()
	c.poll = poll
	due := c.cfg.Clock.NewTimer(0)
	defer due.Stop()
	again := c.cfg.Clock.NewTimer(c.cfg.Timeout / 2)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.wake:
			c.onViewChange(ctx)
		case <-due.C():
			c.step(ctx, &qdevice.Ticked{})
		case <-again.C():
			again.Reset(c.cfg.Timeout / 2)
			if c.vote != nil {
				c.submitVote(ctx, c.vote)
			}
		case ev := <-c.events:
			c.handle(ctx, ev)
		}
		if at, ok := c.core.Deadline(); ok {
			due.Reset(max(at-c.cfg.Clock.Now(), 0))
		}
		c.publishStatus()
	}
}

// onViewChange passes changes of the ring and of quorum to the client's state machine.
func (c *Client) onViewChange(ctx context.Context) {
	c.mu.Lock()
	v := c.view
	c.mu.Unlock()
	if v.Stalled {
		c.step(ctx, &qdevice.Stalled{})
		return
	}
	if v.Ring.Seq == 0 {
		return // not in a ring yet
	}
	if v.Ring != c.seen.Ring {
		c.vote = nil
		ring := &qdevice.Ring{ID: qnet.RingID{Node: uint32(v.Ring.Rep), Seq: v.Ring.Seq}}
		for _, id := range v.Members {
			ring.Members = append(ring.Members, uint32(id))
		}
		c.step(ctx, ring)
	}
	if v.Quorate != c.seen.Quorate || v.Ring != c.seen.Ring || v.WaitForAll != c.seen.WaitForAll {
		q := &qdevice.Quorum{Quorate: v.Quorate, WaitForAll: v.WaitForAll}
		for _, id := range v.Members {
			q.Members = append(q.Members, uint32(id))
		}
		c.step(ctx, q)
	}
	c.seen = v
}

// post sends an event to Run. It returns false if ctx is done first.
func (c *Client) post(ctx context.Context, ev any) bool {
	select {
	case c.events <- ev:
		return true
	case <-ctx.Done():
		return false
	}
}

func (c *Client) handle(ctx context.Context, ev any) {
	switch ev := ev.(type) {
	case *qdevice.Checked:
		c.step(ctx, ev)
	case dialed:
		switch {
		case ev.gen != c.gen:
			if ev.conn != nil {
				_ = ev.conn.Close()
			}
		case ev.err != nil:
			c.step(ctx, &qdevice.Disconnected{Reason: ev.err.Error()})
		default:
			c.conn = ev.conn
			c.startReader(ctx)
			c.step(ctx, &qdevice.Connected{})
		}
	case secured:
		switch {
		case ev.gen != c.gen:
		case ev.err != nil:
			c.hangUp()
			c.step(ctx, &qdevice.Disconnected{Reason: ev.err.Error()})
		default:
			c.conn = ev.conn
			c.startReader(ctx)
			c.step(ctx, &qdevice.Secured{})
		}
	case read:
		c.onMessage(ctx, ev)
	}
}

func (c *Client) onMessage(ctx context.Context, ev read) {
	switch {
	case ev.gen != c.gen || c.conn == nil:
	case ev.err != nil:
		c.hangUp()
		c.step(ctx, &qdevice.Disconnected{Reason: ev.err.Error()})
	default:
		c.tls = false
		c.step(ctx, &qdevice.Received{Message: ev.message, Malformed: ev.malformed})
		// The reading goroutine stops after a PREINIT reply, because a TLS handshake may
		// follow. Restart the goroutine if no handshake follows.
		if ev.message.Type == qnet.PreinitReply && !c.tls && c.conn != nil {
			c.startReader(ctx)
		}
	}
}

func (c *Client) step(ctx context.Context, ev qdevice.Event) {
	actions := c.core.Step(c.cfg.Clock.Now(), ev)
	c.expiry.Store(int64(c.core.VoteExpiry()))
	for _, a := range actions {
		switch a := a.(type) {
		case *qdevice.Vote:
			c.vote = a
			c.submitVote(ctx, a)
		case *qdevice.Dial:
			c.dial(ctx)
		case *qdevice.StartTLS:
			c.tls = true
			c.handshake(ctx)
		case *qdevice.Send:
			c.send(ctx, a.Message)
		case *qdevice.HangUp:
			c.hangUp()
		case *qdevice.Check:
			c.startHeuristics(ctx, a)
		case *qdevice.Notice:
			level := slog.LevelInfo
			if a.Warn {
				level = slog.LevelWarn
			}
			c.cfg.Log.Log(ctx, level, "arbitration", append([]any{"event", a.Text, "server", c.cfg.Addr}, a.Args...)...)
		}
	}
}

// submitVote passes a vote to the engine and waits until it has been applied.
func (c *Client) submitVote(ctx context.Context, v *qdevice.Vote) {
	// Publish the status first, so that the status already shows the vote when the engine counts it.
	c.publishStatus()
	ctx, cancel := context.WithTimeout(ctx, pollLimit)
	defer cancel()
	ring := messaging.RingID{Rep: messaging.NodeID(v.Ring.Node), Seq: v.Ring.Seq}
	if err := c.poll(ctx, ring, v.Cast); err != nil && !errors.Is(err, messaging.ErrClosed) {
		c.cfg.Log.Error("failed to apply the quorum device's vote", "error", err)
	}
	c.mu.Lock()
	c.polled = c.cfg.Clock.Wall()
	c.mu.Unlock()
}

func (c *Client) dial(ctx context.Context) {
	c.gen++
	gen := c.gen
	c.wg.Go(func() {
		conn, err := c.connect(ctx)
		if !c.post(ctx, dialed{gen, conn, err}) && conn != nil {
			_ = conn.Close()
		}
	})
}

// connect opens a connection to the server. If the previous attempt could not look up the server's name, it uses the
// address of the last connection instead, so that an outage of the name service does not cost the device's vote.
func (c *Client) connect(ctx context.Context) (net.Conn, error) {
	address := c.cfg.Addr
	c.mu.Lock()
	if c.lookupFailed && c.lastAddress != "" {
		address = c.lastAddress
	}
	c.mu.Unlock()
	d := net.Dialer{Timeout: c.cfg.Core.Connect, KeepAlive: -1}
	conn, err := d.DialContext(ctx, c.cfg.Network, address)
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, c.lookupFailed = errors.AsType[*net.DNSError](err); err == nil {
		c.lastAddress = conn.RemoteAddr().String()
	}
	return conn, err
}

func (c *Client) handshake(ctx context.Context) {
	gen, raw := c.gen, c.conn
	if raw == nil {
		return
	}
	c.wg.Go(func() {
		conn, err := c.clientHandshake(ctx, raw)
		c.post(ctx, secured{gen, conn, err})
	})
}

func (c *Client) clientHandshake(ctx context.Context, raw net.Conn) (net.Conn, error) {
	cfg, err := c.cfg.TLS()
	if err != nil {
		return nil, err
	}
	t := tls.Client(raw, cfg)
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Core.Connect)
	defer cancel()
	if err := t.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("client: TLS: %w", err)
	}
	return t, nil
}

// startReader starts a goroutine that reads messages from the connection.
func (c *Client) startReader(ctx context.Context) {
	gen, conn := c.gen, c.conn
	c.wg.Go(func() {
		for {
			m, err := qnet.Read(conn)
			r := read{gen: gen, message: m, err: err}
			if errors.Is(err, qnet.ErrMalformed) {
				r.malformed, r.err = true, nil
			}
			if !c.post(ctx, r) || r.err != nil || m.Type == qnet.PreinitReply {
				return
			}
		}
	})
}

func (c *Client) send(ctx context.Context, m *qnet.Message) {
	if c.conn == nil {
		return
	}
	b, err := m.Encode()
	if err == nil {
		_ = c.conn.SetWriteDeadline(time.Now().Add(writeLimit))
		_, err = c.conn.Write(b)
	}
	if err != nil {
		gen := c.gen
		c.wg.Go(func() { c.post(ctx, read{gen: gen, err: err}) })
	}
}

// hangUp closes the connection and invalidates any connection attempt in progress.
func (c *Client) hangUp() {
	c.gen++
	if c.conn != nil {
		_ = c.conn.Close()
		c.conn = nil
	}
}

func (c *Client) startHeuristics(ctx context.Context, a *qdevice.Check) {
	if c.stop != nil {
		c.stop()
	}
	run, cancel := context.WithCancel(ctx)
	c.stop = cancel
	limit := c.cfg.CheckLimit
	if a.Sync {
		limit = c.cfg.SyncCheckLimit
	}
	c.wg.Go(func() {
		defer cancel()
		pass := c.cfg.Checks.Run(run, limit)
		c.post(ctx, &qdevice.Checked{Run: a.Run, Pass: pass})
	})
}
