// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/beevik/etree"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
)

// Group is the process group of the replicas.
const Group = messaging.GroupCIB

// Limits and timeouts of the engine.
const (
	maxEvents   = 1024 // events queued for the goroutine that owns the replica
	maxInFlight = 1024 // unanswered writes
	maxInBytes  = 64 << 20
	firstRetry  = 20 * time.Millisecond
	maxRetry    = 250 * time.Millisecond // short, because retries are cheap and waiting slows down failover
	logEvery    = 30 * time.Second
	maxVersions = 256 // capacity of the disk writer's queue; if it is full, a new version replaces the last one
)

// Config configures an [Engine].
type Config struct {
	// Bus is this node's messaging layer. It is required.
	Bus messaging.Bus
	// Dir is the CIB directory. If it is "", nothing is stored on disk.
	Dir string
	// Backups is the number of older documents to keep; 0 means disk.DefaultBackups.
	Backups int
	// RunDir is a directory that is emptied at each boot. The daemon saves state there, so
	// that the state survives a restart of the daemon. If RunDir is "", no such state is
	// saved.
	RunDir string
	// Inputs is the directory of the saved scheduler inputs. If the disk has no space for
	// the CIB, the oldest inputs are removed. The engine restricts Inputs and Dir to their
	// owner while ACLs are enabled, and when it is closed.
	// If Inputs is "", the engine does neither.
	Inputs string
	// NodeName is this node's name. If it is "", the name is taken from the messaging layer.
	NodeName string
	// Timeout applies to writes whose context has no deadline; 0 means 30 seconds.
	Timeout time.Duration
	// WatchQueue is the number of changes by which a watch may fall behind; 0 means 4096.
	WatchQueue int
	Clock      clock.Clock
	Log        *slog.Logger
	// Metrics is the registry for the engine's metrics. It may be nil.
	Metrics prometheus.Registerer
}

func (cfg *Config) complete() error {
	var faults []error
	if cfg.Bus == nil {
		faults = append(faults, errors.New("engine: Config.Bus is required"))
	}
	if cfg.Clock == nil {
		faults = append(faults, errors.New("engine: Config.Clock is required"))
	}
	if cfg.Log == nil {
		faults = append(faults, errors.New("engine: Config.Log is required"))
	}
	if cfg.Timeout <= 0 {
		cfg.Timeout = 30 * time.Second
	}
	if cfg.WatchQueue <= 0 {
		cfg.WatchQueue = 4096
	}
	return errors.Join(faults...)
}

// An Engine is one node's CIB. It implements [cib.Store].
type Engine struct {
	cfg  Config
	disk storage
	met  *metrics
	clk  clock.Clock

	events  chan any // replica.Event, *call or func()
	current atomic.Pointer[publishedDoc]
	identity
	slots chan struct{} // holds one token per write in flight
	bytes atomic.Int64  // total size of the writes in flight
	size  atomic.Int64  // size of the document when it was last stored or loaded
	// The requests field counts the writes in flight. Attribute updates are not counted, because the
	// replica batches them itself.
	requests atomic.Int32
	// storageError is the reason why the document cannot be stored, or "" if it can be stored.
	storageError atomic.Pointer[string]
	out          queue[[]byte]
	saves        queue[*replica.Persist]
	// The discards queue holds documents that were discarded when partitions merged. They are waiting to be saved to
	// disk.
	discards queue[*etree.Element]
	snapshot snapshotFile
	watch    watchers
	reads    readGate
	ctx      context.Context //nolint:containedctx // spans the lifetime of the engine's goroutines
	cancel   context.CancelFunc
	done     sync.WaitGroup
	closed   sync.Once

	aclEnabled chan struct{} // signals that a change has enabled ACLs
	changed    chan struct{} // signals that the replica's state may differ from the last snapshot

	// Owned by the run goroutine.
	core    *replica.Core
	calls   map[uint64]*call
	callID  uint64
	timers  map[string]dampeningTimer
	ticking bool
	changes uint64 // the replica's count of changes when Engine.changed was last signaled
}

// identity holds this node's ID and name once they are known.
type identity struct {
	mu    sync.Mutex
	id    messaging.NodeID // guarded by mu
	name  string           // guarded by mu
	named chan struct{}    // closed when the name is known
}

// publishedDoc holds one immutable version of the document, as published to readers.
type publishedDoc struct {
	root    *etree.Element
	version cib.Version
	seq     uint64 // number of versions published since the engine started
	text    func() []byte
	views   viewCache
}

func newPublishedDoc(root *etree.Element, seq uint64) *publishedDoc {
	return &publishedDoc{
		root: root, version: operation.VersionOf(root), seq: seq,
		text: sync.OnceValue(func() []byte { return document.Format(root) }),
	}
}

// call is a client's write together with the channel for its reply.
type call struct {
	ev    replica.Event
	id    uint64
	reply chan replica.Answer
}

