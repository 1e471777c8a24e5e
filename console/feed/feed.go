// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package feed

import (
	"context"
	"sync"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/ipc"
)

const (
	pollPeriod = 500 * time.Millisecond
	slowPolls  = 10 // the number of polls between two runs of the slow checks
	askTimeout = 3 * time.Second
	// maxBacklog limits the number of CIB patchsets that a feed queues. Applying a patchset copies the CIB, so a feed
	// does not apply each patchset on arrival. The feed applies all queued patchsets together, when a reader needs the
	// CIB or when the cluster is idle.
	maxBacklog = 500
)

// A Feed tracks the cluster's state as one user sees it. It is safe for concurrent use.
type Feed struct {
	Backend
	shelf *Shelf
	kick  chan struct{}
	ready chan struct{}
	why   chan explainRequest
	past  past

	mu       sync.Mutex // guards the fields below
	changed  chan struct{}
	snapshot *cibSnapshot
	backlog  [][]byte
	version  cib.Version
	watchErr error
	rewatch  func()
	facts    view.Facts
	answers  map[question]*answer
	findings []health.Finding
	watched  time.Time // when a page last showed the cluster
}

// New returns a feed for the console on the named node. The feed receives no updates until
// [Feed.Run] is called.
func New(b Backend, node string, shelf *Shelf) *Feed {
	return &Feed{
		Backend: b, kick: make(chan struct{}, 1), ready: make(chan struct{}), changed: make(chan struct{}),
		why: make(chan explainRequest, maxAnswers), answers: map[question]*answer{},
		past:  past{wanted: make(chan []records.Input, 1), moments: map[records.Input]*view.Moment{}},
		shelf: shelf, snapshot: emptySnapshot(), facts: view.Facts{Self: node}, watchErr: ipc.ErrUnavailable,
	}
}

// Run tracks the cluster until ctx is done.
func (f *Feed) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { f.explain(ctx) })
	wg.Go(func() { f.loadInputsInBackground(ctx) })
	wg.Go(func() {
		for ctx.Err() == nil {
			err := f.watch(ctx)
			f.update(func() bool { f.watchErr = err; return false })
			f.Refresh()
			Pause(ctx, pollPeriod, nil)
		}
	})
	Pause(ctx, askTimeout, f.kick) // wait for the first snapshot
	p := poller{Feed: f, Self: f.facts.Self}
	p.poll(ctx)
	checked := make(chan struct{})
	wg.Go(func() { (&healthChecker{Feed: f}).run(ctx, checked) })
	Pause(ctx, firstCheckWait, checked)
	close(f.ready)
	for Pause(ctx, pollPeriod/10, nil) && Pause(ctx, pollPeriod, f.kick) {
		p.poll(ctx)
	}
}

// Pause sleeps for d, but returns early if ctx is done or the signal channel delivers a value. The
// channel may be nil. Pause returns false if ctx is done.
func Pause(ctx context.Context, d time.Duration, signal <-chan struct{}) bool {
	select {
	case <-ctx.Done():
	case <-signal:
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// Scene returns the current state. It waits until the daemons have been polled once.
func (f *Feed) Scene(ctx context.Context) (*view.Scene, error) {
	select {
	case <-f.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	f.Watched()
	return f.current()
}

func (f *Feed) current() (*view.Scene, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.catchUpLocked()
	picture, err := f.snapshot.picture()
	if err != nil {
		return nil, err
	}
	s := &view.Scene{Picture: picture, Facts: f.facts}
	s.Findings = f.findings
	return s, nil
}

// Changed returns a channel that is closed when there is something new to show.
func (f *Feed) Changed() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changed
}

// Notify wakes all readers that wait on [Feed.Changed].
func (f *Feed) Notify() { f.update(func() bool { return true }) }

// Refresh triggers an immediate poll of the daemons.
func (f *Feed) Refresh() {
	select {
	case f.kick <- struct{}{}:
	default:
	}
}

// update calls the given function with the lock held. If the function returns true, update
// wakes the readers.
func (f *Feed) update(change func() bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if change() {
		close(f.changed)
		f.changed = make(chan struct{})
	}
}

func (f *Feed) watch(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w, err := f.Store.Watch(ctx)
	if err != nil {
		return err
	}
	defer w.Close()
	for {
		ch, err := w.Next(ctx)
		var whole *cibSnapshot
		if err == nil && len(ch.Snapshot) > 0 {
			whole, err = f.shelf.intern(func() (*etree.Element, error) { return document.Parse(ch.Snapshot) })
		}
		if err != nil {
			return err
		}
		f.update(func() bool {
			f.version, f.watchErr, f.rewatch = ch.Version, nil, cancel
			if whole != nil {
				f.snapshot, f.backlog = whole, nil
			} else if f.backlog = append(f.backlog, ch.Patchset); len(f.backlog) >= maxBacklog {
				f.catchUpLocked()
			}
			return true
		})
		f.Refresh()
	}
}

func (f *Feed) catchUpLocked() {
	if len(f.backlog) == 0 {
		return
	}
	next, err := f.shelf.intern(func() (*etree.Element, error) { return applyPatchsets(f.snapshot.root, f.backlog) })
	f.backlog = nil
	if err != nil {
		f.rewatch() // Restart the CIB watch, which then delivers a complete copy of the CIB.
		return
	}
	f.snapshot = next
}

func applyPatchsets(root *etree.Element, patchsets [][]byte) (*etree.Element, error) {
	root = document.Clone(root)
	for _, text := range patchsets {
		diff, err := document.Parse(text)
		if err == nil {
			root, err = patch.Apply(root, diff)
		}
		if err != nil {
			return nil, err
		}
	}
	return root, nil
}
