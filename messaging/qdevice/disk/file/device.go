// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package file

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
)

// pollLimit is the timeout for passing a vote to the engine.
const pollLimit = 5 * time.Second

// Config configures a Device.
type Config struct {
	Core disk.Config
	Path string
	// Open is an optional function that opens the disk. By default, the device opens the file named
	// by the Path field.
	Open func() (Store, error)
	// MayCache allows a disk that does not support direct I/O. Otherwise such a disk gives no vote.
	MayCache bool
	// Timeout is how long the engine keeps the device's vote without a renewal. The device renews
	// the vote every Timeout/2.
	Timeout time.Duration
	// The Checks field lists the heuristics. CheckEvery is the interval at which they are repeated, and CheckLimit is
	// their timeout. The heuristics also run after each membership change. If the list is empty, the heuristics count
	// as passed.
	Checks                 *heuristics.Runner
	CheckEvery, CheckLimit time.Duration
	Clock                  clock.Clock
	Log                    *slog.Logger
}

// A Device is a node's quorum disk; it is an [engine.Arbiter].
type Device struct {
	cfg    Config
	events chan disk.Event
	orders chan []*disk.Write
	wake   chan struct{}
	wg     sync.WaitGroup
	expiry atomic.Int64 // the latest result of Core.Deadline, or 0 if there is no deadline

	mu     sync.Mutex
	view   engine.ArbiterView // guarded by mu; the latest view
	status disk.Status        // guarded by mu
	polled time.Time          // guarded by mu

	// The remaining fields are owned by the goroutine that calls Run.
	core *disk.Core
	poll engine.Poll
	ring messaging.RingID
	vote *disk.Vote
	// The checked channel carries the results of the heuristics. Each ring has its own channel, so that heuristics that
	// were started for an old ring cannot affect the new ring.
	checked    chan bool
	stopChecks context.CancelFunc
}

var _ engine.Arbiter = (*Device)(nil)

// New creates a device.
func New(cfg Config) (*Device, error) {
	if cfg.Clock == nil || cfg.Log == nil || cfg.Checks == nil || cfg.Timeout <= 0 {
		return nil, errors.New("file: Config.Clock, Config.Log, Config.Checks and a positive Config.Timeout are required")
	}
	if len(cfg.Core.Nodes) > disk.MaxNodes {
		return nil, fmt.Errorf("file: a quorum disk has room for at most %d nodes, but the cluster has %d",
			disk.MaxNodes, len(cfg.Core.Nodes))
	}
	if cfg.Open == nil {
		cfg.Open = func() (Store, error) { return Open(cfg.Path, cfg.MayCache) }
	}
	return &Device{
		cfg:    cfg,
		events: make(chan disk.Event, 4),
		orders: make(chan []*disk.Write, 1),
		wake:   make(chan struct{}, 1),
		core:   disk.New(cfg.Core),
	}, nil
}

// Observe records the latest state of the ring.
func (d *Device) Observe(v engine.ArbiterView) {
	d.mu.Lock()
	d.view = v
	d.mu.Unlock()
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// VoteExpired reports whether another partition may have taken over the disk. The result does not
// depend on the device's timers, which fire late after the process has been paused.
func (d *Device) VoteExpired() bool { return int64(d.cfg.Clock.Now()) >= d.expiry.Load() }

// Run runs the device until ctx is done.
func (d *Device) Run(ctx context.Context, poll engine.Poll) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	d.poll = poll
	// Run does not wait for the I/O goroutine to exit, because disk access can hang forever.
	go d.runIO(ctx)
	defer d.wg.Wait()
	due := d.cfg.Clock.NewTimer(time.Hour)
	defer due.Stop()
	again := d.cfg.Clock.NewTimer(d.cfg.Timeout / 2)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-d.wake:
			d.onViewChange(ctx)
		case <-due.C():
			d.step(ctx, &disk.Ticked{})
		case <-again.C():
			again.Reset(d.cfg.Timeout / 2)
			if d.vote != nil {
				d.submitVote(ctx, d.vote)
			}
		case pass := <-d.checked:
			d.step(ctx, &disk.Checked{Pass: pass})
		case ev := <-d.events:
			d.step(ctx, ev)
		}
		if at, ok := d.core.Deadline(); ok {
			due.Reset(max(at-d.cfg.Clock.Now(), 0))
		}
		d.mu.Lock()
		d.status = d.core.Status(d.cfg.Clock.Now())
		d.mu.Unlock()
	}
}