// Open loads the stored document and starts an engine.
func Open(cfg Config) (*Engine, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	e := &Engine{
		cfg: cfg, clk: cfg.Clock, events: make(chan any, maxEvents), slots: make(chan struct{}, maxInFlight),
		calls: map[uint64]*call{}, timers: map[string]dampeningTimer{}, aclEnabled: make(chan struct{}, 1),
		changed: make(chan struct{}, 1),
	}
	e.named = make(chan struct{})
	e.setName(cfg.NodeName)
	e.watch.clk = cfg.Clock
	e.out.init()
	e.saves.init()
	e.discards.init()
	stored, err := e.load()
	if err != nil {
		return nil, err
	}
	e.initReadGate(stored.Snapshot != nil)
	e.core = replica.Start(stored)
	e.current.Store(newPublishedDoc(e.core.Root(), 1))
	if e.met, err = newMetrics(cfg.Metrics, e); err != nil {
		return nil, err
	}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	e.publishState()
	for _, f := range []func(){e.run, e.readGroup, e.saveAll, e.reportStorage, e.saveSnapshotsPeriodically, e.guardDirectories} {
		e.done.Go(f)
	}
	return e, nil
}

// load reads the document and state that earlier runs of the daemon stored.
func (e *Engine) load() (replica.Config, error) {
	e.disk = storage{
		wait:         firstSaveRetry,
		restart:      make(chan struct{}),
		awaited:      make(chan struct{}, 1),
		startedStale: isMountStale(e.cfg.Dir),
	}
	stored := replica.Config{Seed: rand.Text(), Now: e.clk.Wall()}
	if e.cfg.Dir != "" {
		var err error
		e.disk.store, err = disk.Open(e.cfg.Dir, e.cfg.Backups)
		if err == nil {
			err = e.disk.store.CheckAccess()
		}
		if err != nil {
			return stored, err
		}
		root, notes := e.disk.store.Load()
		for _, n := range notes {
			e.cfg.Log.Warn("problem while loading the CIB from disk", "what", n.Text, "file", n.File, "err", n.Err)
		}
		if root != nil && e.disk.store.IsForeign() {
			if err := checkWritable(root); err != nil {
				return stored, fmt.Errorf("the file cib.xml in %s is invalid; correct it, or move it away: %w", e.cfg.Dir, err)
			}
		}
		e.disk.mark = replica.Mark(e.disk.store.Mark())
		if len(notes) > 0 {
			e.disk.mark = e.disk.mark.Doubted()
			e.disk.store.SetMark(disk.Mark(e.disk.mark))
		}
		stored.Root = e.recoverUnsaved(root, root == nil && len(notes) == 0)
		stored.Mark = e.disk.mark
	}
	if stored.Root == nil {
		e.cfg.Log.Info("starting with an empty configuration", "folder", e.cfg.Dir)
	}
	stored.Snapshot, stored.SnapshotAge = e.snapshot.open(e.cfg.RunDir)
	return stored, nil
}

// checkWritable returns an error if a document is so invalid that the daemon would refuse even to update the attribute
// dc-uuid. With such a document, no controller could become the DC. A replica must not join the cluster with such a
// document. The document could replace the CIB of the other nodes, and the cluster would then be unable to recover any
// resource.
func checkWritable(root *etree.Element) error {
	if v := operation.VersionOf(root); max(v.AdminEpoch, v.Epoch) > operation.MaxSetVersion {
		return fmt.Errorf("admin_epoch and epoch must not be above %d", operation.MaxSetVersion)
	}
	req := cib.Request{Op: cib.OpModify, Data: []byte(`<cib dc-uuid="check"/>`), DryRun: true}
	_, err := operation.Apply(root, req, operation.Meta{File: true})
	return err
}

// Close stops the engine. Clients get ErrClosed.
func (e *Engine) Close() error {
	e.cancel()
	e.done.Wait()
	e.closed.Do(func() {
		e.finalizeCopy()
		e.finalizeSnapshot()
	})
	e.watch.close(cib.ErrClosed)
	return nil
}

// Check returns nil once the goroutine that owns the replica responds. It is the daemon's watchdog check.
func (e *Engine) Check(ctx context.Context) error {
	done := make(chan struct{})
	if err := e.post(ctx, func() { close(done) }); err != nil {
		return err
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("engine: event loop is not responding: %w", ctx.Err())
	}
}

func (e *Engine) post(ctx context.Context, ev any) error {
	select {
	case e.events <- ev:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-e.ctx.Done():
		return cib.ErrClosed
	}
}

// run is the event loop. It is the only goroutine that uses the replica.
func (e *Engine) run() {
	defer e.stopTimers("")
	for {
		select {
		case <-e.ctx.Done():
			return
		case ev := <-e.events:
			e.handle(ev)
			// Handle the events that are already queued before waking the disk writer, so that a batch of writes
			// needs only one disk sync and one acknowledgement message.
			for range len(e.events) {
				e.handle(<-e.events)
			}
			e.publishState()
		}
	}
}