func (d *Device) onViewChange(ctx context.Context) {
	d.mu.Lock()
	v := d.view
	d.mu.Unlock()
	if v.Stalled {
		d.step(ctx, &disk.Stalled{})
		return
	}
	if v.Ring.Seq == 0 || v.Ring == d.ring {
		return
	}
	d.ring, d.vote = v.Ring, nil
	ev := &disk.Ring{Rep: uint32(v.Ring.Rep), Seq: v.Ring.Seq, Checking: len(d.cfg.Checks.Checks) > 0}
	if ev.Checking {
		d.restartChecks(ctx)
	}
	for _, id := range v.Members {
		ev.Members = append(ev.Members, uint32(id))
	}
	d.step(ctx, ev)
}

func (d *Device) step(ctx context.Context, ev disk.Event) {
	var writes []*disk.Write
	actions := d.core.Step(d.cfg.Clock.Now(), ev)
	expiry, _ := d.core.Deadline()
	d.expiry.Store(int64(expiry))
	for _, a := range actions {
		switch a := a.(type) {
		case *disk.Write:
			writes = append(writes, a)
		case *disk.Vote:
			d.vote = a
			d.submitVote(ctx, a)
		case *disk.Notice:
			level := slog.LevelInfo
			if a.Warn {
				level = slog.LevelWarn
			}
			d.cfg.Log.Log(ctx, level, "arbitration", append([]any{"event", a.Text, "disk", d.cfg.Path}, a.Args...)...)
		}
	}
	switch ev.(type) {
	case *disk.Read:
		d.orders <- writes // the I/O goroutine waits for these writes after each read
	}
}

// submitVote passes a vote to the engine and waits until it has been applied.
func (d *Device) submitVote(ctx context.Context, v *disk.Vote) {
	ctx, cancel := context.WithTimeout(ctx, pollLimit)
	defer cancel()
	if err := d.poll(ctx, messaging.RingID{Rep: messaging.NodeID(v.Rep), Seq: v.Seq}, v.Cast); err != nil &&
		!errors.Is(err, messaging.ErrClosed) {
		d.cfg.Log.Error("failed to apply the quorum device's vote", "error", err)
	}
	d.mu.Lock()
	d.polled = d.cfg.Clock.Wall()
	d.mu.Unlock()
}

// runIO is the I/O goroutine. It reopens the disk after each failure.
func (d *Device) runIO(ctx context.Context) {
	for ctx.Err() == nil {
		err := d.useDisk(ctx)
		if ctx.Err() != nil {
			return
		}
		d.post(ctx, &disk.Read{Start: d.cfg.Clock.Now(), Err: err})
		select {
		case <-d.orders:
		case <-ctx.Done():
			return
		}
		d.sleep(ctx, d.cfg.Timeout/4)
	}
}

func (d *Device) post(ctx context.Context, ev disk.Event) {
	select {
	case d.events <- ev:
	case <-ctx.Done():
	}
}

func (d *Device) sleep(ctx context.Context, t time.Duration) {
	timer := d.cfg.Clock.NewTimer(t)
	defer timer.Stop()
	select {
	case <-timer.C():
	case <-ctx.Done():
	}
}