// publishState makes the replica's state available to metrics and error messages. It also
// wakes the disk writer if a reply is waiting for the disk, wakes the snapshot writer after a change, and schedules
// the next tick.
func (e *Engine) publishState() {
	now := coreState{mode: e.core.Mode(), members: e.core.Members(), diskHangs: e.core.DiskHangs(), isolation: e.core.Isolation()}
	last := *e.met.state.Load()
	now.isolatedAt, now.replaced = last.isolatedAt, last.replaced
	if now.isolation != "" && (last.isolation == "" || last.mode == replica.ModeAlone) {
		now.isolatedAt = e.clk.Now()
	}
	if last != now {
		now.replaced = make(chan struct{})
		e.met.state.Store(&now)
		close(last.replaced)
	}
	if now.mode == replica.ModeReady {
		e.reads.open()
	}
	if e.core.AwaitsDisk() {
		select {
		case e.disk.awaited <- struct{}{}:
		default:
		}
	}
	if n := e.core.Changes(); n != e.changes {
		e.changes = n
		select {
		case e.changed <- struct{}{}:
		default:
		}
	}
	if e.core.Waiting() && !e.ticking {
		e.ticking = true
		e.clk.AfterFunc(replica.TickEvery, func() {
			_ = e.post(e.ctx, &replica.Tick{}) // fails only if the engine is closing
		})
	}
}

func (e *Engine) handle(ev any) {
	switch ev := ev.(type) {
	case func():
		ev()
	case *call:
		e.callID++
		ev.id = e.callID
		switch r := ev.ev.(type) {
		case *replica.Write:
			r.ID = ev.id
		case *replica.SetAttr:
			r.ID = ev.id
		}
		e.calls[ev.id] = ev
		e.runActions(e.core.Step(ev.ev))
	case replica.Event:
		if _, ok := ev.(*replica.Tick); ok {
			e.ticking = false
		}
		e.runActions(e.core.Step(ev))
		if t, ok := ev.(*replica.TimerFired); ok {
			delete(e.timers, t.Name)
		}
	}
}

func (e *Engine) runActions(actions []replica.Action) {
	for _, a := range actions {
		switch a := a.(type) {
		case *replica.Multicast:
			e.out.put(a.Body)
		case *replica.Publish:
			e.publish(a)
		case *replica.Persist:
			if e.disk.store == nil {
				// This engine has no CIB directory, so there is nothing to write. Report
				// the document as stored once the remaining actions have run.
				idx := a.Index
				defer func() { e.runActions(e.core.Step(&replica.Stored{Index: idx})) }()
				continue
			}
			e.saves.putOrReplaceLast(a, maxVersions)
		case *replica.Discard:
			if e.disk.store != nil {
				e.discards.putOrReplaceLast(a.Root, disk.MaxDiscarded)
			}
		case *replica.Checkpoint:
			if number := e.snapshot.nextNumber(); !e.snapshot.extend(number, a.Snapshot) {
				e.saveSnapshot(number, a.Snapshot)
			}
		case *replica.Answer:
			if c := e.calls[a.ID]; c != nil {
				delete(e.calls, a.ID)
				c.reply <- *a
			}
		case *replica.StartTimer:
			e.startTimer(a)
		case *replica.StopTimer:
			e.stopTimers(a.Name)
		case *replica.Notice:
			e.logNotice(a)
		}
	}
}

// A dampeningTimer is the running timer of one attribute.
type dampeningTimer struct {
	clock.Timer
	deadline time.Duration // on the monotonic clock
}

// startTimer starts the dampening timer of an attribute. If a timer is already running for the attribute,
// startTimer keeps whichever of the two timers expires first. Normally that is the old timer, unless the dampening
// delay has been shortened.
func (e *Engine) startTimer(a *replica.StartTimer) {
	name, deadline := a.Name, e.clk.Now()+a.After
	if old, runs := e.timers[name]; runs {
		if old.deadline-deadline <= 0 {
			return
		}
		old.Stop()
	}
	timer := e.clk.AfterFunc(a.After, func() {
		_ = e.post(e.ctx, &replica.TimerFired{Name: name}) // fails only if the engine is closing
	})
	e.timers[name] = dampeningTimer{Timer: timer, deadline: deadline}
}

// stopTimers cancels the dampening timer of an attribute, or all such timers if the name is "".
func (e *Engine) stopTimers(name string) {
	for other, t := range e.timers {
		if name == "" || name == other {
			t.Stop()
			delete(e.timers, other)
		}
	}
}

func (e *Engine) logNotice(n *replica.Notice) {
	level := slog.LevelInfo
	switch n.Level {
	case 1:
		level = slog.LevelWarn
	case 2:
		level = slog.LevelError
	}
	e.met.notices.WithLabelValues(n.Name).Inc()
	e.cfg.Log.Log(e.ctx, level, "replication", append([]any{"event", n.Name}, n.Attrs...)...)
}

func (e *Engine) publish(p *replica.Publish) {
	before := e.current.Load()
	after := newPublishedDoc(p.New, before.seq+1)
	e.current.Store(after)
	e.noteACLs(before, after)
	e.watch.publish(p, after.seq, e.cfg.WatchQueue)
}