// useDisk opens the disk and alternates between reading and writing until an error
// occurs.
func (d *Device) useDisk(ctx context.Context) error {
	s, err := d.cfg.Open()
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	buf := make([]byte, disk.BlockSize)
	if err := s.Read(buf); err != nil {
		return err
	}
	blank, err := disk.CheckHeader(buf, d.cfg.Core.Cluster)
	if err != nil {
		return err
	}
	if blank {
		if err := s.Write(0, disk.Header(d.cfg.Core.Cluster)); err != nil {
			return err
		}
	}
	blocks := make([]byte, disk.Used(len(d.cfg.Core.Nodes))*disk.BlockSize)
	for ctx.Err() == nil {
		start := d.cfg.Clock.Now()
		if err := s.Read(blocks); err != nil {
			return err
		}
		d.post(ctx, &disk.Read{Start: start, Blocks: blocks})
		var writes []*disk.Write
		select {
		case writes = <-d.orders:
		case <-ctx.Done():
			return nil
		}
		for _, w := range writes {
			start := d.cfg.Clock.Now()
			err := s.Write(w.Block, w.Data)
			d.post(ctx, &disk.Wrote{Write: w, Start: start, Err: err})
			if err != nil {
				return err
			}
		}
		d.sleep(ctx, d.cfg.Core.Interval)
	}
	return nil
}

// restartChecks cancels the heuristics if they are running. It then runs them again immediately, and repeats them
// periodically.
func (d *Device) restartChecks(ctx context.Context) {
	if d.stopChecks != nil {
		d.stopChecks()
	}
	ctx, cancel := context.WithCancel(ctx)
	checked := make(chan bool)
	d.checked, d.stopChecks = checked, cancel
	d.wg.Go(func() {
		defer cancel()
		for ctx.Err() == nil {
			select {
			case checked <- d.cfg.Checks.Run(ctx, d.cfg.CheckLimit):
				d.sleep(ctx, d.cfg.CheckEvery)
			case <-ctx.Done():
			}
		}
	})
}

// Entries returns the device's cmap entries under runtime.qdevice, for the status tool.
func (d *Device) Entries() []messaging.CmapEntry {
	d.mu.Lock()
	s, v, polled := d.status, d.view, d.polled
	d.mu.Unlock()
	last := "Never"
	if !polled.IsZero() {
		last = polled.Format("2006-01-02T15:04:05")
		if s.Cast {
			last += " (cast vote)"
		}
	}
	members, mode := "", "Disabled"
	for i, id := range v.Members {
		if i > 0 {
			members += ", "
		}
		members += fmt.Sprint(uint32(id))
	}
	if len(d.cfg.Checks.Checks) > 0 {
		mode = "Enabled"
	}
	yes := map[bool]string{true: "Yes", false: "No"}
	text := "Qdevice-disk information\n-----------------------\n"
	line := func(label, value string) { text += fmt.Sprintf("%-24s%s\n", label, value) }
	line("Path:", d.cfg.Path)
	line("Interval:", fmt.Sprintf("%dms", d.cfg.Core.Interval.Milliseconds()))
	line("Lease:", fmt.Sprintf("%dms", (d.cfg.Core.Interval*time.Duration(d.cfg.Core.Misses)).Milliseconds()))
	line("Failover:", fmt.Sprintf("at most %dms", d.cfg.Core.Failover().Milliseconds()))
	line("State:", map[bool]string{true: "Failing", false: "Working"}[s.Failing])
	line("Leader:", fmt.Sprint(s.Leader))
	line("Vote:", yes[s.Cast])
	line("Evicted:", yes[s.Evicted])
	var out []messaging.CmapEntry
	for _, e := range [][2]string{
		{"model", "Disk"},
		{"last_poll", last},
		{"members", members},
		{"heuristics", mode},
		{"hb_interval", fmt.Sprintf("%dms", d.cfg.Timeout.Milliseconds())},
		{"disk.text", text},
		{"disk.leader", fmt.Sprint(s.Leader)},
		{"disk.vote", yes[s.Cast]},
	} {
		out = append(out, cmap.Str("runtime.qdevice."+e[0], e[1]))
	}
	return out
}
